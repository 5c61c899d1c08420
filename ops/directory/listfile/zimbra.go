package listfile

import (
	"cmp"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/input"
	"github.com/quorumail/quorumail/internal/lazy"
)

// zimbraDownloadHeadings name the columns of the CSV file that Zimbra's admin console downloads.
// The file has no header row, and older versions lack the last columns.
var zimbraDownloadHeadings = []string{"address", "zimbraId", "mailbox type", "displayName", "zimbraAccountStatus", "zimbraCOSId",
	"description", "zimbraLastLogonTimestamp"}

var uuidForm = lazy.Regexp(`^[[:xdigit:]]{8}(-[[:xdigit:]]{4}){3}-[[:xdigit:]]{12}$`)

func (t *table) isZimbraDownload() bool {
	return t.most(1, uuidForm().MatchString) && t.most(2, func(cell string) bool { return oneOf(word(cell), "account calresource dl alias domain cos") })
}

// zmprovAttribute is an attribute that is read from the output of zmprov, and the heading that it gets.
type zmprovAttribute struct {
	name, heading string
	many          bool
}

var (
	zmprovAccountAttributes = []zmprovAttribute{{name: "displayName"}, {name: "userPassword"},
		{name: "zimbraAccountStatus"}, {name: "zimbraMailQuota"}, {name: "zimbraMailAlias", many: true},
		{name: "zimbraMailForwardingAddress"}, {name: "zimbraPrefMailForwardingAddress"}, {name: "zimbraIsSystemResource"},
		{name: "zimbraIsSystemAccount"}, {name: "zimbraIsExternalVirtualAccount"}}
	zmprovListAttributes = []zmprovAttribute{{"zimbraMailForwardingAddress", "members", true}, {"description", "description", false}}

	zmprovStart = lazy.Regexp(`(?i)^# (name|distributionList) (\S+@\S+)( memberCount=\d+)?$`)
	zmprovValue = lazy.Regexp(`^([A-Za-z]\w*)::? ?(.*)$`)
	// zmprovFreeText matches the attributes whose values are several lines of a user's own text.
	zmprovFreeText = lazy.Regexp(`(?i)^zimbra\w*(Signature|SignatureHTML|SieveScript|Reply|Notes)$`)
)

// isZmprov reports whether text is the output of "zmprov ga", "zmprov gaa -v" or "zmprov gdl".
func isZmprov(text string) bool {
	begun := false
	for line := range strings.Lines(text) {
		if line = input.Trim(line); begun && !isNote(line) {
			return zmprovValue().MatchString(line)
		}
		begun = begun || zmprovStart().MatchString(line)
	}
	return false
}

// readZmprov makes a row of each "# name ADDRESS" and the lines "attribute: value" below it.
func readZmprov(text string, attributes []zmprovAttribute, known headings) *table {
	t := &table{format: "zmprov"}
	// zmprov sorts the attributes and does not escape line breaks. A line that is out of order
	// after a signature or a script is therefore a part of that text.
	lastText := ""
	for i, line := range strings.Split(text, "\n") {
		line = input.Trim(line)
		if m := zmprovStart().FindStringSubmatch(line); m != nil {
			kind := map[string]string{"name": "account", "distributionlist": "group"}[strings.ToLower(m[1])]
			t.rows = append(t.rows, row{line: i + 1, cells: append([]string{m[2], kind}, make([]string, len(attributes))...)})
			lastText = ""
			continue
		}
		m := zmprovValue().FindStringSubmatch(line)
		if m == nil || len(t.rows) == 0 || strings.ToLower(m[1]) < lastText {
			continue
		}
		if zmprovFreeText().MatchString(m[1]) {
			lastText = strings.ToLower(m[1])
		}
		if at := slices.IndexFunc(attributes, func(a zmprovAttribute) bool { return strings.EqualFold(a.name, m[1]) }); at >= 0 {
			t.rows[len(t.rows)-1].addValue(2+at, m[2], attributes[at].many)
		}
	}
	names := []string{"address", "kind"}
	if known.column("kind") == "" {
		names[1] = "mailbox type"
	}
	for _, a := range attributes {
		names = append(names, cmp.Or(a.heading, a.name))
	}
	t.setHeadings(names, known)
	return t
}

// addValue sets a cell, or appends to it if it may have many values.
func (r *row) addValue(i int, value string, many bool) {
	switch {
	case r.cells[i] == "":
		r.cells[i] = value
	case many && len(r.cells[i]) > maxLineBytes:
		r.err = errTooManyCells
	case many:
		r.cells[i] += " " + value
	}
}
