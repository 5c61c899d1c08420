package jmap

import (
	"bytes"
	"encoding/json"
	"slices"
	"strconv"
	"strings"
)

// maxReferences bounds those of one call: each costs a reading of an earlier answer.
const maxReferences = 8

// ResolveReferences puts values of earlier answers in the place of arguments that begin with "#" (RFC 8620 §3.7). Its error is a *MethodError.
func ResolveReferences(args json.RawMessage, earlier []Invocation) (json.RawMessage, error) {
	if !MayHaveReferences(args) {
		return args, nil
	}
	var given map[string]json.RawMessage
	if err := Decode(args, &given); err != nil {
		return nil, err
	}
	resolved, references, size := make(map[string]json.RawMessage, len(given)), 0, 0
	for key, value := range given {
		name, isReference := strings.CutPrefix(key, "#")
		if isReference {
			if given[name] != nil {
				return nil, InvalidArguments("%q is given both as a value and as a reference", name)
			}
			var err error
			if value, err = follow(value, earlier); err != nil {
				return nil, err
			}
			references++
		}
		// An echo of two references to the answer before would double with each call.
		if size += len(value); size > MaxRequestBytes || references > maxReferences {
			return nil, Fail("requestTooLarge", "a call can have at most %d result references and %d bytes of resolved arguments", maxReferences, MaxRequestBytes)
		}
		resolved[name] = value
	}
	return Marshal(resolved)
}

// MayHaveReferences reports whether ResolveReferences has to decode the arguments.
func MayHaveReferences(args json.RawMessage) bool {
	return bytes.Contains(args, []byte(`"#`)) || bytes.Contains(args, []byte(`"\u0023`))
}

func follow(reference json.RawMessage, earlier []Invocation) (json.RawMessage, error) {
	var ref struct{ ResultOf, Name, Path string }
	if DecodeLenient(reference, &ref) != nil {
		return nil, Fail("invalidResultReference", "a result reference requires resultOf, name and path")
	}
	i := slices.IndexFunc(earlier, func(answer Invocation) bool { return answer.CallID == ref.ResultOf })
	if i < 0 || earlier[i].Name != ref.Name {
		return nil, Fail("invalidResultReference", "call %q has no response named %q", ref.ResultOf, ref.Name)
	}
	if tokens := splitPointer(ref.Path); tokens[0] == "" && len(tokens) <= maxPointerDepth {
		if value, ok := evaluate(earlier[i].Args, tokens[1:]); ok {
			return value, nil
		}
	}
	return nil, Fail("invalidResultReference", "the response to %q has no value at %q", ref.ResultOf, ref.Path)
}

const maxPointerDepth = 16

var unescapePointer = strings.NewReplacer("~1", "/", "~0", "~")

// splitPointer gives the tokens of a JSON Pointer (RFC 6901); behind maxPointerDepth the rest is one.
func splitPointer(pointer string) []string {
	tokens := strings.SplitN(pointer, "/", maxPointerDepth+1)
	for i, token := range tokens {
		tokens[i] = unescapePointer.Replace(token)
	}
	return tokens
}

func evaluate(value json.RawMessage, tokens []string) (json.RawMessage, bool) {
	if len(tokens) == 0 || len(value) == 0 {
		return value, len(value) > 0
	}
	var object map[string]json.RawMessage
	if value[0] == '{' && json.Unmarshal(value, &object) == nil {
		return evaluate(object[tokens[0]], tokens[1:])
	}
	var list []json.RawMessage
	if value[0] != '[' || json.Unmarshal(value, &list) != nil {
		return nil, false
	}
	if tokens[0] == "*" {
		return evaluateEach(list, tokens[1:])
	}
	i, _ := strconv.Atoi(tokens[0])
	if i < 0 || i >= len(list) || strconv.Itoa(i) != tokens[0] {
		return nil, false
	}
	return evaluate(list[i], tokens[1:])
}

// evaluateEach makes one list of what each item gives; lists are flattened.
func evaluateEach(list []json.RawMessage, tokens []string) (json.RawMessage, bool) {
	var values [][]byte
	for _, item := range list {
		value, ok := evaluate(item, tokens)
		if !ok {
			return nil, false
		}
		if value[0] == '[' {
			value = bytes.TrimSpace(value[1 : len(value)-1])
		}
		if len(value) > 0 {
			values = append(values, value)
		}
	}
	return slices.Concat([]byte("["), bytes.Join(values, []byte(",")), []byte("]")), true
}
