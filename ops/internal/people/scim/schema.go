package scim

import (
	"strconv"
	"strings"

	filter "github.com/scim2/filter-parser/v2"
)

// object is a resource or a complex value, as encoding/json decodes it.
type object = map[string]any

func text(o object, name string) string {
	s, _ := o[name].(string)
	return s
}

// elements returns the values of an attribute, whether it has one or many.
func elements(value any) []any {
	if list, ok := value.([]any); ok || value == nil {
		return list
	}
	return []any{value}
}

const (
	userSchema       = "urn:ietf:params:scim:schemas:core:2.0:User"
	groupSchema      = "urn:ietf:params:scim:schemas:core:2.0:Group"
	enterpriseSchema = "urn:ietf:params:scim:schemas:extension:enterprise:2.0:User"
)

// attribute describes a supported attribute (RFC 7643 §7). It is a string unless it says otherwise.
type attribute struct {
	name                                          string
	boolean, multi, caseExact, readOnly, required bool
	sub                                           []attribute
}

func stringAttributes(names string) (list []attribute) {
	for name := range strings.FieldsSeq(names) {
		list = append(list, attribute{name: name})
	}
	return list
}

func typedList(name, sub string) attribute {
	return attribute{name: name, multi: true, sub: append(stringAttributes(sub+" type"), attribute{name: "primary", boolean: true})}
}

// common are the attributes of every resource (RFC 7643 §3.1).
var common = []attribute{{name: "id", caseExact: true, readOnly: true}, {name: "externalId", caseExact: true},
	{name: "meta", readOnly: true, sub: stringAttributes("created lastModified")}}

// enterprise is the extension of RFC 7643 §4.3. A document has it as one complex attribute.
var enterprise = attribute{name: enterpriseSchema, sub: append(stringAttributes("employeeNumber costCenter organization division department"),
	attribute{name: "manager", sub: stringAttributes("value displayName")})}

// kind is a resource type.
type kind struct {
	name, schema string
	attributes   []attribute
	extensions   []attribute
}

var (
	userKind = &kind{name: "User", schema: userSchema, extensions: []attribute{enterprise}, attributes: append([]attribute{
		{name: "userName", required: true},
		{name: "active", boolean: true},
		{name: "name", sub: stringAttributes("formatted familyName givenName middleName honorificPrefix honorificSuffix")},
		typedList("emails", "value display"),
		typedList("phoneNumbers", "value display"),
		typedList("addresses", "formatted streetAddress locality region postalCode country"),
	}, stringAttributes("displayName nickName title userType preferredLanguage locale timezone")...)}
	groupKind = &kind{name: "Group", schema: groupSchema, attributes: []attribute{
		{name: "displayName", required: true},
		{name: "members", multi: true, sub: stringAttributes("value display type")},
	}}
)

// find returns the attribute with a name in any letter case (RFC 7643 §2.1), or nil.
func find(name string, lists ...[]attribute) *attribute {
	for _, list := range lists {
		for i := range list {
			if strings.EqualFold(list[i].name, name) {
				return &list[i]
			}
		}
	}
	return nil
}

// root describes a whole document.
func (k *kind) root() *attribute {
	return &attribute{sub: append(append(append([]attribute{}, common...), k.attributes...), k.extensions...)}
}

// resolve returns the attributes along a path below a, or nil if one of them is not supported.
func (a *attribute) resolve(p filter.AttributePath) (steps []*attribute) {
	names := []string{p.AttributeName}
	if uri := p.URI(); uri != "" && !strings.EqualFold(uri, userSchema) && !strings.EqualFold(uri, groupSchema) {
		names = []string{uri, p.AttributeName}
	}
	if p.SubAttribute != nil {
		names = append(names, *p.SubAttribute)
	}
	for _, name := range names {
		if a = find(name, a.sub); a == nil {
			return nil
		}
		steps = append(steps, a)
	}
	return steps
}

// normalize returns a value with the attribute's type and spelling, without unsupported parts.
func (a *attribute) normalize(value any) (any, error) {
	if !a.multi || value == nil {
		return a.normalizeOne(value)
	}
	var list []any
	for _, element := range elements(value) {
		one, err := a.normalizeOne(element)
		if err != nil {
			return nil, err
		} else if one != nil {
			list = append(list, one)
		}
	}
	return list, nil
}

func (a *attribute) normalizeOne(value any) (any, error) {
	switch value := value.(type) {
	case nil:
		return nil, nil
	case bool:
		if a.boolean {
			return value, nil
		}
	case string:
		if b, err := strconv.ParseBool(value); a.boolean && err == nil { // Entra ID sends "False"
			return b, nil
		} else if find("value", a.sub) != nil { // and a manager as a bare id
			return object{"value": value}, nil
		} else if !a.boolean && a.sub == nil {
			return value, nil
		}
	case object:
		if a.sub != nil {
			return a.normalizeObject(value)
		}
	}
	return nil, invalidValue("the value of %s has the wrong type", a.name)
}

func (a *attribute) normalizeObject(value object) (any, error) {
	out := object{}
	for name, given := range value {
		if sub := find(name, a.sub); sub != nil && given != nil {
			var err error
			if out[sub.name], err = sub.normalize(given); err != nil {
				return nil, err
			}
		}
	}
	return out, nil
}
