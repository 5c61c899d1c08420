package listfile

import (
	"encoding/csv"
	"errors"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/input"
	"github.com/quorumail/quorumail/internal/lazy"
)

// row is a record of CSV that is not empty, without the empty cells at its end.
type row struct {
	line  int
	cells []string
	err   error
	// converted has the positions of the cells of a workbook that Excel turned into a date or another
	// formatted number, so that what was typed is lost.
	converted []int
}

const (
	separators   = "\t;,|"
	sampleRows   = 30  // in which the separator and the headings are looked for
	maxCellLines = 100 // of a cell in quotation marks
)

var (
	separatorLine   = lazy.Regexp(`(?i)^"?sep=([\t;,|:])"?[\t;, ]*$`)
	loneAddress     = lazy.Regexp(`^[^\s@,;|"]*@[^\s@,;|"]+\.[^\s@,;|"\d][^\s@,;|"]+$`)
	errQuote        = i18n.Errorf(nil, "lists.quote", "a quotation mark is not closed, or is not at the end of its cell")
	errTooManyCells = i18n.Errorf(nil, "lists.too-many-cells", "the row has more than %d cells", maxColumns)
)

// readCSV finds the separator, and reads all rows with it.
func readCSV(text string, known headings) []row {
	lines := strings.Split(text, "\n")
	if m := separatorLine().FindStringSubmatch(lines[0]); m != nil {
		lines[0] = ""
		return readRows(lines, rune(m[1][0]), MaxLines)
	}
	best, most := ',', 0
	for _, separator := range separators {
		if n := fit(readRows(lines, separator, sampleRows), known); n > most {
			best, most = separator, n
		}
	}
	return readRows(lines, best, MaxLines)
}

// fit grows with how well a separator has cut rows: it sets headings apart, or else each row's first address, or at least something.
func fit(rows []row, known headings) (n int) {
	if at := known.find(rows); at >= 0 && len(rows[at].cells) > 1 {
		n += 100 * sampleRows
	}
	for _, r := range rows {
		if len(r.cells) > 1 {
			n++
		}
		if i := slices.IndexFunc(r.cells, hasAt); i >= 0 && loneAddress().MatchString(r.cells[i]) {
			n += 10
		}
	}
	return n
}

func hasAt(cell string) bool { return strings.Contains(cell, "@") }

func readRows(lines []string, separator rune, limit int) (rows []row) {
	for at := 0; at < len(lines) && len(rows) < limit; {
		if isNote(lines[at]) && !strings.HasPrefix(lines[at], "#"+string(separator)) { // "#" also heads a column of numbers
			at++
			continue
		}
		cells, used, err := readRecord(lines[at:], separator)
		for i := range cells {
			cells[i] = input.Trim(cells[i])
		}
		if cells = withoutEmptyEnd(cells); len(cells) > maxColumns {
			cells, err = nil, errTooManyCells
		}
		if len(cells) > 0 || err != nil {
			rows = append(rows, row{line: at + 1, cells: slices.Clone(cells), err: err})
		}
		at += used
	}
	return rows
}

func withoutEmptyEnd(cells []string) []string {
	for len(cells) > 0 && cells[len(cells)-1] == "" {
		cells = cells[:len(cells)-1]
	}
	return cells
}

// readRecord reads the record with which lines begin. One that is broken uses up a single line, so that it swallows no other.
func readRecord(lines []string, separator rune) (cells []string, used int, err error) {
	read := func(lines []string, lazy bool) ([]string, error) {
		r := csv.NewReader(strings.NewReader(strings.TrimRight(strings.Join(lines, "\n"), " ")))
		r.Comma, r.LazyQuotes, r.TrimLeadingSpace = separator, lazy, separator != '\t'
		return r.Read()
	}
	cells, err = read(lines[:1], false)
	if errors.Is(err, csv.ErrBareQuote) { // typed, as in: An "Andy" Nguyễn
		cells, err = read(lines[:1], true)
	}
	if err == nil {
		return cells, 1, nil
	}
	quotes, size := 0, 0
	for i, line := range lines[:min(len(lines), maxCellLines)] {
		if size += len(line); size > maxLineBytes { // each separator takes some 40 bytes of memory
			break
		}
		if quotes += strings.Count(line, `"`); quotes%2 == 0 {
			if cells, err = read(lines[:i+1], false); err == nil {
				return cells, i + 1, nil
			}
			break
		}
	}
	return nil, 1, errQuote
}
