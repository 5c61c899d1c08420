package vcard

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// AppendVCard appends a card in vCard 3.0 (RFC 2426), the version that all programs import.
func AppendVCard(b []byte, c *Card) []byte {
	b = append(b, "BEGIN:VCARD\r\nVERSION:3.0\r\n"...)
	for _, p := range c.properties() {
		b = p.append(b)
	}
	return append(b, "END:VCARD\r\n"...)
}

// propertyList collects the properties of one card.
type propertyList []property

// add appends a property with the types and the label of an entry.
func (l *propertyList) add(name string, e *Entry, fields ...string) {
	p := property{name: name, params: map[string][]string{"type": typesOf(e)}, value: joinFields(";", fields...)}
	if e.Label == "" {
		*l = append(*l, p)
		return
	}
	p.group = fmt.Sprint("label", len(*l))
	*l = append(*l, p, property{group: p.group, name: "X-ABLabel", value: escaper.Replace(e.Label)})
}

func typesOf(e *Entry) (types []string) {
	for name, context := range contextOfType {
		if e.Contexts[context] {
			types = append(types, strings.ToUpper(name))
		}
	}
	for name, feature := range featureOfType {
		if e.Features[feature] {
			types = append(types, strings.ToUpper(name))
		}
	}
	if e.Pref == 1 {
		types = append(types, "PREF")
	}
	slices.Sort(types)
	return types
}

func (c *Card) properties() (l propertyList) {
	l.add("UID", &Entry{}, c.UID)
	l.add("FN", &Entry{}, c.FullName())
	l.add("N", &Entry{}, c.nameFields()...)
	each := func(name string, entries Entries, fields func(*Entry) []string) {
		for _, e := range entries.inOrder() {
			l.add(name, e, fields(e)...)
		}
	}
	each("NICKNAME", c.Nicknames, func(e *Entry) []string { return []string{e.Name} })
	each("EMAIL", c.Emails, func(e *Entry) []string { return []string{e.Address} })
	each("TEL", c.Phones, func(e *Entry) []string { return []string{e.Number} })
	each("ADR", c.Addresses, (*Entry).addressFields)
	each("ORG", c.Organizations, (*Entry).organizationFields)
	each("URL", c.Links, func(e *Entry) []string { return []string{e.URI} })
	each("NOTE", c.Notes, func(e *Entry) []string { return []string{e.Note} })
	for _, e := range c.Titles.inOrder() {
		l.add(cmp.Or(map[string]string{"role": "ROLE"}[e.Kind], "TITLE"), e, e.Name)
	}
	if day := c.birthday(); day != "" {
		l.add("BDAY", &Entry{}, day)
	}
	if len(c.Groups) > 0 {
		l = append(l, property{name: "CATEGORIES", value: joinFields(",", c.Groups...)})
	}
	for _, e := range c.Media.inOrder() {
		if e.Kind == "photo" {
			l = append(l, photoProperty(e.URI))
		}
	}
	for _, jCard := range c.VCardProps {
		if p, ok := fromJCard(jCard); ok {
			l = append(l, p)
		}
	}
	return l
}

// nameFields returns the fields of N. Phones show these, so a name without parts is the given name.
func (c *Card) nameFields() (fields []string) {
	if len(c.Name.Components) == 0 {
		return []string{"", c.Name.Full, "", "", ""}
	}
	for _, kind := range nameKinds {
		fields = append(fields, c.Name.component(kind))
	}
	return fields
}

// addressFields returns the fields of ADR (RFC 9555 §2.6.1).
func (e *Entry) addressFields() []string {
	street := e.component("number", "name", "block", "direction", "landmark", "subdistrict", "district")
	if len(e.Components) == 0 {
		street = e.Full
	}
	return []string{e.component("postOfficeBox"), e.component("room", "floor", "apartment", "building"), street,
		e.component("locality"), e.component("region"), e.component("postcode"), e.component("country")}
}

func (e *Entry) organizationFields() []string {
	fields := []string{e.Name}
	for _, unit := range e.Units {
		fields = append(fields, unit.Name)
	}
	return fields
}

func (c *Card) birthday() string {
	for _, e := range c.Anniversaries.inOrder() {
		switch d := e.Date; {
		case e.Kind != "birth" || d == nil || d.Day == 0:
		case d.Year == 0:
			return fmt.Sprintf("--%02d-%02d", d.Month, d.Day)
		default:
			return fmt.Sprintf("%04d-%02d-%02d", d.Year, d.Month, d.Day)
		}
	}
	return ""
}

func photoProperty(uri string) property {
	if head, data, ok := strings.Cut(uri, ";base64,"); ok && strings.HasPrefix(head, "data:") {
		_, subtype, _ := strings.Cut(head, "/")
		return property{name: "PHOTO", params: map[string][]string{"encoding": {"b"}, "type": {strings.ToUpper(subtype)}}, value: data}
	}
	return property{name: "PHOTO", params: map[string][]string{"value": {"uri"}}, value: uri}
}

// fromJCard reads a property in jCard form (RFC 7095 §3.3), as it was decoded from JSON.
func fromJCard(jCard []any) (p property, ok bool) {
	if len(jCard) < 4 {
		return p, false
	}
	name, valueType := asText(jCard[0]), asText(jCard[2])
	p = newProperty(strings.ToUpper(name), jCard[1], jCardValue(jCard[3:], ",;,"))
	if text, isText := jCard[3].(string); isText && valueType == "unknown" {
		p.value = text
	} else if isText && valueType == "uri" {
		p.value = uriEscaper.Replace(text)
	}
	return p, validName().MatchString(name) && !slices.Contains([]string{"BEGIN", "END", "VERSION"}, p.name)
}

// jCardValue encodes a value. separators has the separator for each level of nested lists.
func jCardValue(value any, separators string) string {
	list, isList := value.([]any)
	if !isList || separators == "" {
		return escaper.Replace(fmt.Sprint(value))
	}
	parts := make([]string, len(list))
	for i, item := range list {
		parts[i] = jCardValue(item, separators[1:])
	}
	return strings.Join(parts, separators[:1])
}

// newProperty returns a property with parameters in jCard form, which include the group.
func newProperty(name string, params any, value string) property {
	p := property{name: name, group: asText(asObject(params)["group"]), params: map[string][]string{}, value: value}
	for _, param := range sortedKeys(asObject(params)) {
		values, isList := asObject(params)[param].([]any)
		if !isList {
			values = []any{asObject(params)[param]}
		}
		key := strings.ToLower(param)
		for _, value := range values {
			p.params[key] = append(p.params[key], fmt.Sprint(value))
		}
	}
	delete(p.params, "group")
	return p
}
