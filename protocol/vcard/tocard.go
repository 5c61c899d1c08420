package vcard

import (
	"encoding/base64"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorumail/quorumail/internal/lazy"
)

// The values of TYPE, and the JSContact contexts and phone features that they stand for.
var (
	contextOfType = map[string]string{"work": "work", "home": "private"}
	featureOfType = map[string]string{"cell": "mobile", "fax": "fax", "pager": "pager", "voice": "voice", "text": "text", "video": "video"}
)

// builtInGroups are categories that Google gives to all or to many contacts.
var builtInGroups = lazy.Regexp(`(?i)^(\* .*|myContacts|starred|)$`)

// labelsOf returns the label of each group of properties.
func labelsOf(properties []property) map[string]string {
	labels := map[string]string{}
	for _, p := range properties {
		if p.name == "X-ABLABEL" {
			labels[p.group] = strings.TrimSuffix(strings.TrimPrefix(p.text(), "_$!<"), ">!$_")
		}
	}
	return labels
}

func toCard(properties []property) *Card {
	c, labels := &Card{}, labelsOf(properties)
	converted := map[string]bool{}
	var others []property
	for _, p := range properties {
		if strings.Trim(p.value, "; ") == "" || c.take(p, newEntry(p, labels[p.group])) {
			converted[p.group] = true
		} else {
			others = append(others, p)
		}
	}
	for _, p := range others {
		if p.name != "X-ABLABEL" || !converted[p.group] {
			c.VCardProps = append(c.VCardProps, p.jCard())
		}
	}
	if c.Name.Full = c.FullName(); c.Kind != "group" {
		c.Members = nil
	}
	return c
}

func newEntry(p property, label string) *Entry {
	e := &Entry{}
	if p.group != "" {
		e.Label = label
	}
	for _, t := range p.params["type"] {
		addTo(&e.Contexts, contextOfType[strings.ToLower(t)])
		if p.name == "TEL" {
			addTo(&e.Features, featureOfType[strings.ToLower(t)])
		}
	}
	if p.has("type", "pref") || p.has("pref", "1") {
		e.Pref = 1
	}
	return e
}

func addTo(set *map[string]bool, key string) {
	if key == "" {
		return
	}
	if *set == nil {
		*set = map[string]bool{}
	}
	(*set)[key] = true
}

func (e *Entries) add(entry *Entry) {
	if *e == nil {
		*e = Entries{}
	}
	(*e)["k"+strconv.Itoa(len(*e)+1)] = entry
}

// take converts a property, and reports whether Card has a place for it. e has its parameters.
func (c *Card) take(p property, e *Entry) bool {
	switch text := p.text(); p.name {
	case "VERSION", "PRODID", "REV": // these describe the file
	case "UID":
		c.UID = text
	case "KIND", "X-ADDRESSBOOKSERVER-KIND":
		c.Kind = strings.ToLower(text)
	case "MEMBER", "X-ADDRESSBOOKSERVER-MEMBER":
		addTo(&c.Members, text)
	case "CATEGORIES":
		c.Groups = append(c.Groups, slices.DeleteFunc(p.fields(','), builtInGroups().MatchString)...)
	case "FN":
		c.Name.Full = text
	case "N":
		c.Name.Components = components(p, nameKinds)
	case "NICKNAME":
		c.Nicknames.add(&Entry{Name: text})
	case "TITLE", "ROLE":
		c.Titles.add(&Entry{Kind: strings.ToLower(p.name), Name: text})
	case "NOTE":
		c.Notes.add(&Entry{Note: text})
	case "ORG":
		c.Organizations.add(organization(p.fields(';')))
	case "EMAIL":
		e.Address = strings.TrimPrefix(text, "mailto:")
		c.Emails.add(e)
	case "TEL":
		e.Number = strings.TrimPrefix(text, "tel:")
		c.Phones.add(e)
	case "URL":
		e.URI = text
		c.Links.add(e)
	case "ADR":
		e.Components = components(p, addressKinds)
		c.Addresses.add(e)
	case "BDAY":
		return c.takeBirthday(p)
	case "PHOTO":
		return c.takePhoto(p)
	default:
		return false
	}
	return true
}

func components(p property, kinds []string) (list []Component) {
	for i, value := range p.fields(';') {
		if i < len(kinds) && value != "" {
			list = append(list, Component{Kind: kinds[i], Value: value})
		}
	}
	return list
}

func organization(fields []string) *Entry {
	e := &Entry{Name: fields[0]}
	for _, unit := range fields[1:] {
		if unit != "" {
			e.Units = append(e.Units, Entry{Name: unit})
		}
	}
	return e
}

func (c *Card) takeBirthday(p property) bool {
	day, _, _ := strings.Cut(p.text(), "T")
	for _, layout := range []string{"2006-1-2", "20060102", "--01-02", "--0102"} {
		if t, err := time.Parse(layout, day); err == nil {
			date := &Date{Year: t.Year(), Month: int(t.Month()), Day: t.Day()}
			if p.params["x-apple-omit-year"] != nil {
				date.Year = 0
			}
			c.Anniversaries.add(&Entry{Kind: "birth", Date: date})
			return true
		}
	}
	return false
}

func (c *Card) takePhoto(p property) bool {
	uri := p.text()
	if p.has("encoding", "b") || p.has("encoding", "base64") {
		data := strings.Join(strings.Fields(uri), "")
		start, _ := base64.StdEncoding.DecodeString(data[:min(len(data), 64)]) // enough to tell the type
		uri = "data:" + strings.Split(http.DetectContentType(start), ";")[0] + ";base64," + data
	}
	c.Media.add(&Entry{Kind: "photo", URI: uri})
	return true
}

// jCard returns the property in the form of RFC 7095 §5, which leaves its value as it is.
func (p property) jCard() []any {
	params := map[string]any{}
	for name, values := range p.params {
		params[name] = values
	}
	if p.group != "" {
		params["group"] = p.group
	}
	return []any{strings.ToLower(p.name), params, "unknown", p.value}
}
