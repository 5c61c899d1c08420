package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/getkin/kin-openapi/openapi3"
)

// requires joins the key of a request object and the name of a field that it must have.
const requires = " requires "

// openAPIFacts flattens a description into one fact per method and field. Schema names do not
// matter, since they are not on the wire.
func openAPIFacts(description []byte) (facts, error) {
	doc, err := openapi3.NewLoader().LoadFromData(description)
	if err != nil {
		return nil, fmt.Errorf("read the OpenAPI description: %w", err)
	}
	found := facts{}
	for path, item := range doc.Paths.Map() {
		for method, op := range item.Operations() {
			key := "API " + method + " " + path
			found[key] = ""
			if op.RequestBody != nil {
				found.addContent(key+" request", op.RequestBody.Value.Content)
			}
			for status, response := range op.Responses.Map() {
				found.addContent(key+" response "+status, response.Value.Content)
			}
		}
	}
	if len(found) == 0 {
		return nil, errors.New("the OpenAPI description has no methods")
	}
	return found, nil
}

func (f facts) addContent(key string, content openapi3.Content) {
	for mediaType, media := range content {
		f.addSchema(key+" "+mediaType+" ", media.Schema, nil)
	}
}

// addSchema adds a schema and its fields. enclosing ends the descent into recursive types.
func (f facts) addSchema(key string, ref *openapi3.SchemaRef, enclosing []*openapi3.Schema) {
	if ref == nil || slices.Contains(enclosing, ref.Value) {
		return
	}
	s := ref.Value
	enclosing = append(enclosing, s)
	for _, part := range slices.Concat(s.AllOf, s.AnyOf, s.OneOf) {
		f.addSchema(key, part, enclosing)
	}
	if types := slices.DeleteFunc(slices.Clone(s.Type.Slice()), func(t string) bool { return t == "null" }); len(types) > 0 {
		f[key] = strings.Join(types, " or ")
	}
	for name, field := range s.Properties {
		f.addSchema(key+"."+name, field, enclosing)
	}
	f.addSchema(key+"[]", s.Items, enclosing)
	f.addSchema(key+"{}", s.AdditionalProperties.Schema, enclosing)
	if strings.Contains(key, " request ") {
		for _, name := range s.Required {
			f[key+requires+name] = "required"
		}
	}
}
