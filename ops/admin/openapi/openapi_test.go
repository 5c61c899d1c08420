package openapi

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/ops/admin"
)

func TestMessagesAreDescribed(t *testing.T) {
	endpoint := admin.Endpoint{Request: reflect.TypeFor[admin.Token](), Answer: reflect.TypeFor[admin.DirectoryTest]()}
	components := document([]admin.Endpoint{endpoint}, "test")["components"].(object)
	schema := func(name string) string {
		raw, err := json.Marshal(components["schemas"].(object)[name])
		if err != nil {
			t.Fatal(err)
		}
		return string(raw)
	}
	const message = `{"$ref":"#/components/schemas/i18n.Message"}`
	for name, parts := range map[string][]string{
		"i18n.Message":  {`"args":{"items":` + message, `"required":["text"]`},
		"ErrorBody":     {`"message":{"allOf":[` + message, `"required":["error"]`},
		"DirectoryTest": {`"text_message":` + message, `"problems_message":{"items":` + message},
		"TokenInput":    {`"trouble"`},
	} {
		for _, part := range parts {
			if !strings.Contains(schema(name), part) {
				t.Errorf("%s lacks %s: %s", name, part, schema(name))
			}
		}
	}
	if strings.Contains(schema("TokenInput"), admin.MessageSuffix) {
		t.Errorf("a request has a message field, which the server rejects: %s", schema("TokenInput"))
	}
}
