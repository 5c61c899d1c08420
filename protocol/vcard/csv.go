package vcard

import (
	"encoding/csv"
	"errors"
	"io"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"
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

// readCSV calls add with the properties of each row.
func readCSV(text string, add func([]property) error) error {
	text = norm.NFC.String(text)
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
		if parse, ok := errors.AsType[*csv.ParseError](err); ok {
			row, err = rereadLeniently(lines[parse.StartLine-1], parse, r.Comma)
		}
		if err == io.EOF {
			return nil
		}
		if repeatsHeadings := slices.EqualFunc(row, columns, func(cell string, c column) bool { return cell == c.heading }); err == nil && !repeatsHeadings {
			err = add(rowProperties(row, columns))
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
	phoneSeparator = regexp.MustCompile(`\s*(?::::|\n)\s*`)
	groupSeparator = regexp.MustCompile(`\s*(?::::|;)\s*`)
)

// unsetDate is what Outlook writes for a missing date.
const unsetDate = "0/0/00"

// cells are those of one row that make one property, or several of one type.
type cells struct {
	column
	label  string
	fields [7]string
}

// rowProperties converts a row. Cells without a property of their own are kept in the note.
func rowProperties(row []string, columns []column) (properties []property) {
	var groups []*cells
	var note []string
	for i, cell := range row[:min(len(row), maxColumns)] {
		c := column{heading: "?"}
		if i < len(columns) {
			c = columns[i]
		}
		switch cell = strings.TrimSpace(guardedFormula.ReplaceAllString(cell, "$1")); {
		case cell == "" || c.ignored || cell == unsetDate:
		case c.name == "NOTE":
			note = slices.Insert(note, 0, cell)
		case c.name == "" || c.name == "BDAY" && strings.ContainsAny(cell, "/."): // day and month could be in either order
			note = append(note, c.heading+": "+cell)
		default:
			groups = withCell(groups, c, cell)
		}
	}
	for _, g := range groups {
		properties = append(properties, g.properties()...)
	}
	if len(note) > 0 {
		properties = append(properties, property{name: "NOTE", value: escaper.Replace(strings.Join(note, "\n"))})
	}
	return properties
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
		g.fields[c.field] = cell
	default:
		g.fields[c.field] += "\n" + cell
	}
	return groups
}

func (g *cells) properties() (list []property) {
	params := map[string][]string{}
	for word := range strings.FieldsSeq(strings.ToLower(g.label + " " + g.place)) {
		params["type"] = append(params["type"], typeOfWord[word])
	}
	values := []string{escaper.Replace(g.fields[0])}
	switch g.name {
	case "N", "ORG", "ADR":
		values[0] = joinFields(";", g.fields[:]...)
	case "CATEGORIES":
		values[0] = joinFields(",", groupSeparator.Split(g.fields[0], maxFields)...)
	case "EMAIL":
		values = emailAddresses(g.fields[0])
	case "TEL", "URL":
		values = phoneSeparator.Split(g.fields[0], maxFields)
	case "BDAY":
		values[0] = joinDate(g.fields[0], g.fields[1], g.fields[2])
	}
	for _, value := range values {
		list = append(list, property{name: g.name, params: params, value: value})
	}
	return list
}

var emailAddress = regexp.MustCompile(`[^\s<>,;:"]+@[^\s<>,;:"]+`)

// emailAddresses finds the addresses in a list, which may have names too. Other text stays as it is.
func emailAddresses(cell string) []string {
	if found := emailAddress.FindAllString(cell, maxFields); found != nil {
		return found
	}
	return []string{escaper.Replace(cell)}
}

// joinDate joins Thunderbird's three columns. Other programs have the whole date in the first.
func joinDate(year, month, day string) string {
	if month == "" || day == "" {
		return year
	}
	twoDigits := func(s string) string { return strings.Repeat("0", max(2-len(s), 0)) + s }
	if year == "" {
		year = "-"
	}
	return year + "-" + twoDigits(month) + "-" + twoDigits(day)
}
