package listfile

import (
	"regexp"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/input"
	"github.com/quorumail/quorumail/internal/lazy"
	"github.com/quorumail/quorumail/store"
)

// Alias is what a list says of an alias, of a group or, with the address "@domain", of a catch-all.
type Alias struct {
	Entry
	Targets     []string // they may lack their domain
	Group       *bool    // nil: it is not said
	Description string
}

var (
	aliasesForm = lazy.Regexp(`^("[^"]+"|[^\s:,;"]+)\s*:\s*(.*)$`)
	virtualForm = lazy.Regexp(`^([^\s,;"|]+)(?:[\s\pZ]+([^\s,;|].*))?$`)
	endComment  = lazy.Regexp(`\s#(\s.*|[^@]*)$`)
)

// ReadAliases is ReadAliasesWith for an encoding, which may be "".
func ReadAliases(raw []byte, encoding string) (List[Alias], error) {
	return ReadAliasesWith(raw, Options{Encoding: encoding})
}

// ReadAliasesWith reads CSV, a workbook, the output of "zmprov gdl", aliases(5) or virtual(5).
func ReadAliasesWith(raw []byte, o Options) (List[Alias], error) {
	if isZIP(raw) {
		return readWorkbook(raw, o, aliasHeadings, (*table).aliases)
	}
	text, err := decode(raw, o)
	if err != nil {
		return List[Alias]{}, err
	}
	if isZmprov(text) {
		t := readZmprov(text, zmprovListAttributes, aliasHeadings)
		if t.some(1, func(kind string) bool { return kind != "group" }) {
			return List[Alias]{}, i18n.Errorf(store.ErrInvalid, "lists.accounts-not-aliases", "the file contains accounts: import it as accounts, which also creates their aliases")
		}
		return t.aliases()
	}
	if mostly(text, aliasesForm()) {
		return readMap(text, "aliases", aliasesForm()), nil
	}
	t := newTable("csv", readCSV(text, aliasHeadings), aliasHeadings)
	if len(t.headings) < 2 && mostly(text, virtualForm()) && !strings.HasPrefix(text, "sep=") {
		l := readMap(text, "virtual", virtualForm())
		if !strings.ContainsAny(text, " ,") { // with tabs alone it may as well be a spreadsheet's
			l.Entries = mergeRows(l.Entries)
		}
		return l, nil
	}
	return t.aliases()
}

func (t *table) aliases() (List[Alias], error) {
	for i, column := range t.columns {
		if first := slices.Index(t.columns, column); column != "" && column != colTargets && first < i {
			return List[Alias]{}, t.errDuplicate(first, i)
		}
	}
	if t.headings == nil {
		t.columns = []string{colAddress, colTargets}
	}
	if !t.has(colTargets) && (t.has(colAlias) || t.has(colGroup)) {
		t.choose(colTargets, colEmail, colAddress)
	}
	if !t.choose(colAddress, colAlias, colEmail, colAddress, colGroup) || !t.has(colTargets) {
		return List[Alias]{}, i18n.Errorf(store.ErrInvalid, "lists.alias-columns",
			`an alias file requires the columns "address" and "targets"`)
	}
	l := listOf(t, t.alias)
	l.Entries = mergeRows(l.Entries)
	return l, nil
}

func (t *table) alias(r row) Alias {
	a := Alias{Entry: t.entry(r, input.BareAddress(t.cell(r, colAddress))), Description: oneLine(t.cell(r, colDescription))}
	var targets []string
	for i, cell := range r.cells {
		if t.columns[min(i, len(t.columns)-1)] == colTargets {
			targets = append(targets, unescapeFormula(cell))
		}
	}
	a.setTargets(strings.Join(targets, ","))
	switch kind := word(t.cell(r, colKind)); {
	case oneOf(kind, "alias bidanh"):
		a.Group = new(false)
	case oneOf(kind, "group nhom") || aliasHeadings.column(t.heading(colAddress)) == colGroup:
		a.Group = new(true)
	case kind != "":
		a.fail(i18n.Errorf(nil, "lists.invalid-kind", `the kind must be "alias" or "group"`))
	}
	switch statusOf(colActive, t.cell(r, colActive)) {
	case statusUnknown:
		a.fail(errYesOrNo(t.heading(colActive)))
	case statusSuspended, statusDeleted:
		a.fail(i18n.Errorf(nil, "lists.inactive-alias", "the alias is inactive, and inactive aliases are not supported"))
	}
	return a
}

// mergeRows makes one alias of rows with the same address: tables often have a row for each member.
func mergeRows(rows []Alias) (merged []Alias) {
	index := map[string]int{}
	for _, a := range rows {
		if address := strings.ToLower(a.Address); a.Err == nil {
			if i, ok := index[address]; ok {
				merged[i].Targets = append(merged[i].Targets, a.Targets...)
				continue
			}
			index[address] = len(merged)
		}
		merged = append(merged, a)
	}
	return merged
}

// readMap reads a table of Postfix or Sendmail, whose form has the address and the targets as its groups.
func readMap(text, format string, form *regexp.Regexp) List[Alias] {
	l := List[Alias]{Format: format}
	for _, r := range logicalLines(text) {
		a := Alias{Entry: Entry{Line: r.line}}
		switch m := form.FindStringSubmatch(strings.Join(r.cells, " ")); {
		case m == nil:
			a.fail(i18n.Errorf(nil, "lists.alias-syntax", "expected an address followed by its targets"))
		case m[1] == "*": // in cPanel's /etc/valiases
			a.fail(i18n.Errorf(nil, "lists.star-alias", `write a catch-all as "@" and its domain instead of "*"`))
		case strings.HasPrefix(m[1], "/"):
			a.fail(i18n.Errorf(nil, "lists.pattern", "patterns are not supported: list each address"))
		default:
			a.Address = strings.Trim(m[1], `"`)
			a.setTargets(m[2])
		}
		l.Entries = append(l.Entries, a)
	}
	return l
}

// logicalLines has a row for each entry, with its lines as cells. An indented line continues the one before, unless all are indented, as in pasted text.
func logicalLines(text string) (rows []row) {
	margin := ""
	for i, line := range strings.Split(text, "\n") {
		if isNote(line) {
			continue
		}
		if len(rows) == 0 {
			margin = line[:len(line)-len(strings.TrimLeft(line, " \t"))]
		}
		if !isIndented(strings.TrimPrefix(line, margin)) {
			rows = append(rows, row{line: i + 1})
		}
		last := &rows[len(rows)-1]
		last.cells = append(last.cells, input.Trim(endComment().ReplaceAllString(line, "")))
	}
	return rows
}

// unsupported are the targets that are no address, by how they begin.
var unsupported = map[string]error{
	"|":         i18n.Errorf(nil, "lists.pipe", "delivery to a program is not supported"),
	"/":         i18n.Errorf(nil, "lists.file-target", "delivery to a file is not supported"),
	":include:": i18n.Errorf(nil, "lists.include", ":include: is not supported: list the targets on the line itself"),
	"@":         i18n.Errorf(nil, "lists.domain-mapping", "mapping a whole domain to another is not supported: list each address"),
	"{":         i18n.Errorf(nil, "lists.passwd-line", "this is a passwd-file line: import the file as accounts"),
}

func (a *Alias) setTargets(text string) {
	for _, target := range unquoted(input.SplitAddresses(text)) {
		for prefix, why := range unsupported {
			if strings.HasPrefix(target, prefix) {
				a.fail(why)
			}
		}
		a.Targets = append(a.Targets, strings.TrimPrefix(target, `\`)) // Sendmail's sign for a mailbox
	}
	if len(a.Targets) == 0 {
		a.fail(i18n.Errorf(nil, "lists.no-target", "the alias has no target"))
	}
}

// unquoted opens quotation marks around whole targets.
func unquoted(targets []string) (all []string) {
	for _, target := range targets {
		if strings.HasSuffix(target, `"`) {
			target = strings.Trim(target, `"`)
		}
		all = append(all, input.SplitAddresses(target)...)
	}
	return all
}
