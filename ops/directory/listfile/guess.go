package listfile

import (
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/input"
	"github.com/quorumail/quorumail/internal/lazy"
	"github.com/quorumail/quorumail/protocol/sasl/foreign"
	"github.com/quorumail/quorumail/store"
)

var (
	nameForm   = lazy.Regexp(`^\p{Lu}[\pL\pM'’-]*([,.]?\pZ+[\pL\pM'’."()-]+)+$|^\p{Lu}\p{Ll}{1,8}$`)
	domainForm = lazy.Regexp(`(?i)^([a-z0-9-]+\.)+[a-z]{2,}$`)
	serialForm = lazy.Regexp(`^\d{1,5}$`)
	numberForm = lazy.Regexp(`^[\d +./:-]+$`) // of a telephone, or a date
)

// What a column without a heading may look like besides.
const (
	looksSerial  = "serial"
	looksUnclear = "unclear"
)

// guessColumns tells the columns of accounts by what most of their cells look like. A password that became a name would be shown to everybody, so
// doubt is an error.
func (t *accountTable) guessColumns() error {
	var votes []map[string]int
	for _, r := range t.rows[:min(len(t.rows), 10*sampleRows)] {
		for i, cell := range r.cells {
			if i == len(votes) {
				votes = append(votes, map[string]int{})
			}
			if cell != "" {
				votes[i][looksLike(cell)]++
			}
		}
	}
	for i, v := range votes {
		column := majority(v)
		switch {
		case i == 0 && t.beginsWithLogin(votes):
			column = colAddress
		case column == looksSerial && i == len(votes)-1 && t.has(colPassword) && !t.has(colName) && !t.has(colQuota):
			column = colQuota // as in cPanel's files; findQuotaUnit decides whether the numbers make sense
		case i == 2 && t.beginsWithLogin(votes):
			column = colDomain
		case len(v) == 0 || column == looksSerial && i == 0:
			column = ""
		case column == looksSerial || column == looksUnclear || t.has(column):
			return errUnknownColumn(i)
		}
		t.columns = append(t.columns, column)
	}
	if !t.has(colAddress) {
		return errNoAddressColumn
	}
	return nil
}

func errUnknownColumn(i int) error {
	return i18n.Errorf(store.ErrInvalid, "lists.unknown-column",
		`cannot determine what column %d contains: add a header row, such as "email,name,password,quota"`, i+1)
}

// beginsWithLogin reports whether the rows are in cPanel's order: login, password, domain, quota.
func (t *accountTable) beginsWithLogin(votes []map[string]int) bool {
	return len(votes) > 2 && t.most(0, loginForm().MatchString) && majority(votes[1]) == colPassword && t.most(2, domainForm().MatchString)
}

func looksLike(cell string) string {
	_, notSize := input.Size(word(cell))
	switch {
	case loneAddress().MatchString(cell):
		return colAddress
	case serialForm().MatchString(cell):
		return looksSerial
	case numberForm().MatchString(cell):
		return looksUnclear
	case notSize == nil || oneOf(word(cell), "none default unlimited"):
		return colQuota
	case foreign.LooksOpaque(cell) || isPlaceholder(cell) && !nameForm().MatchString(cell):
		return colPassword
	case nameForm().MatchString(cell):
		return colName
	case foreign.LooksHashed(cell) || !strings.Contains(cell, " ") && strings.ContainsAny(cell, "0123456789!#$%&*+-=?@_"):
		return colPassword
	}
	return looksUnclear
}

// majority is what has more than half of the votes.
func majority(votes map[string]int) string {
	all := 0
	for _, n := range votes {
		all += n
	}
	for column, n := range votes {
		if 2*n > all {
			return column
		}
	}
	return looksUnclear
}
