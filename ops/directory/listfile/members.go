package listfile

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/input"
	"github.com/quorumail/quorumail/internal/lazy"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/protocol/textfile"
	"github.com/quorumail/quorumail/store"
)

// memberHeadings has the headings in the member lists of Google Groups, Exchange and list servers.
var memberHeadings = headings{
	colEmail: "memberemail subscriberemail " + accountHeadings[colPrimary] + " " + accountHeadings[colEmail] +
		" emails emailvalue emailadresse externalemailaddress address addresses diachi member members subscriber thanhvien userprincipalname",
	colActive: "status groupstatus emailstatus memberstatus subscriptionstatus trangthai",
}

const leftWords = "unsubscribed unconfirmed blocklisted blacklisted banned bounced bouncing cleaned invited huydangky dahuydangky"

// lineComment matches a line up to a "#" that follows white space outside quotation marks.
var lineComment = lazy.Regexp(`^((?:"[^"]*"|[^"])*?)\s#(?:\s|[^@]*$)`)

// ReadAddresses reads a list of addresses: lines with names and comments, CSV with or without a
// header, or a workbook. Unlike the other readers, it fails at the first entry that it does not
// understand, and quotes that entry.
func ReadAddresses(raw []byte) ([]string, error) {
	if isZIP(raw) {
		l, err := readWorkbook(raw, Options{}, memberHeadings, func(t *table) (List[string], error) {
			addresses, err := t.addresses()
			return List[string]{Entries: addresses}, err
		})
		if err == nil && len(l.Warnings) > 0 {
			return nil, i18n.Errorf(store.ErrInvalid, "input.workbook", "the workbook has several lists, or formulas without values: save the wanted rows as CSV UTF-8")
		}
		return l.Entries, err
	}
	if err := checkIsText(raw); err != nil {
		return nil, err
	}
	text, err := textfile.Decode(raw)
	if err != nil { // the encoding of names does not matter, and a damaged address is refused
		text, err = textfile.Decode(bytes.ToValidUTF8(raw, []byte("\ufffd")))
	}
	if err != nil {
		return nil, store.Errorf(store.ErrInvalid, "%w", err)
	}
	if bytes.Count(text, []byte("\n")) > MaxLines {
		return nil, errTooManyLines
	}
	return addressesInText(strings.TrimRight(string(text), "\x1a"))
}

// ReadAddressField is ReadAddresses for the text of a form field, which has a lower size limit.
func ReadAddressField(text string) ([]string, error) {
	if err := checkFieldSize(text); err != nil {
		return nil, err
	}
	return addressesInText(strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(text))
}

// SplitAddressField is input.SplitAddresses for a form field that also takes domains or other words.
// Lines that begin with "#" are comments, as in the other fields.
func SplitAddressField(text string) (items []string, err error) {
	if err := checkFieldSize(text); err != nil {
		return nil, err
	}
	for line := range strings.Lines(text) {
		if !strings.HasPrefix(input.Trim(line), "#") {
			items = append(items, input.SplitAddresses(line)...)
		}
	}
	return items, nil
}

func checkFieldSize(text string) error {
	if len(text) > 1<<20 || strings.Count(text, "\n") > MaxLines {
		return i18n.Errorf(store.ErrInvalid, "input.text-too-long", "the text is too long: split it")
	}
	return nil
}

func addressesInText(text string) ([]string, error) {
	lines := strings.Split(text, "\n")
	addresses, err := addressesInLines(lines)
	if err == nil {
		return addresses, nil
	}
	rows := readCSV(text, memberHeadings)
	t := newTable("csv", rows, memberHeadings)
	if len(t.rows) == 0 { // a lone word such as "members" is a mistake, and not an empty table
		return nil, err
	}
	wide := 0
	for _, r := range rows {
		if r.line <= t.headingLine && slices.ContainsFunc(r.cells, hasAddress) {
			return nil, err // it would be dropped as a title
		}
		if len(r.cells) > 1 {
			wide++
		}
	}
	if len(t.headings) == 1 {
		clear(lines[:t.headingLine])
		if addresses, err := addressesInLines(lines); err == nil {
			return addresses, nil
		}
	}
	// A single "an@example.org, binh" is a list with a mistake, and not a table with a name.
	if t.headings == nil && wide == 1 && !strings.Contains(text, "\t") {
		return nil, err
	}
	addresses, tableErr := t.addresses()
	if tableErr != nil && t.headings == nil && 2*wide <= len(rows) {
		return nil, err // it is hardly a table
	}
	return addresses, tableErr
}

func hasAddress(cell string) bool {
	found, _ := input.Addresses(cell) // other text beside it does not matter
	return len(found) > 0
}

func addressesInLines(lines []string) (all []string, err error) {
	for i, line := range lines {
		if isNote(line) {
			continue
		}
		if m := lineComment().FindStringSubmatch(line); m != nil && hasAt(m[1]) {
			line = m[1]
		}
		if strings.HasPrefix(input.Trim(line), ";") && hasAt(line) { // a comment in some programs
			return nil, inLine(i+1, input.NotAnAddress(line))
		}
		if all, err = appendAddresses(all, line); err != nil {
			return nil, inLine(i+1, err)
		}
	}
	return all, nil
}

func appendAddresses(all []string, text string) ([]string, error) {
	found, err := input.Addresses(text)
	for _, address := range found {
		if _, err := smtp.ParseAddress(address); err != nil {
			return nil, input.NotAnAddress(address)
		}
	}
	return append(all, found...), err
}

func inLine(line int, err error) error {
	return i18n.Errorf(store.ErrInvalid, "input.in-line", "line %d: %w", line, err)
}

func (t *table) addresses() (all []string, err error) {
	column, err := t.addressColumn()
	if err != nil {
		return nil, err
	}
	for _, r := range t.rows {
		if err = cmp.Or(r.err, t.checkMember(r, column)); err == nil {
			all, err = appendAddresses(all, unescapeFormula(r.at(column)))
		}
		if err != nil {
			return nil, inLine(r.line, err)
		}
	}
	return all, nil
}

// addressColumn returns the position of the column with the best heading among those with addresses.
func (t *table) addressColumn() (int, error) {
	if t.headings == nil && len(t.rows) > 0 {
		return slices.IndexFunc(t.rows[0].cells, hasAt), nil
	}
	found := slices.DeleteFunc(t.indexes(colEmail), func(i int) bool {
		return !t.some(i, hasAt) || otherAddress().MatchString(mime.FoldText(remark().FindString(t.headings[i])))
	})
	slices.SortStableFunc(found, func(i, j int) int {
		return memberHeadings.rank(colEmail, t.keys[i]) - memberHeadings.rank(colEmail, t.keys[j])
	})
	switch {
	case len(found) > 1 && t.keys[found[0]] == t.keys[found[1]]:
		return 0, t.errDuplicate(found[0], found[1])
	case len(found) == 0:
		return slices.Index(t.columns, colEmail), nil
	}
	return found[0], nil
}

// checkMember refuses a row without an address, or whose other cells cannot be ignored.
func (t *table) checkMember(r row, column int) error {
	if at := strings.LastIndexByte(r.at(column), '@'); at < 0 || !strings.Contains(r.at(column)[at:], ".") {
		return input.NotAnAddress(cmp.Or(r.at(column), strings.Join(r.cells, ",")))
	}
	for i, cell := range r.cells {
		switch headed := i < len(t.columns); {
		case !headed && i != column && input.MayBeAddress(cell):
			return i18n.Errorf(nil, "input.second-address", `%.100q may be another address: put each address on its own line, or add a header row with a column "email"`, cell)
		case headed && t.columns[i] == colActive && (oneOf(word(cell), leftWords) || statusOf(colActive, cell) >= statusSuspended):
			return i18n.Errorf(nil, "input.member-status", "%.100q has the status %.100q: remove the row, or remove the column to add the address anyway", r.at(column), cell)
		}
	}
	return nil
}
