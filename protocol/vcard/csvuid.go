package vcard

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/lazy"
)

var (
	literalAddress         = lazy.Regexp(`[^\s<>,;:"]+@[^\s<>,;:"]+`)
	literalBirthdayHeading = heading(`birth.*|ngaysinh|sinhnhat`)
)

// rowUID returns the UID of a CSV row. It must not depend on how the cells are understood, which
// varies with the other rows and between releases: importing the file again would duplicate the contact.
// So it is the hash of a literal reading, which must stay that of release 0.3.0.
func rowUID(row []string, columns []column) string {
	columns = slices.Clone(columns[:min(len(row), len(columns))])
	for i, c := range columns {
		switch {
		case c.name == "EMAIL" && c.field == displayNameField:
			columns[i].ignored = true
		case c.name == "BDAY" && row[i] != "" && (strings.ContainsAny(row[i], "/.") || !literalBirthdayHeading().MatchString(squeeze(c.heading))):
			columns[i].name = ""
		}
	}
	properties, _ := rowProperties(row, columns, nil)
	return contentUID(toCard(properties))
}

func (g *cells) literalEmails() []string {
	if found := literalAddress().FindAllString(g.fields[0], maxFields); found != nil {
		return found
	}
	return []string{escaper.Replace(g.fields[0])}
}

func (g *cells) literalBirthday() string {
	year, month, day := g.fields[0], g.fields[1], g.fields[2]
	if month == "" || day == "" {
		return year
	}
	return fmt.Sprintf("%s-%02s-%02s", cmp.Or(year, "-"), month, day)
}
