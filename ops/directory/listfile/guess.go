package listfile

import (
	"regexp"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/sasl/foreign"
	"github.com/quorumail/quorumail/store"
)

var (
	nameForm   = regexp.MustCompile(`^\p{Lu}[\pL\pM'’-]*([,.]?\pZ+[\pL\pM'’."()-]+)+$|^\p{Lu}\p{Ll}{1,8}$`)
	serialForm = regexp.MustCompile(`^\d{1,5}$`)
	numberForm = regexp.MustCompile(`^[\d +./:-]+$`) // of a telephone, or a date
)

// What a column without a heading may look like besides.
const (
	looksSerial  = "serial"
	looksUnclear = "unclear"
)

// guessColumns tells the columns of accounts by what most of their cells look like. A password that became a name would be shown to everybody, so
// doubt is an error.
func (t *table) guessColumns() error {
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
		case len(v) == 0 || column == looksSerial && i == 0:
			column = ""
		case column == looksSerial || column == looksUnclear || t.has(column):
			return i18n.Errorf(store.ErrInvalid, "lists.unknown-column",
				`cannot determine what column %d contains: add a header row, such as "email,name,password,quota"`, i+1)
		}
		t.columns = append(t.columns, column)
	}
	return nil
}

func looksLike(cell string) string {
	switch {
	case loneAddress.MatchString(cell):
		return colAddress
	case serialForm.MatchString(cell):
		return looksSerial
	case numberForm.MatchString(cell):
		return looksUnclear
	case sizeForm.MatchString(word(cell)) || oneOf(word(cell), "none default unlimited"):
		return colQuota
	case nameForm.MatchString(cell):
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
