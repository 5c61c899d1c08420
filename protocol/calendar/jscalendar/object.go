package jscalendar

import (
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"
)

// Object is a JSON object with the types that encoding/json decodes to.
type Object = map[string]any

// ErrTooLarge means that a change would make the overrides of a series too large to store.
var ErrTooLarge = errors.New("the event is too large with all its changed instances")

// PropertyError reports a property whose value is invalid or cannot be stored.
type PropertyError struct{ Property, Reason string }

func (e *PropertyError) Error() string { return e.Property + " " + e.Reason }

func invalid(property, format string, args ...any) error {
	return &PropertyError{property, fmt.Sprintf(format, args...)}
}

const (
	localLayout = "2006-01-02T15:04:05"
	day         = 24 * time.Hour
	// MinYear is the first year of a time that can be set. The last one is 9999.
	MinYear = 1600
)

// ParseLocal reads a LocalDateTime as a wall time in UTC. A fraction of a second is dropped.
func ParseLocal(value any) (time.Time, bool) {
	t, err := time.Parse(localLayout, text(value))
	return t.Truncate(time.Second), err == nil && t.Year() >= MinYear
}

// FormatLocal writes a wall time as a LocalDateTime.
func FormatLocal(wall time.Time) string { return wall.Format(localLayout) }

// ParseUTC reads a UTCDateTime.
func ParseUTC(value any) (time.Time, bool) {
	local, isUTC := strings.CutSuffix(text(value), "Z")
	t, ok := ParseLocal(local)
	return t, ok && isUTC
}

func timeOfDay(wall time.Time) time.Duration { return wall.Sub(wall.Truncate(day)) }

func text(value any) string {
	s, _ := value.(string)
	return s
}

func object(value any) Object {
	o, _ := value.(Object)
	return o
}

// integer returns a JSON number that is a whole number of a moderate size.
func integer(value any) (int, bool) {
	f, ok := value.(float64)
	return int(f), ok && f == float64(int32(f))
}

// put sets a property, or removes it if the value is empty.
func put(o Object, name string, value any) {
	if nested, isObject := value.(Object); value == nil || value == "" || value == false || isObject && len(nested) == 0 {
		delete(o, name)
	} else {
		o[name] = value
	}
}

func equal(a, b any) bool { return reflect.DeepEqual(a, b) }

func differ(a, b Object, names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return !equal(a[name], b[name]) })
}

func sortedKeys(o Object) []string { return slices.Sorted(maps.Keys(o)) }

// Clone returns a copy whose objects can be changed at any depth. Lists are shared, because no patch
// reaches into one.
func Clone(o Object) Object {
	out := make(Object, len(o))
	for name, value := range o {
		if nested, ok := value.(Object); ok {
			value = Clone(nested)
		}
		out[name] = value
	}
	return out
}

// The escapes of a JSON pointer (RFC 6901 §3).
var (
	pointerEncoder = strings.NewReplacer("~", "~0", "/", "~1")
	pointerDecoder = strings.NewReplacer("~1", "/", "~0", "~")
)

// diff returns the PatchObject that turns one object into another (RFC 8984 §1.4.9).
// It is incomplete if the budget has ended.
func (s *Series) diff(from, to Object) Object {
	patch := Object{}
	s.addDiff(patch, "", from, to)
	return patch
}

func (s *Series) addDiff(patch Object, prefix string, from, to Object) {
	set := func(name string, value any) {
		const entryBytes, copies = 100, 3 // a path is copied when it is encoded
		if s.charge(entryBytes + copies*(len(prefix)+len(name))) {
			patch[prefix+pointerEncoder.Replace(name)] = value
		}
	}
	for name := range from {
		if to[name] == nil && from[name] != nil {
			set(name, nil)
		}
	}
	for name, value := range to {
		if a, b := object(from[name]), object(value); a == nil || b == nil {
			if !equal(from[name], value) {
				set(name, value)
			}
		} else if s.charge(len(prefix) + len(name)) {
			s.addDiff(patch, prefix+pointerEncoder.Replace(name)+"/", a, b)
		}
	}
}

// charge reports whether so many more bytes may be produced.
func (s *Series) charge(n int) bool {
	if s.Memory != nil && s.budget.Err() == nil {
		if err := s.Memory.Add(int64(n)); err != nil {
			s.budget.Fail(err)
		}
	}
	return s.budget.Err() == nil
}

// patched returns a copy of an object with a patch applied. A path into something that no longer
// exists is ignored, as when an override has the answer of a participant who was removed.
func patched(o, patch Object) Object {
	out, patch := Clone(o), Clone(patch)
	for _, path := range sortedKeys(patch) {
		if parent, name := locate(out, path); parent != nil && patch[path] == nil {
			delete(parent, name)
		} else if parent != nil {
			parent[name] = patch[path]
		}
	}
	return out
}

// locate returns the object that holds the target of a path, or nil, and the target's name.
func locate(o Object, path string) (parent Object, name string) {
	first, rest, isNested := strings.Cut(path, "/")
	if name = pointerDecoder.Replace(first); !isNested || o == nil {
		return o, name
	}
	return locate(object(o[name]), rest)
}

// isID reports whether a text is an Id (RFC 8984 §1.4.1).
func isID(id string) bool {
	return id != "" && len(id) <= 255 && strings.Trim(id, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_") == ""
}
