package jmap

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
)

var threads = []Invocation{{"Thread/get", []byte(`{"list": [{"id": "T1", "emailIds": ["a", "b"]}, {"id": "T2", "emailIds": [ ]}, {"id": "T3", "emailIds": ["c"]}],
	"a/b": {"m~n": 9007199254740993}, "none": null, "empty": []}`), "t"}}

func typeOf(err error) string {
	if e, ok := errors.AsType[*MethodError](err); ok {
		return e.Type
	}
	if e, ok := errors.AsType[*SetError](err); ok {
		return e.Type
	}
	return fmt.Sprint(err)
}

// RFC 8620 §3.7.
func TestReferencesFollowPointers(t *testing.T) {
	for path, want := range map[string]string{"/list/*/id": `["T1","T2","T3"]`, "/list/*/emailIds": `["a","b","c"]`, "/list/0/emailIds/1": `"b"`,
		"/a~1b/m~0n": "9007199254740993", "/none": "null", "/empty/*/id": "[]",
		"list": "", "/list/3": "", "/list/01": "", "/list/-1": "", "/list/*/size": "", "/none/*": "", "/*": ""} {
		got, err := ResolveReferences(fmt.Appendf(nil, `{"#ids": {"resultOf": "t", "name": "Thread/get", "path": %q}}`, path), threads)
		if want == "" && typeOf(err) != "invalidResultReference" || want != "" && string(got) != `{"ids":`+want+`}` {
			t.Errorf("%s: %s (%v), want %s", path, got, err, want)
		}
	}
	for args, want := range map[string]string{`{"#ids": {"resultOf": "u", "name": "Thread/get", "path": "/none"}}`: "invalidResultReference",
		`{"#ids": {"resultOf": "t", "name": "Email/get", "path": "/none"}}`: "invalidResultReference", `{"#ids": 1}`: "invalidResultReference",
		`{"ids": null, "#ids": {"resultOf": "t", "name": "Thread/get", "path": "/none"}}`: "invalidArguments"} {
		if _, err := ResolveReferences([]byte(args), threads); typeOf(err) != want {
			t.Errorf("%s: %v, want %s", args, err, want)
		}
	}
}

// RFC 8620 §5.3.
func TestPatchChangesWhatItNames(t *testing.T) {
	for patch, want := range map[string]string{`{"keywords/b~1c": true, "keywords/a": null}`: `{"keywords":{"b/c":true},"list":[1]}`,
		`{"list": [2], "keywords": null, "other": null}`: `{"list":[2]}`,
		`{"list/0": 2}`: "invalidPatch", `{"other/a": 1}`: "invalidPatch", `{"keywords": null, "keywords/a": true}`: "invalidPatch"} {
		var p Patch
		record := Object{"keywords": Object{"a": true}, "list": []any{1}}
		err := errors.Join(json.Unmarshal([]byte(patch), &p), p.Apply(record))
		if got, _ := Marshal(record); string(got) != want && typeOf(err) != want {
			t.Errorf("%s: %s (%v), want %s", patch, got, err, want)
		}
	}
}

func TestFilterIsBounded(t *testing.T) {
	deep := strings.Repeat(`{"operator": "NOT", "conditions": [`, 200) + strings.Repeat("]}", 200)
	if _, err := ParseFilter([]byte(deep)); typeOf(err) != "unsupportedFilter" {
		t.Error(err)
	}
}

func FuzzBlobIDHasOneSpelling(f *testing.F) {
	for _, id := range []string{"B1f", "B1f-2-0-1", "B01", "B1F", "B1-", "B1--1", "B1-02", "", "E1"} {
		f.Add(id)
	}
	f.Fuzz(func(t *testing.T, id string) {
		if b, ok := ParseBlobID(id); ok && (b.String() != id || !ValidID(id)) {
			t.Errorf("%q is taken for %v", id, b)
		}
	})
}

func FuzzRequest(f *testing.F) {
	f.Add([]byte(`{"using": [], "methodCalls": [["A/b", {"list": [{"id": [1]}], "filter": {"operator": "OR", "conditions": [{"a": 1}]}}, "1"],
		["A/c", {"#ids": {"resultOf": "1", "name": "A/b", "path": "/list/*/id"}, "a/b": null}, "2"]], "createdIds": {}}`))
	f.Fuzz(func(t *testing.T, raw []byte) {
		req, err := ParseRequest(raw)
		if err != nil {
			return
		}
		for i, call := range req.MethodCalls {
			args, err := ResolveReferences(call.Args, req.MethodCalls[:i])
			if _, refused := errors.AsType[*MethodError](err); refused {
				continue
			}
			var patch Patch
			if err := errors.Join(err, json.Unmarshal(args, &patch)); err != nil {
				t.Fatalf("%s became %s: %v", call.Args, args, err)
			}
			_ = patch.Apply(Object{"a": Object{}})
			_, _ = ParseFilter(patch["filter"])
		}
	})
}
