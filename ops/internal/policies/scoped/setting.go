package scoped

import (
	"encoding/json"
	"maps"
	"reflect"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/resource"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/scope"
	"github.com/quorumail/quorumail/store/state"
)

// Setting is a resource with one T for each scope. T is a struct without the key. Its fields have
// JSON names, and are of the types string, bool, int or []string.
type Setting[T any] struct {
	*resource.Resource
	Table record.Table[T]
}

// Declare describes a setting. Its first field is resource.DomainKey or resource.ScopeKey. The kind
// names its table, and is stored data.
func Declare[T any](kind string, r resource.Resource) Setting[T] {
	key := reflect.StructField{Name: "ScopeKey", Type: reflect.TypeFor[string](), Tag: jsonTag(r.Fields[0].Name)}
	request, item := []reflect.StructField{key}, []reflect.StructField{key}
	stored := admin.Fields(reflect.TypeFor[T]())
	for _, described := range r.Fields[1:] {
		f, ok := stored[described.Name]
		if !ok || described.Secret || described.Key || r.Example == nil {
			panic("scoped: " + r.Name + " needs an Example, and " + described.Name + " must be in its type and neither a key nor a secret")
		}
		item = append(item, reflect.StructField{Name: f.Name, Type: f.Type, Tag: jsonTag(described.Name)})
		request = append(request, reflect.StructField{Name: f.Name, Type: reflect.PointerTo(f.Type), Tag: jsonTag(described.Name + ",omitempty")})
	}
	r.Show.Method = r.Name + ".show"
	return Setting[T]{resource.Describe(reflect.StructOf(request), reflect.StructOf(item), r), record.Declare[T](kind, record.OfScope, record.Policy)}
}

// Description returns the resource.
func (s Setting[T]) Description() *resource.Resource { return s.Resource }

// Declaration returns that of the table.
func (s Setting[T]) Declaration() record.Declaration { return s.Table.Declaration() }

func jsonTag(text string) reflect.StructTag { return reflect.StructTag(`json:"` + text + `"`) }

// Get returns the value of the first scope that has one, or else the defaults. For an account, pass
// the result of scope.Of.
func (s Setting[T]) Get(v *state.View, scopes ...scope.Scope) (T, error) {
	for _, owner := range scopes {
		if row, err := s.Table.Get(v, record.Site, string(owner)); err != nil || row.Exists() {
			return row.Value, err
		}
	}
	return s.defaults(), nil
}

func (s Setting[T]) defaults() T {
	values := resource.Values{}
	for _, f := range s.Fields[1:] {
		f.Put(values, f.Defaults()...)
	}
	return resource.As[T](values)
}

// maxValueBytes bounds a record, because the site pays for it.
const maxValueBytes = 16 << 10

// edit returns a value with the changes of a request, if the result is valid.
func (s Setting[T]) edit(old T, request resource.Values) (T, error) {
	values := resource.As[resource.Values](old)
	maps.Copy(values, request)
	if raw, _ := json.Marshal(values); len(raw) > maxValueBytes { // it came from JSON
		return old, i18n.Errorf(store.ErrTooLarge, "resource.too-large", "the %s is larger than %d bytes", s.Noun, maxValueBytes)
	}
	for _, f := range s.Fields[1:] {
		if err := clean(f, values); err != nil {
			return old, i18n.Errorf(store.ErrInvalid, "resource.invalid", "%s: %w", f.Label, err)
		}
	}
	if s.Check != nil {
		if err := s.Check(values); err != nil {
			return old, i18n.Errorf(store.ErrInvalid, "resource.invalid", "%s: %w", s.Noun, err)
		}
	}
	return resource.As[T](values), nil
}

func clean(f resource.Field, values resource.Values) (err error) {
	var texts []string
	for _, text := range f.Get(values) {
		if f.Format != resource.Lines {
			text = strings.TrimSpace(text)
		}
		if text == "" {
			continue
		}
		if text, err = f.Clean(text); err != nil {
			return err
		}
		texts = append(texts, text)
	}
	if len(texts) == 0 && (f.Required || f.Default != "") {
		return i18n.Errorf(store.ErrInvalid, "resource.required", "a value is required")
	}
	f.Put(values, texts...)
	return nil
}
