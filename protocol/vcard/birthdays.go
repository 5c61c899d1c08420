package vcard

import (
	"bytes"

	"github.com/quorumail/quorumail/internal/lazy"
)

var (
	birthdayLine = lazy.Regexp(`^(?i)(?:[\w-]{1,40}\.)?BDAY[;:]`)
	// partialDate matches an empty value, and the forms of RFC 6350 §4.3.4 that name no day of the year.
	partialDate = lazy.Regexp(`^(?:\d{4}(?:-\d\d)?|---?\d\d)?(?:T[-\d].*)?$`)
)

// birthdayWarnings lists the invalid birthdays of a vCard file.
func birthdayWarnings(raw []byte) []Warning {
	var f File
	number := 0
	for line := range bytes.Lines(raw) {
		if number++; len(line) > maxLineBytes || !birthdayLine().Match(line) {
			continue
		}
		p, _ := cutProperty(string(bytes.TrimSpace(line)))
		if !p.has("value", "text") && !partialDate().MatchString(p.text()) && !new(Card).takeBirthday(p) {
			f.warn(number, Warning{Code: "badCardDate", Text: p.text()})
		}
	}
	return f.Warnings
}
