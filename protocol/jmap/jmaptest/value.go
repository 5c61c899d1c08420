package jmaptest

import (
	"encoding/json"
	"reflect"
	"strconv"
	"strings"
	"testing"
)

// Value is a piece of JSON that a server has sent.
type Value struct {
	Any   any
	t     testing.TB
	whole any // of which it is a part, for messages
}

// Parse reads JSON.
func Parse(t testing.TB, raw []byte) Value {
	t.Helper()
	var v any
	if err := json.Unmarshal(raw, &v); err != nil {
		t.Fatalf("%v: %s", err, raw)
	}
	return Value{v, t, v}
}

// At follows a path such as "list/0/id", where "*" stands for each item of a list. What is not there is null.
func (v Value) At(path string) Value {
	if path == "" {
		return v
	}
	step, rest, _ := strings.Cut(path, "/")
	items := v.Items()
	if step == "*" {
		each := []any{}
		for _, item := range items {
			each = append(each, item.At(rest).Any)
		}
		return Value{each, v.t, v.whole}
	}
	if i, err := strconv.Atoi(step); err == nil && i < len(items) {
		return items[i].At(rest)
	}
	object, _ := v.Any.(map[string]any)
	return Value{object[strings.ReplaceAll(step, "~1", "/")], v.t, v.whole}.At(rest)
}

// Items are those of a list.
func (v Value) Items() (items []Value) {
	list, _ := v.Any.([]any)
	for _, item := range list {
		items = append(items, Value{item, v.t, v.whole})
	}
	return items
}

// Text is the string at a path, where there must be one.
func (v Value) Text(path string) string {
	v.t.Helper()
	text, ok := v.At(path).Any.(string)
	if !ok {
		v.t.Fatalf("no string at %q in %v", path, Value{Any: v.whole})
	}
	return text
}

// Texts are the strings of the list at a path.
func (v Value) Texts(path string) (texts []string) {
	v.t.Helper()
	for _, item := range v.At(path).Items() {
		texts = append(texts, item.Text(""))
	}
	return texts
}

// Is fails the test unless what is at a path equals some JSON, which JSON makes of want and values.
func (v Value) Is(path, want string, values ...any) Value {
	v.t.Helper()
	if got, want := v.At(path), Parse(v.t, JSON(want, values...)); !reflect.DeepEqual(got.Any, want.Any) {
		v.t.Errorf("%s is %v, want %v\nin %.2000s", path, got, want, Value{Any: v.whole}.String())
	}
	return v
}

// String is the value as JSON.
func (v Value) String() string { return string(JSON("$1", v.Any)) }

// MarshalJSON implements json.Marshaler.
func (v Value) MarshalJSON() ([]byte, error) { return json.Marshal(v.Any) }

// JSON puts values, as JSON, in the place of $1, $2 and so on.
func JSON(text string, values ...any) []byte {
	var pairs []string
	for i := len(values); i > 0; i-- {
		raw, err := json.Marshal(values[i-1])
		if err != nil {
			panic(err)
		}
		pairs = append(pairs, "$"+strconv.Itoa(i), string(raw))
	}
	return []byte(strings.NewReplacer(pairs...).Replace(text))
}
