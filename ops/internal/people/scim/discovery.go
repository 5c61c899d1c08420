package scim

import (
	"net/http"
	"strings"
)

const coreSchemas = "urn:ietf:params:scim:schemas:core:2.0:"

// discover serves the endpoints of RFC 7644 §4.
func (x *exchange) discover(endpoint, id string) error {
	var all []object
	switch endpoint {
	case "serviceproviderconfig":
		all = []object{x.describe("ServiceProviderConfig", "ServiceProviderConfig", providerConfig())}
	case "resourcetypes":
		all = []object{x.resourceType(userKind), x.resourceType(groupKind)}
	case "schemas":
		all = []object{x.schema(userSchema, "User", userKind.attributes), x.schema(groupSchema, "Group", groupKind.attributes),
			x.schema(enterpriseSchema, "EnterpriseUser", enterprise.sub)}
	default:
		return errNotFound
	}
	switch {
	case x.r.Method != http.MethodGet:
		return errMethod
	case id == "" && endpoint != "serviceproviderconfig":
		reply(x.w, http.StatusOK, listResponse(all, len(all), 1))
		return nil
	}
	for _, doc := range all {
		if strings.EqualFold(text(doc, "id"), id) {
			reply(x.w, http.StatusOK, doc)
			return nil
		}
	}
	return errNotFound
}

func (x *exchange) describe(resourceType, path string, doc object) object {
	doc["schemas"], doc["meta"] = []string{coreSchemas + resourceType}, object{"resourceType": resourceType, "location": x.base + path}
	return doc
}

// providerConfig implements RFC 7643 §5. Authentik also splits a PATCH by bulk.maxOperations.
func providerConfig() object {
	no := object{"supported": false}
	return object{"patch": object{"supported": true}, "filter": object{"supported": true, "maxResults": maxPage},
		"bulk": object{"supported": false, "maxOperations": maxOperations, "maxPayloadSize": maxBodyBytes}, "changePassword": no, "sort": no, "etag": no,
		"authenticationSchemes": []object{{"type": "oauthbearertoken", "name": "Bearer token", "primary": true,
			"description": "A token from \"quorumail scim token add\""}}}
}

// resourceType implements RFC 7643 §6.
func (x *exchange) resourceType(k *kind) object {
	extensions := []object{}
	for _, e := range k.extensions {
		extensions = append(extensions, object{"schema": e.name, "required": false})
	}
	return x.describe("ResourceType", "ResourceTypes/"+k.name,
		object{"id": k.name, "name": k.name, "endpoint": "/" + k.name + "s", "schema": k.schema, "schemaExtensions": extensions})
}

// schema implements RFC 7643 §7.
func (x *exchange) schema(id, name string, attributes []attribute) object {
	return x.describe("Schema", "Schemas/"+id, object{"id": id, "name": name, "attributes": describeAttributes(attributes)})
}

func describeAttributes(attributes []attribute) (list []object) {
	for _, a := range attributes {
		d := object{"name": a.name, "type": "string", "multiValued": a.multi, "required": a.required, "caseExact": a.caseExact,
			"mutability": "readWrite", "returned": "default", "uniqueness": "none"}
		switch {
		case a.required: // userName, and a group's displayName
			d["uniqueness"] = "server"
		case a.boolean:
			d["type"] = "boolean"
		case a.sub != nil:
			d["type"], d["subAttributes"] = "complex", describeAttributes(a.sub)
		}
		list = append(list, d)
	}
	return list
}
