package vcard

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/protocol/mime"
)

// Card has the properties of a JSContact card that are converted.
type Card struct {
	UID           string          `json:"uid"`
	Kind          string          `json:"kind,omitempty"`
	Name          Entry           `json:"name,omitzero"`
	Nicknames     Entries         `json:"nicknames,omitempty"`
	Emails        Entries         `json:"emails,omitempty"`
	Phones        Entries         `json:"phones,omitempty"`
	Addresses     Entries         `json:"addresses,omitempty"`
	Organizations Entries         `json:"organizations,omitempty"`
	Titles        Entries         `json:"titles,omitempty"`
	Links         Entries         `json:"links,omitempty"`
	Notes         Entries         `json:"notes,omitempty"`
	Anniversaries Entries         `json:"anniversaries,omitempty"`
	Media         Entries         `json:"media,omitempty"`
	Members       map[string]bool `json:"members,omitempty"`
	// VCardProps has the remaining properties in jCard form (RFC 9555 §2.15.1).
	VCardProps [][]any `json:"vCardProps,omitempty"`

	// Groups has the names of the groups that the contact is in. It is not part of JSContact.
	Groups []string `json:"-"`
}

// Entries maps arbitrary ids to the values of a property.
type Entries map[string]*Entry

// Entry is any JSContact object within a card. Each kind of object uses a few of the fields.
type Entry struct {
	Kind       string          `json:"kind,omitempty"`
	Name       string          `json:"name,omitempty"`
	Full       string          `json:"full,omitempty"`
	Address    string          `json:"address,omitempty"`
	Number     string          `json:"number,omitempty"`
	Note       string          `json:"note,omitempty"`
	URI        string          `json:"uri,omitempty"`
	Components []Component     `json:"components,omitempty"`
	Units      []Entry         `json:"units,omitempty"`
	Date       *Date           `json:"date,omitempty"`
	Contexts   map[string]bool `json:"contexts,omitempty"`
	Features   map[string]bool `json:"features,omitempty"`
	Pref       int             `json:"pref,omitempty"`
	Label      string          `json:"label,omitempty"`
}

// Component is a part of a name or of a postal address.
type Component struct {
	Kind  string `json:"kind"`
	Value string `json:"value"`
}

// Date is a day whose year may be unknown.
type Date struct {
	Year  int `json:"year,omitempty"`
	Month int `json:"month,omitempty"`
	Day   int `json:"day,omitempty"`
}

// The kinds of components, in the order of the fields of N and ADR.
var (
	nameKinds    = []string{"surname", "given", "given2", "title", "credential"}
	addressKinds = []string{"postOfficeBox", "apartment", "name", "locality", "region", "postcode", "country"}
)

// inOrder returns the entries by id, with k9 before k10.
func (e Entries) inOrder() (list []*Entry) {
	for _, id := range slices.SortedFunc(maps.Keys(e), func(a, b string) int { return cmp.Or(len(a)-len(b), cmp.Compare(a, b)) }) {
		if e[id] != nil {
			list = append(list, e[id])
		}
	}
	return list
}

// component returns the values of the components of some kinds, in the order of the kinds.
func (e *Entry) component(kinds ...string) string {
	var values []string
	for _, kind := range kinds {
		for _, c := range e.Components {
			if c.Kind == kind {
				values = append(values, c.Value)
			}
		}
	}
	return strings.Join(values, " ")
}

// FullName returns the name to show. It is empty for a contact that has none.
func (c *Card) FullName() string {
	if c.Name.Full != "" {
		return c.Name.Full
	}
	western := c.Name.component("title", "given", "given2", "surname", "credential")
	if isVietnameseSurname(c.Name.component("surname")) && !isVietnameseSurname(c.Name.component("given")) && mime.FoldText(western) != strings.ToLower(western) {
		return c.Name.component("title", "surname", "given2", "given", "credential")
	}
	return western
}

var vietnameseSurnames = strings.Fields("nguyen tran le pham hoang huynh phan vu vo dang bui do ho ngo duong ly dinh doan trinh truong dao luong luu")

func isVietnameseSurname(name string) bool {
	first, _, _ := strings.Cut(mime.FoldText(name), " ")
	return slices.Contains(vietnameseSurnames, first)
}
