package calendar

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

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
	for rest, number := string(raw), 1; rest != ""; {
		line, after := unfold(rest)
		if err := t.add(withoutControls(line)); err != nil {
			return nil, fmt.Errorf("%w: line %d: %w", ErrSyntax, number, err)
		}
		number, rest = number+strings.Count(rest[:len(rest)-len(after)], "\n"), after
	}
	return t.finish()
}

// unfold returns the first content line of a text, and the text behind it (RFC 5545 §3.1).
func unfold(text string) (line, rest string) {
	var joined strings.Builder
	for {
		line, rest, _ = strings.Cut(text, "\n")
		line = strings.TrimRight(line, "\r")
		continues := rest != "" && (rest[0] == ' ' || rest[0] == '\t')
		if !continues && joined.Len() == 0 {
			return line, rest
		}
		if joined.WriteString(line); !continues {
			return joined.String(), rest
		}
		text = rest[1:]
	}
}

// IsClean reports whether raw can be served as it is: it is UTF-8 that XML can carry, begins without
// a byte order mark, and its lines end in CRLF or LF. Other text must be parsed and encoded again.
func IsClean(raw []byte) bool {
	return utf8.Valid(raw) && !bytes.HasPrefix(raw, []byte("\ufeff")) && bytes.IndexByte(raw, '\n') >= 0 &&
		bytes.Count(raw, []byte("\r")) == bytes.Count(raw, []byte("\r\n")) &&
		!bytes.ContainsFunc(raw, func(r rune) bool { return isControl(r) && r != '\r' && r != '\n' })
}

// asUTF8 leaves UTF-8 with LF or CRLF as it is, because a lone CR in it is a stray character in a
// value, and no line ending.
func asUTF8(raw []byte) ([]byte, error) {
	first, _, _ := bytes.Cut(raw, []byte("\n"))
	endsInCR := bytes.IndexByte(bytes.TrimRight(first, "\r"), '\r') >= 0
	if bytes.IndexByte(raw, 0) < 0 && !endsInCR && (utf8.Valid(raw) || isFoldedUTF8(string(raw))) {
		return raw, nil
	}
	return textfile.Decode(raw)
}

// isFoldedUTF8 reports whether text is UTF-8 that was folded in the middle of a character (RFC 5545 §3.1).
func isFoldedUTF8(text string) bool {
	for line := ""; text != ""; {
		if line, text = unfold(text); !utf8.ValidString(line) {
			return false
		}
	}
	return true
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
	case p == nil && len(t.open) == 1 && len(top.Children) > 0: // such as the footer of a mailing list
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
		value := quoted + rest[:end]
		if strings.Contains(value, "^") {
			value = caretDecoder.Replace(value)
		}
		param.Values, rest = append(param.Values, value), rest[end:]
	}
	return param, rest
}
