package vcard

import (
	"encoding/csv"
	"errors"
	"io"
	"slices"
	"strings"
	"time"

	"golang.org/x/text/unicode/norm"

	"github.com/quorumail/quorumail/internal/input"
	"github.com/quorumail/quorumail/internal/lazy"
)

const (
	maxColumns = 300
	// maxTitleRows is how many rows may precede the headings.
	maxTitleRows = 10
	// These keep a file of nothing but separators from taking much memory.
	maxLineBytes = 64 << 10
	maxRowBytes  = 512 << 10
	maxLines     = 20 * MaxCards
)

// readCSV reads the rows twice, because any birthday may show the order of day and month in all.
func (f *File) readCSV(text string) error {
	text = norm.NFC.String(text)
	dates := &input.PastDates{Now: time.Now()}
	err := eachRow(text, func(_ int, row []string, columns []column) error {
		for i, c := range columns[:min(len(row), len(columns))] {
			if c.name == "BDAY" && row[i] != "" {
				dates.Observe(row[i])
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	return eachRow(text, func(line int, row []string, columns []column) error {
		properties, warnings := rowProperties(row, columns, dates)
		before := len(f.Cards)
		err := f.add(properties)
		if len(f.Cards) > before {
			f.Cards[before].UID = rowUID(row, columns)
		} else if len(properties) > 0 {
			warnings = []Warning{{Code: "skippedRow", Text: strings.Trim(strings.Join(row, ","), ",")}}
		}
		for _, w := range warnings {
			f.warn(line, w)
		}
		return err
	})
}

// eachRow calls visit with each row below the headings.
func eachRow(text string, visit func(line int, row []string, columns []column) error) error {
	if strings.Count(text, "\n") > maxLines {
		return &Problem{Code: "tooLarge"}
	}
	lines := strings.Split(text, "\n")
	if slices.ContainsFunc(lines, func(line string) bool { return len(line) > maxLineBytes }) {
		return &Problem{Code: "format"}
	}
	r, columns := findHeadings(text)
	if r == nil {
		return &Problem{Code: "format"}
	}
	for {
		row, err := r.Read()
		line := 0
		if err == nil {
			line, _ = r.FieldPos(0)
		} else if parse, ok := errors.AsType[*csv.ParseError](err); ok {
			line = parse.StartLine
			row, err = rereadLeniently(lines[parse.StartLine-1], parse, r.Comma)
		}
		if err == io.EOF {
			return nil
		}
		if repeatsHeadings := slices.EqualFunc(row, columns, func(cell string, c column) bool { return cell == c.heading }); err == nil && !repeatsHeadings {
			err = visit(line, row, columns)
		}
		if err != nil {
			return err
		}
	}
}

// rowReader bounds the size of a row. Quoted line breaks let a row span the whole file, and each
// separator in it takes some 40 bytes of memory.
type rowReader struct {
	*csv.Reader
	input *io.LimitedReader
}

// Read returns the next row.
func (r *rowReader) Read() ([]string, error) {
	r.input.N = maxRowBytes
	row, err := r.Reader.Read()
	if r.input.N == 0 && !errors.Is(err, csv.ErrQuote) { // an unclosed quotation mark has a better message
		return nil, &Problem{Code: "format"}
	}
	return row, err
}

func newCSVReader(text string, separator rune) *rowReader {
	input := &io.LimitedReader{R: strings.NewReader(text)}
	r := &rowReader{csv.NewReader(input), input}
	r.Comma, r.FieldsPerRecord, r.TrimLeadingSpace = separator, -1, separator != '\t'
	return r
}

// rereadLeniently reads a row with a quotation mark within a cell, as in: An "Andy" Lê. A quotation
// mark that is not closed is an error, because it would swallow the rows after it.
func rereadLeniently(line string, failure *csv.ParseError, separator rune) ([]string, error) {
	if failure.Line != failure.StartLine || strings.Count(line, `"`)%2 != 0 {
		return nil, &Problem{Code: "quote", Line: failure.StartLine}
	}
	r := newCSVReader(line, separator)
	r.LazyQuotes = true
	return r.Read()
}

// findHeadings tries each separator on the first rows, and returns a reader of the rows after the
// headings. It returns nil if no heading names a contact's name, address or phone number.
func findHeadings(text string) (best *rowReader, columns []column) {
	most := 0
	for _, separator := range ",;\t|" {
		r := newCSVReader(text, separator)
		for range maxTitleRows {
			row, _ := r.Read() // a title need not be valid CSV
			found, identifying := columnsOf(row[:min(len(row), maxColumns)])
			if score := identifying*maxColumns + len(found); identifying > 0 && score > most {
				best, columns, most = r, found, score
			}
			if identifying > 0 {
				break
			}
		}
	}
	return best, columns
}

var (
	// Google separates several values in a cell by ":::".
	phoneSeparator = lazy.Regexp(`\s*(?::::|\n)\s*`)
	groupSeparator = lazy.Regexp(`\s*(?::::|;)\s*`)
)

// unsetDate is what Outlook writes for a missing date.
const unsetDate = "0/0/00"

// cells are those of one row that make one property, or several of one type.
type cells struct {
	column
	label  string
	fields [7]string
}

// rowProperties converts a row. Cells that have no property of their own, or are not understood, are
// kept in the note. If dates is nil, addresses and birthdays are taken literally, for rowUID.
func rowProperties(row []string, columns []column, dates *input.PastDates) (properties []property, warnings []Warning) {
	var groups []*cells
	var note []string
	for i, cell := range row[:min(len(row), maxColumns)] {
		c := column{heading: "?"}
		if i < len(columns) {
			c = columns[i]
		}
		switch cell = strings.TrimSpace(guardedFormula().ReplaceAllString(cell, "$1")); {
		case cell == "" || c.ignored || cell == unsetDate:
		case c.name == "NOTE":
			note = slices.Insert(note, 0, cell)
		case c.name == "":
			note = append(note, c.heading+": "+cell)
		default:
			groups = withCell(groups, c, cell)
		}
	}
	for _, g := range groups {
		list, w := g.properties(dates)
		if properties = append(properties, list...); w != nil {
			note, warnings = append(note, g.heading+": "+w.Text), append(warnings, *w)
		}
	}
	if len(note) > 0 {
		properties = append(properties, property{name: "NOTE", value: escaper.Replace(strings.Join(note, "\n"))})
	}
	return properties, warnings
}

func withCell(groups []*cells, c column, cell string) []*cells {
	i := slices.IndexFunc(groups, func(g *cells) bool { return g.name == c.name && g.place == c.place })
	if i < 0 {
		i, groups = len(groups), append(groups, &cells{column: c})
	}
	switch g := groups[i]; {
	case c.field == labelField:
		g.label = cell
	case g.fields[c.field] == "":
		if g.fields[c.field] = cell; c.field == 0 {
			g.heading = c.heading
		}
	default:
		g.fields[c.field] += "\n" + cell
	}
	return groups
}

func (g *cells) properties(dates *input.PastDates) (list []property, w *Warning) {
	params := map[string][]string{}
	for word := range strings.FieldsSeq(strings.ToLower(g.label + " " + g.place)) {
		params["type"] = append(params["type"], typeOfWord[word])
	}
	values := []string{escaper.Replace(g.fields[0])}
	switch g.name {
	case "N", "ORG", "ADR":
		values[0] = joinFields(";", g.fields[:]...)
	case "CATEGORIES":
		values[0] = joinFields(",", groupSeparator().Split(g.fields[0], maxFields)...)
	case "EMAIL":
		if dates == nil {
			values = g.literalEmails()
		} else {
			values, w = g.emails()
		}
	case "TEL", "URL":
		values = phoneSeparator().Split(g.fields[0], maxFields)
	case "BDAY":
		if dates == nil {
			values[0] = g.literalBirthday()
		} else {
			values, w = g.birthday(dates)
		}
	}
	for _, value := range values {
		list = append(list, property{name: g.name, params: params, value: value})
	}
	return list, w
}
