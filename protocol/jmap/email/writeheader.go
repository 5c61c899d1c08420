package email

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/quorumail/quorumail/internal/compose"
)

// write makes header fields, with their line ends, of the property's value.
func (p headerProperty) write(value json.RawMessage) (string, error) {
	values := []json.RawMessage{value}
	if p.all {
		var err error
		if values, err = decode[[]json.RawMessage](value, "a list"); err != nil {
			return "", err
		}
	}
	var fields strings.Builder
	for _, v := range slices.DeleteFunc(values, isNull) {
		field, err := p.writeOne(v)
		if err == nil {
			err = checkField(field)
		}
		if err != nil {
			return "", err
		}
		fields.WriteString(field)
	}
	return fields.String(), nil
}

func (p headerProperty) writeOne(value json.RawMessage) (string, error) {
	if p.form == asRaw {
		text, err := decode[string](value, "a string")
		return p.field + ":" + text + "\r\n", err
	}
	if allowed := parsedForms(p.field); !slices.Contains(allowed, p.form) {
		// Twake Mail sets Return-Path as text. That works for any structured field but a date, unless
		// encoding the text would hide its structure.
		text, err := decode[string](value, "a string")
		if p.form != asText || err != nil || compose.NeedsEncoding(text) || slices.Contains(allowed, asDate) {
			return "", fmt.Errorf("header field %s cannot be set to this value in the form %s", p.field, p.form)
		}
		return structured(p.field, text)
	}
	if p.form == asText {
		text, err := decode[string](value, "a string")
		return compose.Text(p.field, oneLine(text)), err
	}
	text, err := p.form.format(value)
	if err != nil {
		return "", err
	}
	return structured(p.field, text)
}

// structured returns a field, or an error if the composer would have to alter a word of the value.
func structured(name, value string) (string, error) {
	for word := range strings.SplitSeq(value, " ") {
		if err := checkField(" " + word); err != nil {
			return "", err
		}
	}
	return compose.Field(name, value), nil
}

// format returns the value of a structured field.
func (as form) format(value json.RawMessage) (string, error) {
	switch as {
	case asAddresses:
		list, err := decode[[]Address](value, "a list of objects with name and email")
		return addressList(list), err
	case asGroups:
		list, err := decode[[]Group](value, "a list of objects with name and addresses")
		return groupList(list), err
	case asDate:
		t, err := decode[time.Time](value, "a date such as 2026-01-31T09:30:00+07:00")
		return t.Format(time.RFC1123Z), err
	}
	list, err := decode[[]string](value, "a list of strings")
	for i := 0; i < len(list) && err == nil; i++ {
		if list[i], err = bracket(list[i]); as == asURLs && i < len(list)-1 {
			list[i] += ","
		}
	}
	return strings.Join(list, " "), err
}

// bracket puts an id or a URL into angle brackets, unless the client has done so.
func bracket(s string) (string, error) {
	if strings.HasPrefix(s, "<") && strings.HasSuffix(s, ">") {
		s = s[1 : len(s)-1]
	}
	if s == "" || strings.ContainsAny(s, "<>") || strings.ContainsFunc(s, unicode.IsSpace) {
		return "", fmt.Errorf("%.80q is empty or contains spaces or angle brackets", s)
	}
	return "<" + s + ">", nil
}

// checkField makes sure that a field is exactly one field to every reader. All that a client puts into a header passes here.
func checkField(field string) error {
	for i, line := range strings.Split(strings.TrimSuffix(field, "\r\n"), "\r\n") {
		switch {
		case strings.ContainsFunc(line, func(r rune) bool { return r != '\t' && unicode.IsControl(r) }):
			return errors.New("a header field cannot have control characters")
		case i > 0 && (strings.TrimSpace(line) == "" || line[0] != ' ' && line[0] != '\t'):
			return errors.New("a line break in a header field must be followed by whitespace and more text")
		case len(line) > compose.MaxLineBytes:
			return fmt.Errorf("a line of a header field cannot be longer than %d bytes", compose.MaxLineBytes)
		}
	}
	return nil
}

// oneLine is text for a header. Line breaks, as pasting brings them, become blanks. Letters are composed with their marks, which macOS and some
// Vietnamese keyboards hand over apart and Windows then draws apart.
func oneLine(text string) string {
	return cleanText(strings.ReplaceAll(text, "\n", " "))
}
