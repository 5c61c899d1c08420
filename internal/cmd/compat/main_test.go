package main

import (
	"fmt"
	"slices"
	"testing"
)

func describe(t *testing.T, path, request, response string) facts {
	t.Helper()
	found, err := openAPIFacts(fmt.Appendf(nil, `{"openapi":"3.0.3","info":{"title":"t","version":"1"},"paths":{%q:{"post":{
		"requestBody":{"content":{"j":{"schema":{"type":"object",%s}}}},
		"responses":{"200":{"description":"","content":{"j":{"schema":{"$ref":"#/components/schemas/R"}}}}}}}},
		"components":{"schemas":{"R":{"type":"object","properties":{"next":{"$ref":"#/components/schemas/R"},%s}}}}}`, path, request, response))
	if err != nil {
		t.Fatal(err)
	}
	return found
}

func TestIncompatibleAPIChanges(t *testing.T) {
	const request, response = `"properties":{"a":{"type":"string"}}`, `"n":{"type":"integer"}`
	released := describe(t, "/x", request, response)
	for _, c := range []struct{ name, path, request, response, want string }{
		{"additions", "/x", `"properties":{"a":{"type":"string"},"b":{"type":"object","required":["c"]}}`, response + `,"m":{"type":"string"}`, ""},
		{"renamed method", "/y", request, response, "API POST /x: removed"},
		{"removed field", "/x", `"properties":{}`, response, "API POST /x request j .a: removed"},
		{"changed type", "/x", request, `"n":{"type":"string"}`, `API POST /x response 200 j .n: changed from "integer" to "string"`},
		{"required field", "/x", request + `,"required":["a"]`, response, "API POST /x request j  requires a: newly required"},
	} {
		got := compare(released, describe(t, c.path, c.request, c.response))
		if c.want == "" && len(got) > 0 || c.want != "" && !slices.Contains(got, c.want) {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

func TestOnlyTestSupportAndListedMethodsAreExempt(t *testing.T) {
	changes := `Incompatible changes:
- ./jepsen/db.Start: removed
- ./store/kv/kvtest.Test: removed
- package ` + module + `/queue/route/routetest: removed
- ./queue.Store.Listed: added
- ./queue.Store.NoReason: added
- ./queue.Latest: removed
- package ` + module + `/queue/dsn: removed
`
	got := unexempted(changes, "./queue.Store.Listed: only the replica implements it\n./queue.Store.NoReason: \n./queue.Latest: unused\n")
	want := []string{"Go API ./queue.Store.NoReason: added", "Go API ./queue.Latest: removed", "Go API package " + module + "/queue/dsn: removed"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}

func TestUndocumentedMetrics(t *testing.T) {
	got := undocumentedMetrics(facts{"metric quorumail_a": "", "metric quorumail_a_total": ""}, "| `quorumail_a_total` |")
	if !slices.Equal(got, []string{"metric quorumail_a: missing from docs/metrics.md"}) {
		t.Errorf("got %q", got)
	}
}
