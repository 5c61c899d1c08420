package ui_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/cluster/clustertest"
	"github.com/quorumail/quorumail/ops/node"
)

const apiTypesFile = "src/admin/api.gen.ts"

func TestAPITypesAreCurrent(t *testing.T) {
	api := describeAPI(t)
	for _, r := range node.Resources() {
		for _, verb := range r.Methods() {
			if r.Example != nil && !r.CustomScreen { // the default screen of a setting needs no types
				delete(api.Paths, "/"+verb.Method)
			}
		}
	}
	want := api.typeScript(t)
	if *clustertest.Update {
		must(t, os.WriteFile(apiTypesFile, []byte(want), 0o644))
	}
	got, err := os.ReadFile(apiTypesFile)
	must(t, err)
	if string(got) != want {
		t.Errorf("%s does not match the OpenAPI description; run: go test ./protocol/web/ui -run %s -update",
			apiTypesFile, t.Name())
	}
}

// apiDescription is the part of the admin API's OpenAPI description that the tests read.
type apiDescription struct {
	Paths      map[string]struct{ Post apiOperation }
	Components struct{ Schemas map[string]*apiSchema }
}

type apiOperation struct {
	Summary       string
	Effect        string   `json:"x-effect"`
	AuditedFields []string `json:"x-audited-fields"`
	RequestBody   apiBody
	Responses     map[string]apiBody
}

type apiBody struct {
	Content struct {
		JSON struct{ Schema *apiSchema } `json:"application/json"`
	}
}

type apiSchema struct {
	Ref                  string `json:"$ref"`
	Type                 string
	Nullable             bool
	Enum                 []string
	AllOf                []*apiSchema
	Items                *apiSchema
	Properties           map[string]*apiSchema
	Required             []string
	AdditionalProperties json.RawMessage // a schema for a map, false for a request
}

// describeAPI asks a running node for its OpenAPI description.
func describeAPI(t *testing.T) (api apiDescription) {
	must(t, json.Unmarshal(newAccount(t).run("openapi"), &api))
	if len(api.Paths) == 0 {
		t.Fatal("the API describes no method")
	}
	return api
}

// typeScript returns a type for each schema, and a table of the methods that take and return JSON.
func (api apiDescription) typeScript(t *testing.T) string {
	var b strings.Builder
	b.WriteString("// Code generated from the OpenAPI description by apitypes_test.go. DO NOT EDIT.\n\n")
	b.WriteString("export interface Methods {\n")
	for _, route := range slices.Sorted(maps.Keys(api.Paths)) {
		op := api.Paths[route].Post
		request, response := op.RequestBody.Content.JSON.Schema, op.Responses["200"].Content.JSON.Schema
		if request != nil && response != nil {
			fmt.Fprintf(&b, "  '%s': { request: %s; response: %s };\n",
				path.Base(route), request.notNull(t), response.orNull(t))
		}
	}
	b.WriteString("}\n")
	for _, name := range slices.Sorted(maps.Keys(api.Components.Schemas)) {
		fmt.Fprintf(&b, "\nexport type %s = {\n", typeName(name))
		for _, field := range api.Components.Schemas[name].fields(t) {
			fmt.Fprintf(&b, "  %s;\n", field)
		}
		b.WriteString("};\n")
	}
	return b.String()
}

// typeName turns a schema name such as "health.Report" into "HealthReport".
func typeName(schema string) (name string) {
	for part := range strings.SplitSeq(schema, ".") {
		name += strings.ToUpper(part[:1]) + part[1:]
	}
	return name
}

func (s *apiSchema) orNull(t *testing.T) string {
	if s.Nullable {
		return s.notNull(t) + " | null"
	}
	return s.notNull(t)
}

func (s *apiSchema) notNull(t *testing.T) string {
	switch {
	case s.Ref != "":
		return typeName(path.Base(s.Ref))
	case len(s.AllOf) == 1:
		return s.AllOf[0].notNull(t)
	case len(s.Enum) > 0:
		return "'" + strings.Join(s.Enum, "' | '") + "'"
	case s.Type == "string" || s.Type == "boolean":
		return s.Type
	case s.Type == "integer" || s.Type == "number":
		return "number"
	case s.Type == "array":
		item := s.Items.orNull(t)
		if strings.Contains(item, "|") {
			item = "(" + item + ")"
		}
		return item + "[]"
	case s.Type == "object" && s.Properties == nil:
		var value apiSchema
		must(t, json.Unmarshal(s.AdditionalProperties, &value))
		return "Record<string, " + value.orNull(t) + ">"
	case s.Type == "object":
		return "{ " + strings.Join(s.fields(t), "; ") + " }"
	}
	return "unknown"
}

var identifier = regexp.MustCompile(`^\w+$`)

// fields returns the properties of an object. An optional property is omitted rather than null.
func (s *apiSchema) fields(t *testing.T) (fields []string) {
	for _, name := range slices.Sorted(maps.Keys(s.Properties)) {
		key := name
		if !identifier.MatchString(name) {
			key = "'" + name + "'"
		}
		if slices.Contains(s.Required, name) {
			fields = append(fields, key+": "+s.Properties[name].orNull(t))
		} else {
			fields = append(fields, key+"?: "+s.Properties[name].notNull(t))
		}
	}
	return fields
}
