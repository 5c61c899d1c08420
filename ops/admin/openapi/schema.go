package openapi

import (
	"encoding"
	"encoding/json"
	"path"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/admin"
)

// direction matters because a request may leave out any field, and an answer only those that say so.
type direction bool

const (
	inRequest direction = false
	inAnswer  direction = true
)

type use struct {
	t reflect.Type
	d direction
}

// schemas says what encoding/json makes of types.
type schemas struct {
	named object
	names map[use]string
}

func newSchemas() *schemas { return &schemas{object{}, map[use]string{}} }

func (s *schemas) of(t reflect.Type, d direction) object {
	switch zero := reflect.Zero(t); {
	case t.Kind() == reflect.Pointer:
		return nullable(s.of(t.Elem(), d))
	case t == reflect.TypeFor[time.Time]():
		return object{"type": "string", "format": "date-time"}
	case t.Kind() == reflect.Interface || t.Implements(reflect.TypeFor[json.Marshaler]()):
		return nullable(object{})
	case t.Kind() == reflect.String || t.Implements(reflect.TypeFor[encoding.TextMarshaler]()):
		return object{"type": "string"}
	case t.Kind() == reflect.Bool:
		return object{"type": "boolean"}
	case zero.CanInt():
		return object{"type": "integer", "format": "int64"}
	case zero.CanUint():
		return object{"type": "integer", "format": "int64", "minimum": 0}
	case zero.CanFloat():
		return object{"type": "number"}
	case t.Kind() == reflect.Struct:
		return s.reference(use{t, d})
	case t.Kind() == reflect.Map:
		return nullable(object{"type": "object", "additionalProperties": s.of(t.Elem(), d)})
	case t.Kind() == reflect.Slice && t.Elem().Kind() == reflect.Uint8:
		return nullable(object{"type": "string", "format": "byte"})
	}
	return nullable(object{"type": "array", "items": s.of(t.Elem(), d)})
}

func nullable(schema object) object {
	if schema["$ref"] != nil { // what stands beside a reference is ignored
		schema = object{"allOf": []object{schema}}
	}
	schema["nullable"] = true
	return schema
}

func (s *schemas) reference(u use) object {
	if u.t.Name() == "" || strings.Contains(u.t.Name(), "[") {
		return s.fields(u)
	}
	if s.names[u] == "" {
		s.names[u] = u.name() // before its fields, which may lead back to it
		s.named[u.name()] = s.fields(u)
	}
	return object{"$ref": "#/components/schemas/" + s.names[u]}
}

func (u use) name() string {
	name := u.t.Name()
	if pkg := path.Base(u.t.PkgPath()); pkg != "admin" {
		name = pkg + "." + name
	}
	switch request := strings.HasSuffix(name, "Request"); {
	case u.d == inRequest && !request:
		return name + "Input"
	case u.d == inAnswer && request:
		return name + "Output"
	}
	return name
}

var messageType = reflect.TypeFor[i18n.Message]()

const messageDescription = "A text for translation. text is the English. code is stable and selects a translation, in which {1} stands for " +
	"the first of args. Without a code, the message is the concatenation of args, or the literal text if there are none. " +
	"A field NAME_message has the message of the field NAME, and is absent if that field is empty."

// messageOf describes the sibling of a translatable field of type t.
func (s *schemas) messageOf(t reflect.Type) object {
	message := s.of(messageType, inAnswer)
	if t.Kind() == reflect.Slice {
		return object{"type": "array", "items": message}
	}
	return message
}

// fields leaves an answer open: a later release may add to it.
func (s *schemas) fields(u use) object {
	properties := object{}
	var required []string
	for name, f := range admin.Fields(u.t) {
		properties[name] = s.of(f.Type, u.d)
		if !strings.Contains(f.Tag.Get("json"), ",omit") {
			required = append(required, name)
		}
		if admin.Translatable(f) && u.d == inAnswer {
			properties[name+admin.MessageSuffix] = s.messageOf(f.Type)
		}
	}
	schema := object{"type": "object", "properties": properties}
	if u.t == messageType {
		schema["description"] = messageDescription
	}
	if u.d == inRequest {
		schema["additionalProperties"] = false
	} else if len(required) > 0 {
		slices.Sort(required)
		schema["required"] = required
	}
	return schema
}
