package vcard

import (
	"bytes"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/quorumail/quorumail/internal/lazy"
)

// The versions of vCard that a Document can be encoded in.
const (
	Version3 = "3.0"
	Version4 = "4.0"
)

// Document is one vCard with all of its properties. Unlike a Card, it loses nothing in conversion.
type Document struct {
	version    string
	properties []property // without BEGIN, END and VERSION
}

// Parse reads exactly one vCard of version 2.1, 3.0 or 4.0. Its error is a *Problem.
func Parse(raw []byte) (*Document, error) {
	if len(raw) > MaxBytes {
		return nil, &Problem{Code: "tooLarge"}
	}
	var d *Document
	err := readVCards(raw, func(properties []property) error {
		if d != nil {
			return &Problem{Code: "format"}
		}
		d = &Document{properties: properties}
		return nil
	})
	if err != nil {
		return nil, err
	}
	if d == nil || !beginsVCard().Match(raw) {
		return nil, &Problem{Code: "format"}
	}
	d.version = d.first("VERSION").text()
	d.properties = slices.DeleteFunc(d.properties, func(p property) bool { return p.name == "VERSION" })
	return d, nil
}

// Version returns the value of VERSION, which may be empty.
func (d *Document) Version() string { return d.version }

// UID returns the value of UID, which may be empty.
func (d *Document) UID() string { return d.first("UID").text() }

// SetUID replaces the value of UID.
func (d *Document) SetUID(uid string) {
	d.properties = slices.DeleteFunc(d.properties, func(p property) bool { return p.name == "UID" })
	d.properties = slices.Insert(d.properties, 0, property{name: "UID", value: uriEscaper.Replace(uid)})
}

func (d *Document) first(name string) property {
	if i := slices.IndexFunc(d.properties, func(p property) bool { return p.name == name }); i >= 0 {
		return d.properties[i]
	}
	return property{}
}

// appleSpellings has the property names that Apple's clients write in mixed case.
var appleSpellings = map[string]string{"X-ABLABEL": "X-ABLabel", "X-ABSHOWAS": "X-ABShowAs"}

// Encode returns the card in Version4 if that is the version given, and otherwise in Version3.
func (d *Document) Encode(version string) []byte {
	convert := toVersion4
	if version != Version4 {
		version, convert = Version3, toVersion3
	}
	b := []byte("BEGIN:VCARD\r\nVERSION:" + version + "\r\n")
	for _, p := range d.withNames(version) {
		p = convert(p)
		if spelling := appleSpellings[p.name]; spelling != "" {
			p.name = spelling
		}
		b = p.append(b)
	}
	if !IsPlainText(b) {
		b = bytes.Map(func(r rune) rune {
			if isControl(r) {
				return -1
			}
			return r
		}, b)
	}
	return append(b, "END:VCARD\r\n"...)
}

// withNames returns the properties, with FN and N added where the version requires them
// (RFC 2426 §1, RFC 6350 §6.2.1).
func (d *Document) withNames(version string) []property {
	all := slices.Clip(d.properties)
	if d.first("FN").name == "" {
		name := Card{Name: Entry{Components: components(d.first("N"), nameKinds)}}
		all = append(all, property{name: "FN", value: escaper.Replace(name.FullName())})
	}
	if d.first("N").name == "" && version == Version3 {
		all = append(all, property{name: "N", value: joinFields(";", "", d.first("FN").text(), "", "", "")})
	}
	return all
}

func isControl(r rune) bool {
	return r < ' ' && r != '\t' && r != '\r' && r != '\n' || r == 0xFFFE || r == 0xFFFF
}

// IsPlainText reports whether raw is UTF-8 that XML can carry unchanged.
func IsPlainText(raw []byte) bool { return utf8.Valid(raw) && !bytes.ContainsFunc(raw, isControl) }

const uuidPrefix = "urn:uuid:"

var uuidSyntax = lazy.Regexp(`^(?i)[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$`)

// BareUID returns a UID without the prefix "urn:uuid:".
func BareUID(uid string) string {
	for len(uid) > len(uuidPrefix) && strings.EqualFold(uid[:len(uuidPrefix)], uuidPrefix) {
		uid = uid[len(uuidPrefix):]
	}
	return uid
}

// UIDKey returns the same string for all spellings of a UID. Clients add and remove the prefix
// "urn:uuid:", and change the case of a UUID.
func UIDKey(uid string) string {
	if uid = BareUID(uid); uuidSyntax().MatchString(uid) {
		return strings.ToLower(uid)
	}
	return uid
}

var endsVCard = lazy.Regexp(`(?i)[\r\n]END: ?VCARD[ \t]*(?:\r*\n|\r|$)`)

// Split cuts a file into vCards for Parse. The cards of a vCard file keep their bytes, and the rows
// of a CSV file are converted. Its error is a *Problem.
func Split(raw []byte) (cards [][]byte, err error) {
	cards, _, err = SplitWithWarnings(raw)
	return cards, err
}

// SplitWithWarnings is Split, and also returns what was not understood.
func SplitWithWarnings(raw []byte) (cards [][]byte, warnings []Warning, err error) {
	isVCard := func() bool { return beginsVCard().Match(raw[:min(len(raw), 4096)]) }
	if !isVCard() {
		if raw, err = decodeText(raw); err != nil {
			return nil, nil, err
		}
	}
	if !isVCard() {
		return splitCSV(raw)
	}
	warnings = birthdayWarnings(raw)
	for {
		begin := beginsVCard().FindIndex(raw)
		if begin == nil {
			return cards, warnings, nil
		}
		if len(cards) == MaxCards {
			return nil, nil, &Problem{Code: "tooLarge"}
		}
		raw = bytes.TrimLeft(raw[begin[0]:], "\r\n\t \uFEFF")
		n := len(raw) // Parse reports a card without an end
		if end := endsVCard().FindIndex(raw); end != nil {
			n = end[1]
		}
		cards, raw = append(cards, raw[:n]), raw[n:]
	}
}

func splitCSV(raw []byte) (cards [][]byte, warnings []Warning, err error) {
	f, err := Read(raw)
	if err != nil {
		return nil, nil, err
	}
	for _, c := range f.Cards {
		cards = append(cards, AppendVCard(nil, c))
	}
	return cards, f.Warnings, nil
}
