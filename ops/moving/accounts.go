package moving

import (
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"

	"github.com/quorumail/quorumail/internal/input"
	"github.com/quorumail/quorumail/protocol/textfile"
)

// Mover is one line of a list of accounts that move.
type Mover struct {
	Line     int
	Address  string // the account here
	User     string // its name at the other server; "" is the address
	Password string // there
	Path     string // of its files
}

// columnNames are the headings that lists have, in lower case. The first is the one that the manual names.
var columnNames = map[string][]string{
	"address":  {"address", "account", "email", "e-mail", "mail", "email address", "e-mail address", "mailbox", "địa chỉ", "tài khoản", "hộp thư", "adresse", "konto"},
	"user":     {"user", "username", "user name", "login", "source user", "người dùng", "tên đăng nhập", "benutzer", "benutzername"},
	"password": {"password", "source password", "mật khẩu", "passwort", "kennwort"},
	"path":     {"path", "folder", "file", "directory", "đường dẫn", "thư mục", "tệp", "pfad", "ordner", "datei"},
}

// maxMovers bounds a list.
const maxMovers = 100_000

// ReadMovers reads a list of accounts as spreadsheets save it: with a line of headings, and commas, semicolons or tabs. What it cannot tell is an error that
// names the line.
func ReadMovers(raw []byte) ([]Mover, error) {
	text, err := textfile.Decode(raw)
	if err != nil {
		return nil, err
	}
	rows, err := readRows(string(text))
	if err != nil {
		return nil, err
	}
	columns, start := findHeadings(rows)
	if columns == nil {
		return nil, errors.New(`no header row with an "address" column: add one above the accounts, such as "address,user,password" or "address,path"`)
	}
	var out []Mover
	lines := map[string]int{}
	for _, r := range rows[start+1:] {
		if err := r.check(len(rows[start].cells)); err != nil {
			return nil, err
		}
		cell := func(name string) string {
			if i, ok := columns[name]; ok && i < len(r.cells) {
				return r.cells[i]
			}
			return ""
		}
		m := Mover{Line: r.line, Address: input.BareAddress(strings.TrimSpace(cell("address"))), User: strings.TrimSpace(cell("user")), Password: cell("password"), Path: strings.TrimSpace(cell("path"))}
		if m.Address == "" && m.User == "" && m.Password == "" && m.Path == "" {
			continue
		}
		if !strings.Contains(m.Address, "@") {
			return nil, fmt.Errorf("line %d: %q is not an email address: it has no @", r.line, m.Address)
		}
		key := strings.ToLower(m.Address) + "\x00" + m.User + "\x00" + m.Path
		if before := lines[key]; before != 0 {
			return nil, fmt.Errorf("line %d: %s is already listed on line %d", r.line, m.Address, before)
		}
		lines[key] = r.line
		if out = append(out, m); len(out) > maxMovers {
			return nil, fmt.Errorf("more than %d accounts: split the list", maxMovers)
		}
	}
	if len(out) == 0 {
		return nil, errors.New("there are no accounts below the header row")
	}
	return out, nil
}

type row struct {
	line  int
	cells []string
}

// check refuses a row that a missing quotation mark has joined to the next ones, or has split.
func (r row) check(columns int) error {
	for i, cell := range r.cells {
		if _, later, _ := strings.Cut(cell, "\n"); strings.Contains(later, "@") {
			return fmt.Errorf("line %d: a quotation mark is not closed, so the next lines became part of a cell", r.line)
		}
		if i >= columns && cell != "" {
			return fmt.Errorf("line %d: the row has more cells than the header; put quotation marks around cells that contain the separator", r.line)
		}
	}
	return nil
}

// readRows divides a text into cells, by what its lines are divided by.
func readRows(text string) (rows []row, err error) {
	comma, skipped := separator(text)
	if skipped {
		_, text, _ = strings.Cut(text, "\n")
	}
	r := csv.NewReader(strings.NewReader(text))
	r.Comma, r.FieldsPerRecord, r.LazyQuotes = comma, -1, true
	for {
		cells, err := r.Read()
		if errors.Is(err, io.EOF) {
			return rows, nil
		}
		if err != nil {
			return nil, err
		}
		line, _ := r.FieldPos(0)
		if skipped {
			line++
		}
		rows = append(rows, row{line, cells})
	}
}

// separator is what divides the cells: what Excel names in a first line "sep=;", else the one by which a line has the heading "address".
func separator(text string) (comma rune, named bool) {
	first, _, _ := strings.Cut(text, "\n")
	if rest, ok := strings.CutPrefix(strings.ToLower(strings.Trim(first, `"`)), "sep="); ok && rest != "" {
		return []rune(rest)[0], true
	}
	for line := range strings.Lines(text) {
		for _, c := range ",;\t|" {
			cells := strings.Split(line, string(c))
			if len(cells) > 1 && slices.ContainsFunc(cells, func(s string) bool { return columnOf(s) == "address" }) {
				return c, false
			}
		}
	}
	return ',', false
}

func columnOf(heading string) string {
	heading = strings.ToLower(norm.NFC.String(strings.Trim(strings.TrimSpace(heading), `"`)))
	heading = strings.Join(strings.FieldsFunc(heading, func(r rune) bool { return r == ' ' || r == '_' || r == '\u00a0' }), " ")
	for column, names := range columnNames {
		if slices.Contains(names, heading) {
			return column
		}
	}
	return ""
}

// findHeadings finds the first line that names the column of addresses: titles may stand above it.
func findHeadings(rows []row) (columns map[string]int, at int) {
	for at, r := range rows {
		columns := map[string]int{}
		for i, cell := range r.cells {
			if name := columnOf(cell); name != "" {
				if _, ok := columns[name]; !ok {
					columns[name] = i
				}
			}
		}
		if _, ok := columns["address"]; ok {
			return columns, at
		}
	}
	return nil, 0
}
