package calendar

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	ics "github.com/arran4/golang-ical"

	"github.com/quorumail/quorumail/protocol/textfile"
)

// The classes of errors. Each error names its cause, too.
var (
	// ErrSyntax means that the text is not iCalendar, or that a value is malformed.
	ErrSyntax = errors.New("invalid iCalendar data")
	// ErrObject means that the components do not form one event, task or journal entry.
	ErrObject = errors.New("invalid calendar object")
	// ErrTooComplex means that a recurrence needs more work than the budget allows.
	ErrTooComplex = errors.New("the recurrence has too many instances, or never occurs")
)

// maxDepth bounds the nesting of components. The standards need four levels.
const maxDepth = 8

// Parse reads a text with one VCALENDAR. It accepts any line ending and common encoding.
func Parse(raw []byte) (*Component, error) {
	roots, err := ParseAll(raw)
	if err != nil {
		return nil, err
	}
	if len(roots) > 1 {
		return nil, fmt.Errorf("%w: there are %d calendars, and only one is allowed", ErrObject, len(roots))
	}
	return roots[0], nil
}

// ParseAll reads a text with one or more VCALENDAR components.
func ParseAll(raw []byte) ([]*Component, error) {
	raw, err := asUTF8(raw)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrSyntax, err)
	}
	t := tree{open: []*Component{{}}}
	for stream := ics.NewCalendarStream(bytes.NewReader(raw)); ; {
		line, number, _ := stream.ReadLine() // reading from memory can only fail at the end
		if line == nil {
			return t.finish()
		}
		if err := t.add(withoutControls(string(*line))); err != nil {
			return nil, fmt.Errorf("%w: line %d: %w", ErrSyntax, number, err)
		}
	}
}

// IsClean reports whether raw can be served as it is: it is UTF-8 that XML can carry, and begins
// without a byte order mark. Other text must be parsed and encoded again.
func IsClean(raw []byte) bool {
	return utf8.Valid(raw) && !bytes.HasPrefix(raw, []byte("\ufeff")) && bytes.IndexByte(raw, '\n') >= 0 &&
		!bytes.ContainsFunc(raw, func(r rune) bool { return isControl(r) && r != '\r' && r != '\n' })
}

func asUTF8(raw []byte) ([]byte, error) {
	if bytes.IndexByte(raw, 0) < 0 && bytes.IndexByte(raw, '\n') >= 0 && (utf8.Valid(raw) || isFoldedUTF8(raw)) {
		return bytes.TrimPrefix(raw, []byte("\ufeff")), nil
	}
	return textfile.Decode(raw)
}

// isFoldedUTF8 reports whether raw is UTF-8 that was folded in the middle of a character (RFC 5545 §3.1).
func isFoldedUTF8(raw []byte) bool {
	return utf8.ValidString(strings.NewReplacer("\r\n ", "", "\r\n\t", "", "\n ", "", "\n\t", "").Replace(string(raw)))
}

func isControl(r rune) bool { return r < ' ' && r != '\t' || r == 0xfffe || r == 0xffff }

func withoutControls(s string) string {
	return strings.Map(func(r rune) rune {
		if isControl(r) {
			return -1
		}
		return r
	}, s)
}

// tree builds components from lines. open[0] collects the calendars.
type tree struct{ open []*Component }

func (t *tree) add(line string) error {
	line = strings.TrimLeft(line, " \t\ufeff")
	top := t.open[len(t.open)-1]
	p := parseLine(line)
	switch {
	case line == "":
	case len(t.open) == 1 && (p == nil || p.Name != "BEGIN" || componentName(p) != "VCALENDAR"):
		return fmt.Errorf("expected BEGIN:VCALENDAR, found %.40q", line)
	case p == nil: // such as the rest of a description that its writer did not fold
	case p.Name == "BEGIN":
		if len(t.open) > maxDepth || !isName(componentName(p)) {
			return fmt.Errorf("%.40q is nested too deeply, or has an invalid name", line)
		}
		child := &Component{Name: componentName(p)}
		top.Children, t.open = append(top.Children, child), append(t.open, child)
	case p.Name == "END":
		if componentName(p) != top.Name {
			return fmt.Errorf("expected END:%s, found %.40q", top.Name, line)
		}
		t.open = t.open[:len(t.open)-1]
	default:
		top.Props = append(top.Props, p)
	}
	return nil
}

func (t *tree) finish() ([]*Component, error) {
	if top := t.open[len(t.open)-1]; len(t.open) > 1 {
		return nil, fmt.Errorf("%w: the text ends before END:%s", ErrSyntax, top.Name)
	} else if len(top.Children) == 0 {
		return nil, fmt.Errorf("%w: the text is empty", ErrSyntax)
	}
	return t.open[0].Children, nil
}

func componentName(p *Property) string { return strings.ToUpper(strings.TrimSpace(p.Value)) }

func isName(s string) bool {
	return s != "" && !strings.ContainsFunc(s, func(r rune) bool {
		return !(r >= 'A' && r <= 'Z' || r >= 'a' && r <= 'z' || r >= '0' && r <= '9' || r == '-' || r == '_' || r == '.')
	})
}

// parseLine splits a content line (RFC 5545 §3.1). It returns nil for a line that is none.
func parseLine(line string) *Property {
	end := strings.IndexAny(line, ";:")
	if end < 0 || !isName(line[:end]) {
		return nil
	}
	p, rest := &Property{Name: strings.ToUpper(line[:end])}, line[end:]
	for strings.HasPrefix(rest, ";") {
		var param Param
		if param, rest = parseParam(rest[1:]); isName(param.Name) && param.Values != nil {
			param.Name = strings.ToUpper(param.Name)
			p.Params = append(p.Params, param)
		}
	}
	value, ok := strings.CutPrefix(rest, ":")
	if !ok {
		return nil
	}
	p.Value = value
	return p
}

// caretDecoder follows RFC 6868 §3.
var caretDecoder = strings.NewReplacer("^n", "\n", "^^", "^", "^'", `"`)

// parseParam returns the parameter at the start of s, and the text from the ";" or ":" behind it.
func parseParam(s string) (param Param, rest string) {
	end := strings.IndexAny(s, "=;:")
	if end < 0 {
		return Param{}, ""
	}
	param.Name, rest = strings.TrimSpace(s[:end]), s[end:]
	for more := rest[0] == '='; more; more = strings.HasPrefix(rest, ",") {
		var quoted string
		if rest = rest[1:]; strings.HasPrefix(rest, `"`) {
			quoted, rest, _ = strings.Cut(rest[1:], `"`)
		}
		if end = strings.IndexAny(rest, ",;:"); end < 0 {
			return Param{}, ""
		}
		param.Values, rest = append(param.Values, caretDecoder.Replace(quoted+rest[:end])), rest[end:]
	}
	return param, rest
}
