package vcard

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/input"
	"github.com/quorumail/quorumail/internal/lazy"
	"github.com/quorumail/quorumail/internal/plaintext"
)

// Warning names a part of a file that was not understood.
type Warning struct {
	// Code is "badDate", "ambiguousDate" or "badAddress" for a cell that is kept in the contact's note,
	// "badCardDate" for a birthday in a vCard, which is kept as it is,
	// "skippedRow" for a row that is no contact, or "moreWarnings" if the rest are not listed.
	Code string `json:"code"`
	Line int    `json:"line"` // from 1
	Text string `json:"text"`
}

const maxWarnings, maxWarningBytes = 1000, 200

func (f *File) warn(line int, w Warning) {
	switch {
	case len(f.Warnings) < maxWarnings:
		f.Warnings = append(f.Warnings, Warning{w.Code, line, strings.Clone(plaintext.Truncate(w.Text, maxWarningBytes))})
	case len(f.Warnings) == maxWarnings:
		f.Warnings = append(f.Warnings, Warning{Code: "moreWarnings", Line: line})
	}
}

// birthday returns the value of BDAY (RFC 2426 §3.1.5), or else a warning.
func (g *cells) birthday(dates *input.PastDates) ([]string, *Warning) {
	text := g.fields[0]
	if month, day := g.fields[1], g.fields[2]; month+day != "" { // Thunderbird has three columns
		if text = cmp.Or(text, "-") + "-" + month + "-" + day; len(g.fields[0])%4 != 0 { // a short year would pass for a day
			return nil, &Warning{Code: "badDate", Text: text}
		}
	}
	switch t, err := dates.Read(text); {
	case errors.Is(err, input.ErrAmbiguousDate):
		return nil, &Warning{Code: "ambiguousDate", Text: text}
	case err != nil:
		return nil, &Warning{Code: "badDate", Text: text}
	case t.Year() == 0:
		return []string{t.Format("--01-02")}, nil
	default:
		return []string{t.Format("2006-01-02")}, nil
	}
}

// emailSeparator matches Google's separator, and what people write between two addresses.
var emailSeparator = lazy.Regexp(`(?i):::|(@\S+) +(?:or|and|hoặc|và|[&|]) `)

// emails returns the values of EMAIL, and a warning if the cell has anything else.
func (g *cells) emails() (values []string, w *Warning) {
	text := g.fields[0]
	if input.IsX500(text) { // Outlook then has the address in the display name: "Le, Lan (lan@example.org)"
		name := g.fields[displayNameField]
		if found, _ := input.Addresses(name[max(0, strings.LastIndexByte(name, '(')):]); len(found) == 1 {
			text = found[0]
		}
	}
	if len(text) <= maxLineBytes {
		var err error
		if values, err = input.Addresses(emailSeparator().ReplaceAllString(text, "$1,")); err == nil && len(values) <= maxFields {
			return values, nil
		}
	}
	return slices.Clip(values[:min(len(values), maxFields)]), &Warning{Code: "badAddress", Text: text}
}
