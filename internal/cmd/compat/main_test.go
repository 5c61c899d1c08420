package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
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

func TestNewPublicPackagesMustBeLibraries(t *testing.T) {
	tree := fstest.MapFS{
		"go.mod":              {Data: []byte("module " + module + "\n")},
		"cmd/tool/main.go":    {Data: []byte("package main\n")},
		"onlytests/a_test.go": {Data: []byte("package onlytests\n")},
	}
	for _, dir := range []string{"old", "old/sub", "lib", "lib/sub", "second", "mentioned", "internals", "internal/a", "ops/internal", "ops/internal/b"} {
		tree[dir+"/a.go"] = &fstest.MapFile{Data: []byte("package a\n")}
	}
	root := t.TempDir()
	if err := os.CopyFS(root, tree); err != nil {
		t.Fatal(err)
	}
	current, err := publicPackages(root)
	if err != nil {
		t.Fatal(err)
	}
	const manual = "| `mentioned` |\n## Libraries\nSee `mentioned`.\n| `lib`, `second` | uses `mentioned` |\n## Next\n| `mentioned` |\n"
	var got []string
	for _, problem := range undocumentedPackages([]string{"old"}, current, manual) {
		name, _, _ := strings.Cut(problem, ":")
		got = append(got, name)
	}
	if want := []string{"package internals", "package lib/sub", "package mentioned", "package old/sub"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestManualHasTheLibrariesTable(t *testing.T) {
	manual, err := os.ReadFile("../../../" + librariesFile)
	if got := libraries(string(manual)); err != nil || !slices.Contains(got, "protocol/mime") {
		t.Errorf("the libraries are %q (%v)", got, err)
	}
}

func TestCacheKeepsOnlyCompleteResults(t *testing.T) {
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	write := func(dir, text string) error { return os.WriteFile(filepath.Join(dir, "result"), []byte(text), 0o600) }
	fail := func(dir string) error { return errors.Join(write(dir, "partial"), errors.New("interrupted")) }
	if _, err := cached("a/b", fail); err == nil {
		t.Fatal("a failure was not reported")
	}
	overtaken := func(dir string) error {
		_, err := cached("a/b", func(dir string) error { return write(dir, "first") })
		return errors.Join(err, write(dir, "second"))
	}
	for _, fill := range []func(string) error{overtaken, fail} {
		dir, err := cached("a/b", fill)
		if got, _ := os.ReadFile(filepath.Join(dir, "result")); err != nil || string(got) != "first" {
			t.Errorf("got %q, %v", got, err)
		}
	}
}
