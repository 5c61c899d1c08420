package listfile

import (
	"regexp"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/store"
)

// Columns, by the headings that we write.
const (
	colAddress       = "address"
	colEmail         = "email" // counts before colAddress, which beside it is a street
	colUser          = "user"  // counts where there is neither
	colDomain        = "domain"
	colName          = "name"
	colFirstName     = "first_name"
	colLastName      = "last_name"
	colFamilyName    = "họ" // the parts of a Vietnamese name stand in this order
	colMiddleName    = "tên đệm"
	colGivenName     = "tên"
	colPassword      = "password"
	colHash          = "password_hash"
	colQuota         = "quota"
	colQuotaMessages = "quota_messages"
	colSuspended     = "suspended"
	colActive        = "active"
	colMaySendAs     = "may_send_as"
	colShared        = "shared"
	colAlias         = "alias"
	colGroup         = "group"
	colTargets       = "targets"
	colKind          = "kind"
	colDescription   = "description"
)

// headings has for each column the ways in which people head it, as key makes them, between spaces.
type headings map[string]string

var (
	remark    = regexp.MustCompile(`[(\[].*[)\]]`)
	notLetter = regexp.MustCompile(`[^a-z]+`)
)

// key is a heading's letters without case and accents.
func key(heading string) string {
	return notLetter.ReplaceAllString(mime.FoldText(remark.ReplaceAllString(heading, "")), "")
}

func oneOf(word, words string) bool { return strings.Contains(" "+words+" ", " "+word+" ") }

// column is the one that a cell heads; "": none.
func (h headings) column(cell string) string {
	k := key(cell)
	for column, ways := range h {
		if oneOf(k, ways) {
			return column
		}
	}
	return ""
}

// find is the index of the row of headings, or -1. Titles may stand above it, addresses may not.
func (h headings) find(rows []row) int {
	best, most := -1, 0
	for i, r := range rows[:min(len(rows), sampleRows)] {
		if slices.ContainsFunc(r.cells, loneAddress.MatchString) {
			break
		}
		n := 0
		for _, cell := range r.cells {
			if h.column(cell) != "" && !strings.ContainsAny(remark.ReplaceAllString(cell, ""), separators+"@") {
				n++
			}
		}
		if n > most {
			best, most = i, n
		}
	}
	return best
}

// table is rows whose columns have a meaning.
type table struct {
	headings []string // as written; nil: there are none
	columns  []string // "" for one that is ignored
	rows     []row
}

// readTable reads CSV. Without headings the columns are left to the caller.
func readTable(text string, known headings) (*table, error) {
	rows := readCSV(text, known)
	at := known.find(rows)
	t := &table{rows: rows[at+1:]}
	if at < 0 {
		return t, nil
	}
	t.headings = rows[at].cells
	for _, heading := range t.headings {
		column := known.column(heading)
		if column != "" && column != colTargets && t.has(column) {
			return nil, i18n.Errorf(store.ErrInvalid, "lists.duplicate-column",
				"line %d: columns %q and %q have the same meaning: remove or rename one", rows[at].line, t.heading(column), heading)
		}
		t.columns = append(t.columns, column)
	}
	t.rows = slices.DeleteFunc(t.rows, func(r row) bool { return slices.Equal(r.cells, t.headings) }) // of files that were put together
	return t, nil
}

func (t *table) has(column string) bool { return slices.Contains(t.columns, column) }

func (t *table) heading(column string) string { return t.raw(row{cells: t.headings}, column) }

// choose makes the first of some columns that the table has the one for a purpose, and ignores the others.
func (t *table) choose(purpose string, columns ...string) bool {
	chosen := -1
	for _, column := range columns {
		if i := slices.Index(t.columns, column); i >= 0 {
			if t.columns[i] = ""; chosen < 0 {
				chosen = i
			}
		}
	}
	if chosen >= 0 {
		t.columns[chosen] = purpose
	}
	return chosen >= 0
}

// raw is a cell as it is written; "": there is none.
func (t *table) raw(r row, column string) string {
	if i := slices.Index(t.columns, column); i >= 0 && i < len(r.cells) {
		return r.cells[i]
	}
	return ""
}

func (t *table) cell(r row, column string) string { return unescapeFormula(t.raw(r, column)) }

// entry begins the entry of a row.
func (t *table) entry(r row) Entry {
	e := Entry{Line: r.line, Address: bareAddress(t.cell(r, colAddress)), Err: r.err}
	if len(r.cells) > len(t.columns) && t.columns[len(t.columns)-1] != colTargets {
		e.fail(i18n.Errorf(nil, "lists.cell-count",
			"the row has %d cells for %d columns: put quotation marks around cells that contain the separator", len(r.cells), len(t.columns)))
	}
	if e.Address == "" {
		e.fail(i18n.Errorf(nil, "lists.no-address", "the address is missing"))
	} else if domain := t.cell(r, colDomain); domain != "" && !hasAt(e.Address) {
		e.Address += "@" + strings.TrimPrefix(domain, "@")
	}
	return e
}

// listOf reads each row of a table.
func listOf[T any](t *table, read func(row) T) List[T] {
	l := List[T]{Format: "csv"}
	for i, column := range t.columns {
		if column != "" {
			l.Columns = append(l.Columns, column)
		} else if i < len(t.headings) && t.headings[i] != "" {
			l.Ignored = append(l.Ignored, t.headings[i])
		}
	}
	for _, r := range t.rows {
		l.Entries = append(l.Entries, read(r))
	}
	return l
}
