package jmap

import "encoding/json"

// Patch says what changes of a record: values by their paths, null to remove one (RFC 8620 §5.3).
type Patch map[string]json.RawMessage

// Apply changes a record as encoding/json reads it. After an error, which is a *SetError, the record may be half changed.
func (p Patch) Apply(record Object) error {
	for path, raw := range p {
		tokens := splitPointer(path)
		if len(tokens) > maxPointerDepth || p.hasAbove(path) {
			return Refuse("invalidPatch", "%q is nested too deeply, or is inside a value that the same patch replaces", path)
		}
		parent, last := record, tokens[len(tokens)-1]
		for _, token := range tokens[:len(tokens)-1] {
			if parent, _ = parent[token].(Object); parent == nil {
				return Refuse("invalidPatch", "%q is not an object, so %q cannot be patched", token, path)
			}
		}
		var value any
		if err := json.Unmarshal(raw, &value); err != nil {
			return Refuse("invalidPatch", "%q: %s", path, explain(err))
		}
		if parent[last] = value; value == nil {
			delete(parent, last)
		}
	}
	return nil
}

func (p Patch) hasAbove(path string) bool {
	for i, c := range path {
		if c == '/' && p[path[:i]] != nil {
			return true
		}
	}
	return false
}
