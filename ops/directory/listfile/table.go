package listfile

import (
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/store"
)

// table is rows whose columns have a meaning.
type table struct {
	format      string   // as in List
	headingLine int      // 0: the headings are not a line of the file
	headings    []string // as written; nil: there are none
	keys        []string // of the headings
	columns     []string // "" for one that is ignored
	rows        []row
	Remarks
}

// newTable finds the headings among rows. Without headings the columns are left to the caller.
func newTable(format string, rows []row, known headings) *table {
	at := known.find(rows)
	t := &table{format: format, rows: rows[at+1:]}
	if at >= 0 {
		t.headingLine = rows[at].line
		t.setHeadings(rows[at].cells, known)
		t.rows = slices.DeleteFunc(t.rows, func(r row) bool { return slices.Equal(r.cells, t.headings) }) // of files that were put together
	}
	return t
}

func (t *table) setHeadings(cells []string, known headings) {
	t.headings = cells
	for _, heading := range cells {
		t.keys, t.columns = append(t.keys, key(heading)), append(t.columns, known.column(heading))
	}
}

func (t *table) errDuplicate(i, j int) error {
	return i18n.Errorf(store.ErrInvalid, "lists.duplicate-column",
		"line %d: columns %q and %q have the same meaning: remove or rename one", max(t.headingLine, 1), t.headings[min(i, j)], t.headings[max(i, j)])
}

func (t *table) has(column string) bool { return slices.Contains(t.columns, column) }

// hasKey reports whether any heading has one of the keys.
func (t *table) hasKey(keys string) bool {
	return slices.ContainsFunc(t.keys, func(k string) bool { return oneOf(k, keys) })
}

// indexes returns the positions of all columns with a meaning.
func (t *table) indexes(column string) (all []int) {
	for i, c := range t.columns {
		if c == column {
			all = append(all, i)
		}
	}
	return all
}

func (t *table) heading(column string) string { return t.raw(row{cells: t.headings}, column) }

func (t *table) key(column string) string { return t.raw(row{cells: t.keys}, column) }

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

// at returns a cell by its position, or "" if the row has none there.
func (r row) at(i int) string {
	if i < 0 || i >= len(r.cells) {
		return ""
	}
	return r.cells[i]
}

// raw returns a cell as it is written, or "" if there is none.
func (t *table) raw(r row, column string) string { return r.at(slices.Index(t.columns, column)) }

func (t *table) cell(r row, column string) string { return unescapeFormula(t.raw(r, column)) }

// count returns how many cells of column i are not empty, and how many of these match.
func (t *table) count(i int, match func(cell string) bool) (filled, matching int) {
	for _, r := range t.rows {
		if cell := r.at(i); cell != "" {
			if filled++; match(cell) {
				matching++
			}
		}
	}
	return filled, matching
}

// most reports whether more than half of the cells of column i that are not empty match.
func (t *table) most(i int, match func(cell string) bool) bool {
	filled, matching := t.count(i, match)
	return 2*matching > filled
}

// some reports whether a cell of column i that is not empty matches.
func (t *table) some(i int, match func(cell string) bool) bool {
	return slices.ContainsFunc(t.rows, func(r row) bool { return r.at(i) != "" && match(r.at(i)) })
}

func (t *table) isEmpty(i int) bool { return !t.some(i, func(string) bool { return true }) }

var errNoAddress = i18n.Errorf(nil, "lists.no-address", "the address is missing")

// entry begins the entry of a row with its address.
func (t *table) entry(r row, address string) Entry {
	e := Entry{Line: r.line, Address: address, Err: r.err}
	if len(r.cells) > len(t.columns) && t.columns[len(t.columns)-1] != colTargets {
		e.fail(i18n.Errorf(nil, "lists.cell-count",
			"the row has %d cells for %d columns: put quotation marks around cells that contain the separator", len(r.cells), len(t.columns)))
	}
	if e.Address == "" {
		e.fail(errNoAddress)
	} else if domain := t.cell(r, colDomain); domain != "" && !hasAt(e.Address) {
		e.Address += "@" + strings.TrimPrefix(domain, "@")
	}
	return e
}

// listOf reads each row of a table.
func listOf[T any](t *table, read func(row) T) List[T] {
	l := List[T]{Format: t.format, Remarks: t.Remarks}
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
