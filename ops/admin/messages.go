package admin

import (
	"bytes"
	"encoding/json"
	"reflect"
	"sync"

	"github.com/quorumail/quorumail/internal/i18n"
)

// MessageSuffix is appended to the JSON name of a translatable field to name its message.
const MessageSuffix = "_message"

// Translatable reports whether a field has the tag admin:"text". Such a field is a string, or a
// list of strings, of English that may have been stored or come from another node. When an answer
// is encoded, the field gets a sibling with what i18n.Recognize makes of it. The sibling exists in
// no Go type, so it cannot be stored by accident.
func Translatable(f reflect.StructField) bool { return f.Tag.Get("admin") == "text" }

// encodeAnswer returns the JSON of an answer, with the messages of its translatable fields.
func encodeAnswer(answer any) ([]byte, error) {
	raw, err := json.Marshal(answer)
	if err != nil || answer == nil {
		return raw, err
	}
	return appendWithMessages(nil, raw, reflect.TypeOf(answer)), nil
}

// appendWithMessages appends raw, which json.Marshal made of a value of type t, and adds the
// messages. Because raw is known to be valid, decoding it cannot fail.
func appendWithMessages(out, raw []byte, t reflect.Type) []byte {
	for t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	if raw[0] != '{' && raw[0] != '[' || !hasTranslatable(t) {
		return append(out, raw...)
	}
	dec, fields := json.NewDecoder(bytes.NewReader(raw)), Fields(t)
	_, _ = dec.Token() // the opening bracket
	out = append(out, raw[0])
	for i := 0; dec.More(); i++ {
		if i > 0 {
			out = append(out, ',')
		}
		var name string
		if raw[0] == '{' {
			key, _ := dec.Token()
			name = key.(string)
			out = append(appendJSON(out, name), ':')
		}
		var value json.RawMessage
		_ = dec.Decode(&value)
		switch f := fields[name]; {
		case fields == nil:
			out = appendWithMessages(out, value, t.Elem())
		case Translatable(f):
			out = appendMessage(append(out, value...), name, value)
		case f.Type != nil:
			out = appendWithMessages(out, value, f.Type)
		default:
			out = append(out, value...)
		}
	}
	return append(out, raw[len(raw)-1])
}

// appendMessage appends the sibling of a translatable field, unless the field is empty.
func appendMessage(out []byte, name string, value []byte) []byte {
	var message any
	var text string
	var texts []string
	switch {
	case json.Unmarshal(value, &text) == nil && text != "":
		message = i18n.Recognize(text)
	case json.Unmarshal(value, &texts) == nil && len(texts) > 0:
		messages := make([]i18n.Message, len(texts))
		for i, text := range texts {
			messages[i] = i18n.Recognize(text)
		}
		message = messages
	default:
		return out
	}
	out = appendJSON(append(out, ','), name+MessageSuffix)
	return appendJSON(append(out, ':'), message)
}

func appendJSON(out []byte, v any) []byte {
	raw, _ := json.Marshal(v) // strings and messages cannot fail
	return append(out, raw...)
}

// translatableTypes caches the results of hasTranslatable.
var translatableTypes sync.Map

// hasTranslatable reports whether a value of type t can contain a translatable field.
func hasTranslatable(t reflect.Type) bool {
	found, known := translatableTypes.Load(t)
	if !known {
		found = findTranslatable(t, map[reflect.Type]bool{})
		translatableTypes.Store(t, found)
	}
	return found.(bool)
}

func findTranslatable(t reflect.Type, seen map[reflect.Type]bool) bool {
	if seen[t] || t.Implements(reflect.TypeFor[json.Marshaler]()) {
		return false
	}
	seen[t] = true
	switch t.Kind() {
	case reflect.Pointer, reflect.Slice, reflect.Array, reflect.Map:
		return findTranslatable(t.Elem(), seen)
	}
	for _, f := range Fields(t) {
		if Translatable(f) || findTranslatable(f.Type, seen) {
			return true
		}
	}
	return false
}
