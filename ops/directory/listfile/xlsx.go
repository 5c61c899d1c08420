package listfile

import (
	"bytes"
	"slices"
	"strconv"
	"strings"

	"github.com/xuri/excelize/v2"
	"golang.org/x/text/unicode/norm"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/input"
	"github.com/quorumail/quorumail/internal/lazy"
	"github.com/quorumail/quorumail/store"
)

// sheet is a worksheet with its rows that are not empty.
type sheet struct {
	name   string
	hidden bool
	rows   []row
}

// readWorkbook reads the list in one sheet of an .xlsx file. Other sheets may list former staff or
// aliases, so they are never imported unasked, but named.
func readWorkbook[T any](raw []byte, o Options, known headings, read func(*table) (List[T], error)) (List[T], error) {
	sheets, remarks, err := readSheets(raw)
	if err != nil {
		return List[T]{}, err
	}
	var names []string
	for _, s := range sheets {
		names = append(names, s.name)
		if err := s.clean(o.Encoding); err != nil {
			return List[T]{}, err
		}
	}
	chosen := slices.IndexFunc(names, func(name string) bool { return strings.EqualFold(norm.NFC.String(name), norm.NFC.String(o.Sheet)) })
	if o.Sheet == "" {
		chosen = firstList(sheets, known, func(t *table) error { _, err := read(t); return err })
	} else if chosen < 0 {
		return List[T]{}, i18n.Errorf(store.ErrInvalid, "lists.no-sheet", "the workbook has no sheet %q; its sheets are: %s", o.Sheet, strings.Join(names, ", "))
	}
	if chosen < 0 || len(sheets[chosen].rows) == 0 {
		return List[T]{}, errEmpty
	}
	l, err := read(sheets[chosen].table(known))
	l.Sheet, l.Sheets, l.Warnings = names[chosen], names, append(l.Warnings, remarks.Warnings...)
	for i, s := range sheets {
		switch {
		case i == chosen || len(s.rows) == 0:
		case o.Sheet == "" && s.mayBeList(known):
			l.warn(i18n.Errorf(nil, "lists.other-sheet", "sheet %q also holds a list, and is not imported: import each sheet by its name (--sheet)", s.name))
		default:
			l.note(i18n.Errorf(nil, "lists.ignored-sheet", "sheet %q is ignored", s.name))
		}
	}
	return l, err
}

// firstList returns the index of the first sheet that is most likely the list, or -1 if all are empty.
func firstList(sheets []sheet, known headings, try func(*table) error) int {
	best, most := -1, 0
	for i, s := range sheets {
		if len(s.rows) == 0 {
			continue
		}
		t, points := s.table(known), 1
		for _, good := range []bool{!s.hidden, s.mayBeList(known), len(t.rows) > 0 && try(t) == nil, t.headings != nil} { // most important first
			if points *= 2; good {
				points++
			}
		}
		if points > most {
			best, most = i, points
		}
	}
	return best
}

func (s sheet) table(known headings) *table { return newTable("xlsx", slices.Clone(s.rows), known) }

// mayBeList reports whether the sheet has addresses, or rows below a heading for logins.
func (s sheet) mayBeList(known headings) bool {
	t := s.table(known)
	return len(t.rows) > 0 && (t.has(colUser) || t.has(colEmail) || t.has(colTargets) || t.has(colPassword)) ||
		slices.ContainsFunc(s.rows, func(r row) bool { return slices.ContainsFunc(r.cells, loneAddress().MatchString) })
}

// clean repairs text in legacy fonts, and then trims the cells as in CSV. The order matters: the
// letter ư of TCVN3 is a soft hyphen.
func (s sheet) clean(encoding string) error {
	var text strings.Builder
	for _, r := range s.rows {
		text.WriteString(strings.Join(r.cells, "\t") + "\n")
	}
	repair, err := repairOf(text.String(), encoding)
	for i := range s.rows {
		r := &s.rows[i]
		for j, cell := range r.cells {
			r.cells[j] = input.Trim(repair.Apply(norm.NFC.String(cell)))
		}
		r.cells = withoutEmptyEnd(r.cells)
	}
	return err
}

// readSheets returns all sheets of a workbook.
func readSheets(raw []byte) (sheets []sheet, remarks Remarks, err error) {
	if remarks, err = checkWorkbook(raw); err != nil {
		return nil, remarks, err
	}
	defer func() {
		if recover() != nil { // excelize indexes slices with numbers from the file
			err = errWorkbookDamaged
		}
	}()
	// With equal limits, excelize writes no temporary file, which would hold passwords.
	f, err := excelize.OpenReader(bytes.NewReader(raw), excelize.Options{UnzipSizeLimit: maxUnzippedBytes, UnzipXMLSizeLimit: maxUnzippedBytes})
	if err != nil {
		return nil, remarks, errWorkbookDamaged
	}
	defer f.Close()
	names, budget := f.GetSheetList(), maxUnzippedBytes
	if len(names) > maxSheets {
		return nil, remarks, errWorkbookTooLarge
	}
	for _, name := range names {
		visible, _ := f.GetSheetVisible(name) // the only error is an invalid name, which Rows reports too
		s := sheet{name: name, hidden: !visible}
		if s.rows, err = readSheet(f, name, &budget); err != nil {
			return nil, remarks, err
		}
		sheets = append(sheets, s)
	}
	return sheets, remarks, nil
}

// readSheet reads each row both as Excel shows it and as it is stored. The budget is the memory, in
// bytes, that the rows of all sheets may still take.
func readSheet(f *excelize.File, name string, budget *int) (rows []row, err error) {
	const bytesPerCell = 16
	shown, errShown := f.Rows(name)
	stored, errStored := f.Rows(name)
	if errShown != nil || errStored != nil {
		return nil, errWorkbookDamaged
	}
	for line := 1; shown.Next() && stored.Next(); line++ {
		cells, errShown := shown.Columns()
		values, errStored := stored.Columns(excelize.Options{RawCellValue: true})
		if errShown != nil || errStored != nil {
			return nil, errWorkbookDamaged
		}
		r := mergeValues(line, cells, values)
		for _, cell := range r.cells { // before they are joined, because all can be one long shared string
			*budget -= bytesPerCell + len(cell)
		}
		if *budget--; *budget < 0 || len(r.cells) > maxColumns || len(rows) > MaxLines {
			return nil, errWorkbookTooLarge
		}
		if input.Trim(strings.Join(r.cells, "")) != "" && !strings.HasPrefix(r.at(0), "#TYPE ") {
			rows = append(rows, r)
		}
	}
	if shown.Error() != nil {
		return nil, errWorkbookDamaged
	}
	return rows, nil
}

var (
	integerForm   = lazy.Regexp(`^\d{1,15}$`) // Excel keeps 15 digits
	shownInteger  = lazy.Regexp(`^(\d+|\d(\.\d+)?E\+\d+)$`)
	groupedNumber = lazy.Regexp(`^[\d,.\s]+$`)
)

// mergeValues chooses for each cell between what Excel shows and what it stores.
func mergeValues(line int, shown, stored []string) row {
	r := row{line: line, cells: make([]string, max(len(shown), len(stored)))}
	for i := range r.cells {
		text, value := row{cells: shown}.at(i), row{cells: stored}.at(i)
		_, err := strconv.ParseFloat(value, 64)
		switch {
		case err != nil || text == value:
			r.cells[i] = value
		case integerForm().MatchString(value) && shownInteger().MatchString(text):
			r.cells[i] = value
			if strings.TrimLeft(text, "0") == value { // a format with leading zeros
				r.cells[i] = text
			}
		case text == "" || groupedNumber().MatchString(text):
			r.cells[i], r.converted = value, append(r.converted, i)
		default: // a date, a percentage, TRUE or FALSE, or a number with a unit
			r.cells[i], r.converted = text, append(r.converted, i)
		}
	}
	return r
}
