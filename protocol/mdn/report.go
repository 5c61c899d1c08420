package mdn

import (
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/compose"
	"github.com/quorumail/quorumail/internal/lazy"
	"github.com/quorumail/quorumail/internal/plaintext"
	"github.com/quorumail/quorumail/protocol/mime"
)

// Report is the machine-readable part of a notification (RFC 8098 §3.1). Recipients begin with their
// type, as in "rfc822; an@example.org". Empty fields are absent.
type Report struct {
	ReportingUA, Gateway              string
	OriginalRecipient, FinalRecipient string
	OriginalMessageID                 string // with its angle brackets
	Disposition                       Disposition
	Errors                            []string
	Extensions                        map[string]string // other fields, by name
}

// Disposition says what happened to a message (RFC 8098 §3.2.6), in lower case.
type Disposition struct {
	ActionMode  string `json:"actionMode"`  // "manual-action" or "automatic-action"
	SendingMode string `json:"sendingMode"` // "mdn-sent-manually" or "mdn-sent-automatically"
	Type        string `json:"type"`        // "displayed", "deleted", "dispatched" or "processed"
}

// Valid reports whether all three values are those of RFC 8098.
func (d Disposition) Valid() bool {
	return (d.ActionMode == "manual-action" || d.ActionMode == "automatic-action") &&
		(d.SendingMode == "mdn-sent-manually" || d.SendingMode == "mdn-sent-automatically") &&
		slices.Contains([]string{"displayed", "deleted", "dispatched", "processed"}, d.Type)
}

// ErrNoReport means that a message is not a notification.
var ErrNoReport = errors.New("the message has no disposition notification")

// textField is a field of a Report that occurs at most once.
type textField struct {
	name  string
	value *string
}

// textFields are in the order of RFC 8098 §3.1.
func (r *Report) textFields() []textField {
	return []textField{{"Reporting-UA", &r.ReportingUA}, {"MDN-Gateway", &r.Gateway}, {"Original-Recipient", &r.OriginalRecipient},
		{"Final-Recipient", &r.FinalRecipient}, {"Original-Message-ID", &r.OriginalMessageID}}
}

var dispositionSyntax = lazy.Regexp(`^([a-z-]+)\s*/\s*([a-z-]+)\s*;\s*([a-z]+)`)

func parseReport(h mime.Header) (*Report, error) {
	r := &Report{}
	known := r.textFields()
	for _, f := range h {
		value := strings.ToValidUTF8(strings.TrimSpace(f.Value()), "\uFFFD")
		switch i := slices.IndexFunc(known, func(t textField) bool { return strings.EqualFold(t.name, f.Name) }); {
		case i >= 0:
			*known[i].value = value
		case strings.EqualFold(f.Name, "Error"):
			r.Errors = append(r.Errors, value)
		case strings.EqualFold(f.Name, "Disposition"):
			if match := dispositionSyntax().FindStringSubmatch(strings.ToLower(value)); match != nil {
				r.Disposition = Disposition{match[1], match[2], match[3]}
			}
		case f.Name != "":
			if r.Extensions == nil {
				r.Extensions = map[string]string{}
			}
			r.Extensions[f.Name] = value
		}
	}
	if r.Disposition.Type == "" {
		return nil, ErrNoReport
	}
	return r, nil
}

// maxValueBytes keeps a field within the line length of RFC 5322 §2.1.1.
const maxValueBytes = 900

var extensionName = lazy.Regexp(`^[A-Za-z0-9-]{1,60}$`)

// ValidExtension reports whether a name can be that of an extension field.
func ValidExtension(name string) bool {
	standard := func(t textField) bool { return strings.EqualFold(t.name, name) }
	return extensionName().MatchString(name) && !slices.ContainsFunc(new(Report).textFields(), standard) &&
		!strings.EqualFold(name, "Disposition") && !strings.EqualFold(name, "Error")
}

// format returns the fields. A value cannot add a line, whatever it contains.
func (r *Report) format() string {
	var b strings.Builder
	add := func(name, value string) { b.WriteString(compose.Line(name, plaintext.Truncate(value, maxValueBytes))) }
	for _, f := range r.textFields() {
		add(f.name, *f.value)
	}
	add("Disposition", r.Disposition.ActionMode+"/"+r.Disposition.SendingMode+"; "+r.Disposition.Type)
	for _, text := range r.Errors {
		add("Error", text)
	}
	for _, name := range slices.Sorted(maps.Keys(r.Extensions)) {
		if ValidExtension(name) {
			add(name, r.Extensions[name])
		}
	}
	return b.String()
}
