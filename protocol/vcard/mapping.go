package vcard

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// object is a JSON object with the types that encoding/json decodes to.
type object = map[string]any

// mapping relates a vCard property to the entries of a JSContact property (RFC 9555 §2).
type mapping struct {
	name string // in vCard
	list string // in JSContact
	kind string // of the entries, if several vCard properties share the list
	// plain entries have no contexts, pref or label.
	plain bool
	codec
}

// codec converts the value of a property in vCard 4.0.
type codec struct {
	// read returns nil if the value has no JSContact form.
	read func(value string) object
	// write returns "" if the entry has no vCard form.
	write func(entry object) string
}

var mappings = []mapping{
	{name: "NICKNAME", list: "nicknames", codec: textIn("name")},
	{name: "ORG", list: "organizations", plain: true, codec: codec{readOrganization, writeOrganization}},
	{name: "TITLE", list: "titles", kind: "title", plain: true, codec: textIn("name")},
	{name: "ROLE", list: "titles", kind: "role", plain: true, codec: textIn("name")},
	{name: "EMAIL", list: "emails", codec: textIn("address")},
	{name: "TEL", list: "phones", codec: uriIn("number")}, // clients dial commas and semicolons as they are
	{name: "ADR", list: "addresses", codec: codec{readAddress, writeAddress}},
	{name: "IMPP", list: "onlineServices", codec: uriIn("uri")},
	{name: "LANG", list: "preferredLanguages", codec: textIn("language")},
	{name: "URL", list: "links", codec: uriIn("uri")},
	{name: "CALURI", list: "calendars", kind: "calendar", codec: uriIn("uri")},
	{name: "FBURL", list: "calendars", kind: "freeBusy", codec: uriIn("uri")},
	{name: "CALADRURI", list: "schedulingAddresses", codec: uriIn("uri")},
	{name: "BDAY", list: "anniversaries", kind: "birth", plain: true, codec: codec{readDate, writeDate}},
	{name: "ANNIVERSARY", list: "anniversaries", kind: "wedding", plain: true, codec: codec{readDate, writeDate}},
	{name: "DEATHDATE", list: "anniversaries", kind: "death", plain: true, codec: codec{readDate, writeDate}},
	{name: "NOTE", list: "notes", plain: true, codec: textIn("note")},
	{name: "KEY", list: "cryptoKeys", codec: uriIn("uri")},
	{name: "PHOTO", list: "media", kind: "photo", codec: uriIn("uri")},
	{name: "LOGO", list: "media", kind: "logo", codec: uriIn("uri")},
	{name: "SOUND", list: "media", kind: "sound", codec: uriIn("uri")},
}

func findMapping(fits func(mapping) bool) (mapping, bool) {
	if i := slices.IndexFunc(mappings, fits); i >= 0 {
		return mappings[i], true
	}
	return mapping{}, false
}

func isList(name string) bool {
	_, found := findMapping(func(m mapping) bool { return m.list == name })
	return found
}

func textIn(member string) codec { return stringIn(member, escaper) }
func uriIn(member string) codec  { return stringIn(member, uriEscaper) }

func stringIn(member string, escape *strings.Replacer) codec {
	return codec{
		read:  func(value string) object { return object{member: unescaper.Replace(value)} },
		write: func(entry object) string { return escape.Replace(asText(entry[member])) },
	}
}

// splitValue cuts a value at the separators that are not escaped, and keeps the escapes. It returns
// at most maxFields+1 parts.
func splitValue(value string, separator byte) (parts []string) {
	start := 0
	for i := 0; i < len(value) && len(parts) < maxFields; i++ {
		if value[i] == '\\' {
			i++
		} else if value[i] == separator {
			parts, start = append(parts, value[start:i]), i+1
		}
	}
	return append(parts, value[start:])
}

func readOrganization(value string) object {
	fields := property{value: value}.fields(';')
	for len(fields) > 1 && fields[len(fields)-1] == "" {
		fields = fields[:len(fields)-1]
	}
	entry := object{}
	if fields[0] != "" {
		entry["name"] = fields[0]
	}
	for _, unit := range fields[1:] {
		entry["units"] = append(asList(entry["units"]), object{"name": unit})
	}
	return entry
}

func writeOrganization(entry object) string {
	fields := []string{asText(entry["name"])}
	for _, unit := range asList(entry["units"]) {
		fields = append(fields, asText(asObject(unit)["name"]))
	}
	return joinFields(";", fields...)
}

func readAddress(value string) object {
	var list []any
	for i, field := range (property{value: value}).fields(';') {
		switch {
		case field == "":
		case i >= len(addressKinds): // the fields that RFC 9554 §2.1 adds
			return nil
		default:
			list = append(list, object{"kind": addressKinds[i], "value": field})
		}
	}
	return object{"components": list}
}

func writeAddress(entry object) string {
	return joinFields(";", withComponents(entry).addressFields()...)
}

// withComponents returns the full text and the components of a name or an address.
func withComponents(o object) *Entry {
	e := &Entry{Full: asText(o["full"])}
	for _, c := range asList(o["components"]) {
		e.Components = append(e.Components, Component{Kind: asText(asObject(c)["kind"]), Value: asText(asObject(c)["value"])})
	}
	return e
}

func readDate(value string) object {
	for _, layout := range []string{"20060102", "--0102"} {
		if t, err := time.Parse(layout, value); err == nil {
			date := object{"month": float64(t.Month()), "day": float64(t.Day())}
			if t.Year() != 0 {
				date["year"] = float64(t.Year())
			}
			return object{"date": date}
		}
	}
	return nil
}

func writeDate(entry object) string {
	date := asObject(entry["date"])
	value := fmt.Sprintf("--%02d%02d", asInt(date["month"]), asInt(date["day"]))
	if year := asInt(date["year"]); year != 0 {
		value = fmt.Sprintf("%04d%s", year, value[2:])
	}
	if readDate(value) == nil {
		return ""
	}
	return value
}

// asText, asInt, asList and asObject return the zero value for a value of another type.
func asText(value any) string {
	s, _ := value.(string)
	return s
}

func asInt(value any) int {
	n, _ := value.(float64)
	return int(n)
}

func asList(value any) []any {
	list, _ := value.([]any)
	return list
}

func asObject(value any) object {
	o, _ := value.(object)
	return o
}

// member returns an object within o, and creates it if there is none.
func member(o object, name string) object {
	if asObject(o[name]) == nil {
		o[name] = object{}
	}
	return asObject(o[name])
}

// sortedKeys returns the keys with k9 before k10.
func sortedKeys(o object) []string {
	return slices.SortedFunc(maps.Keys(o), func(a, b string) int { return cmp.Or(len(a)-len(b), cmp.Compare(a, b)) })
}
