package email

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/quorumail/quorumail/internal/plaintext"
)

// Lengths of lines: at which they are folded (RFC 2047 §2), and the most that is allowed (RFC 5322 §2.1.1).
const (
	foldAt       = 76
	maxLineBytes = 998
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
		if p.form != asText || err != nil || needsEncoding(text) || slices.Contains(allowed, asDate) {
			return "", fmt.Errorf("header field %s cannot be set to this value in the form %s", p.field, p.form)
		}
		return fold(p.field, strings.Fields(text)), nil
	}
	words, err := p.form.words(value)
	if len(words) == 0 {
		return "", err // RFC 5322 has no empty lists
	}
	return fold(p.field, words), err
}

// words are the pieces of a field's value between which it may be folded.
func (as form) words(value json.RawMessage) ([]string, error) {
	switch as {
	case asText:
		text, err := decode[string](value, "a string")
		return textWords(text), err
	case asAddresses:
		list, err := decode[[]Address](value, "a list of objects with name and email")
		return addressWords(list), err
	case asGroups:
		list, err := decode[[]Group](value, "a list of objects with name and addresses")
		return groupWords(list), err
	case asDate:
		t, err := decode[time.Time](value, "a date such as 2026-01-31T09:30:00+07:00")
		return []string{t.Format(time.RFC1123Z)}, err
	}
	list, err := decode[[]string](value, "a list of strings")
	for i := 0; i < len(list) && err == nil; i++ {
		if list[i], err = bracket(list[i]); as == asURLs && i < len(list)-1 {
			list[i] += ","
		}
	}
	return list, err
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
		case len(line) > maxLineBytes:
			return fmt.Errorf("a line of a header field cannot be longer than %d bytes", maxLineBytes)
		}
	}
	return nil
}

// fold writes a field. The first word stays beside the name: some readers take a blank into the value otherwise.
func fold(name string, words []string) string {
	var b strings.Builder
	b.WriteString(name + ":")
	column := b.Len()
	for i, word := range words {
		if i > 0 && column+1+len(word) > foldAt {
			b.WriteString("\r\n")
			column = 0
		}
		b.WriteString(" " + word)
		column += 1 + len(word)
	}
	return b.String() + "\r\n"
}

// oneLine is text for a header. Line breaks, as pasting brings them, become blanks. Letters are composed with their marks, which macOS and some
// Vietnamese keyboards hand over apart and Windows then draws apart.
func oneLine(text string) string {
	return cleanText(strings.ReplaceAll(text, "\n", " "))
}

// needsEncoding tells whether a text would be read as another if it stood in a header as it is.
func needsEncoding(text string) bool {
	return !plaintext.IsPrintableASCII(text) || strings.Contains(text, "=?")
}

func textWords(text string) []string {
	text = oneLine(text)
	words := strings.Split(text, " ")
	unfoldable := func(word string) bool { return word == "" || len(word) > maxLineBytes/2 }
	if text != "" && (needsEncoding(text) || slices.ContainsFunc(words, unfoldable)) {
		return encodedWords(text)
	}
	return words
}

// encodedWords cuts between characters only (RFC 2047 §5). The B encoding is allowed wherever encoded-words are.
func encodedWords(text string) []string {
	const wordBytes = 39 // 64 columns when encoded, which leaves room for the field's name
	var words []string
	for text != "" {
		piece := text
		if len(piece) > wordBytes {
			piece = truncate(text, wordBytes, false)
		}
		words = append(words, "=?UTF-8?B?"+base64.StdEncoding.EncodeToString([]byte(piece))+"?=")
		text = text[len(piece):]
	}
	return words
}

// parameter is the words of a parameter of Content-Type or Content-Disposition, without semicolons. What is not plain is encoded, and cut between
// characters (RFC 2231 §3, §4).
func parameter(name, value string) []string {
	if !needsEncoding(value) && len(value) <= maxLineBytes/4 {
		return []string{name + "=" + plaintext.Quote(value)}
	}
	pieces := []string{"UTF-8''"}
	for _, r := range value {
		encoded := string(r)
		if !isToken(encoded) || strings.ContainsRune("*'%", r) {
			encoded = "%" + strings.ReplaceAll(fmt.Sprintf("% X", encoded), " ", "%")
		}
		if len(pieces[len(pieces)-1])+len(encoded) > foldAt-len(name+" *99*=;") {
			pieces = append(pieces, "")
		}
		pieces[len(pieces)-1] += encoded
	}
	if len(pieces) == 1 {
		return []string{name + "*=" + pieces[0]}
	}
	for i, piece := range pieces {
		pieces[i] = fmt.Sprintf("%s*%d*=%s", name, i, piece)
	}
	return pieces
}

// isToken: RFC 2045 §5.1, with the length of RFC 6838 §4.2.
func isToken(s string) bool {
	return s != "" && len(s) <= 127 && visibleASCII(s) && !strings.ContainsAny(s, `()<>@,;:\"/[]?=`)
}

// separated puts a mark behind each word but the last.
func separated(words []string, mark string) []string {
	words = slices.Clone(words)
	for i := range len(words) - 1 {
		words[i] += mark
	}
	return words
}
