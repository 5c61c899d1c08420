package vcard

import (
	"encoding/json"
	"maps"
	"reflect"
	"slices"
	"strings"
)

// patch is a JSPROP property: a JSContact value that vCard has no place for (RFC 9555 §3.2.1).
type patch struct {
	path  []string
	value any
}

// These limits keep a patched card shallow enough for every JSON decoder.
const (
	maxPathLength = 8
	maxValueDepth = 32
)

// maxParentBytes bounds the path that the patches within one object all repeat. It fits any id.
const maxParentBytes = 300

// unpatched are the properties that always have a vCard form, or that belong to the server.
var unpatched = []string{"@type", "version", "uid", "created", "updated", "members", "vCardProps", "id", "addressBookIds"}

// A path is a JSON pointer (RFC 6901 §3) within a parameter (RFC 6868 §3).
var (
	pathEscaper   = strings.NewReplacer("~", "~0", "/", "~1", "^", "^^", `"`, "^'", "\n", "^n")
	pathUnescaper = strings.NewReplacer("~0", "~", "~1", "/", "^^", "^", "^'", `"`, "^n", "\n")
)

func (p patch) property() property {
	steps := make([]string, len(p.path))
	for i, step := range p.path {
		steps[i] = pathEscaper.Replace(step)
	}
	value, _ := json.Marshal(p.value) // it came from JSON
	return property{name: "JSPROP", params: map[string][]string{"jsptr": {strings.Join(steps, "/")}}, value: escaper.Replace(string(value))}
}

func readPatch(p property) (found patch, ok bool) {
	pointer := strings.TrimPrefix(strings.Join(p.params["jsptr"], ""), "/")
	for step := range strings.SplitSeq(pointer, "/") {
		found.path = append(found.path, pathUnescaper.Replace(step))
	}
	if pointer == "" || len(found.path) > maxPathLength || slices.Contains(unpatched, found.path[0]) {
		return found, false
	}
	err := json.Unmarshal([]byte(p.text()), &found.value)
	return found, err == nil && found.value != nil && !isDeeper(found.value, maxValueDepth)
}

func isDeeper(value any, levels int) bool {
	items := slices.AppendSeq(slices.Clip(asList(value)), maps.Values(asObject(value)))
	return levels < 0 || slices.ContainsFunc(items, func(item any) bool { return isDeeper(item, levels-1) })
}

// missingFrom returns the patches that give a converted card the values of its original.
func missingFrom(converted, original object) (patches []patch) {
	var compare func(path []string, have, want object)
	compare = func(path []string, have, want object) {
		for _, key := range sortedKeys(want) {
			at := append(slices.Clip(path), key)
			switch {
			case key == "@type" || want[key] == nil || slices.Contains(unpatched, at[0]) || sameValue(have[key], want[key]):
			case asObject(want[key]) != nil && len(at) < maxPathLength && len(strings.Join(at, "")) <= maxParentBytes &&
				(asObject(have[key]) != nil || len(at) == 1 && isList(key)):
				compare(at, asObject(have[key]), asObject(want[key]))
			default:
				patches = append(patches, patch{at, want[key]})
			}
		}
	}
	compare(nil, converted, original)
	return patches
}

// sameValue reports whether two JSON values are equal, apart from the optional "@type".
func sameValue(a, b any) bool {
	withoutType := func(value any) object {
		o := maps.Clone(asObject(value))
		delete(o, "@type")
		return o
	}
	switch {
	case asObject(a) != nil && asObject(b) != nil:
		return maps.EqualFunc(withoutType(a), withoutType(b), sameValue)
	case asList(a) != nil && asList(b) != nil:
		return slices.EqualFunc(asList(a), asList(b), sameValue)
	}
	return reflect.DeepEqual(a, b)
}

// applyPatches applies the patches of each entry, and of each other property, together. A client
// that does not know JSPROP keeps it while the user edits or deletes the entry. So the patches are
// dropped if the result would contradict the other properties of the vCard.
func applyPatches(card object, patches []patch) {
	type target struct{ name, id string }
	byTarget := map[target][]patch{}
	var order []target
	for _, p := range patches {
		t := target{name: p.path[0]}
		if isList(t.name) && len(p.path) > 1 {
			t.id = p.path[1]
		}
		if byTarget[t] == nil {
			order = append(order, t)
		}
		byTarget[t] = append(byTarget[t], p)
	}
	for _, t := range order {
		before := object{t.name: card[t.name]}
		if t.id != "" {
			before[t.name] = object{t.id: asObject(card[t.name])[t.id]}
		}
		after := asObject(copyObjects(before))
		for _, p := range byTarget[t] {
			p.apply(after)
		}
		switch entry := asObject(after[t.name])[t.id]; {
		case !sameProperties(before, after):
		case t.id == "" && after[t.name] != nil:
			card[t.name] = after[t.name]
		case t.id != "" && entry != nil:
			member(card, t.name)[t.id] = entry
		}
	}
}

// apply does nothing if the parent of the value does not exist.
func (p patch) apply(o object) {
	last := len(p.path) - 1
	for _, step := range p.path[:last] {
		o = asObject(o[step])
	}
	if o != nil {
		o[p.path[last]] = p.value
	}
}

// copyObjects copies a value as deep as a patch can reach.
func copyObjects(value any) any {
	o := maps.Clone(asObject(value))
	if o == nil {
		return value
	}
	for key, item := range o {
		o[key] = copyObjects(item)
	}
	return o
}

// sameProperties reports whether two cards have the same vCard form.
func sameProperties(a, b object) bool {
	return slices.EqualFunc(writeCard(a, false), writeCard(b, false), func(p, q property) bool {
		return string(p.append(nil)) == string(q.append(nil))
	})
}
