package imapclient

import (
	"io"
	"strings"
)

// Limits of the values in one response.
const (
	maxDepth       = 32
	maxValues      = 100_000
	maxStringBytes = 64 << 10 // of a literal that is used as a name
)

// value is an atom, a string or a list.
type value struct {
	atom   string
	data   *io.SectionReader // of a quoted string or a literal
	list   []value
	isList bool
}

func (v value) isNil() bool { return strings.EqualFold(v.atom, "NIL") }

// text returns the content of an atom or a string.
func (v value) text() string {
	if v.data == nil {
		return v.atom
	}
	data, _ := io.ReadAll(io.NewSectionReader(v.data, 0, maxStringBytes)) // a short name fails later
	return string(data)
}

// texts returns the atoms and strings of a list and of the lists within it.
func (v value) texts() (out []string) {
	for _, item := range v.list {
		if item.isList {
			out = append(out, item.texts()...)
		} else {
			out = append(out, item.text())
		}
	}
	return out
}

// parser reads the values of a response. An atom is anything up to a space or a parenthesis.
type parser struct {
	rest     string
	literals []*io.SectionReader
	count    int
	failed   bool
}

func (r *response) parser() *parser { return &parser{rest: r.text, literals: r.literals} }

// atEnd skips spaces and reports whether nothing else is left.
func (p *parser) atEnd() bool {
	p.rest = strings.TrimLeft(p.rest, " \t")
	return p.rest == ""
}

func (p *parser) next() value { return p.value(0) }

func (p *parser) value(depth int) value {
	if p.count++; p.atEnd() || p.rest[0] == ')' || depth > maxDepth || p.count > maxValues {
		p.failed = true
		return value{}
	}
	switch p.rest[0] {
	case '(':
		return p.list(depth)
	case '"':
		if v, ok := p.quoted(); ok {
			return v
		}
	case literalMark:
		v := value{data: p.literals[0]}
		p.rest, p.literals = p.rest[1:], p.literals[1:]
		// Anything else means that the announced size was wrong.
		p.failed = p.failed || p.rest != "" && p.rest[0] != ' ' && p.rest[0] != ')'
		return v
	}
	return p.atom()
}

func (p *parser) list(depth int) value {
	v := value{isList: true}
	for p.rest = p.rest[1:]; !p.failed; v.list = append(v.list, p.value(depth+1)) {
		if !p.atEnd() && p.rest[0] == ')' {
			p.rest = p.rest[1:]
			break
		}
	}
	return v
}

// quoted reads a quoted string. Some servers do not escape quotes and backslashes, so a quote ends
// the string only where a value can end.
func (p *parser) quoted() (value, bool) {
	var b strings.Builder
	for i := 1; i < len(p.rest) && p.rest[i] != literalMark; i++ {
		c, after := p.rest[i], p.rest[i+1:]
		if c == '"' && (after == "" || strings.IndexByte(" ()", after[0]) >= 0) {
			p.rest = after
			return value{data: io.NewSectionReader(strings.NewReader(b.String()), 0, int64(b.Len()))}, true
		}
		if c == '\\' && after != "" && (after[0] == '"' || after[0] == '\\') {
			i++
		}
		b.WriteByte(p.rest[i])
	}
	p.count += len(p.rest) / 64 // bounds the work for a line full of unclosed quotes
	return value{}, false
}

func (p *parser) atom() value {
	from := 0
	if hasPrefixFold(p.rest, "BODY[") { // a section contains spaces and parentheses
		from = max(0, strings.IndexAny(p.rest[:min(len(p.rest), 1024)], "]\n"))
	}
	end := len(p.rest)
	if i := strings.IndexAny(p.rest[from:], " \t()\n"); i >= 0 {
		end = from + i
	}
	v := value{atom: p.rest[:end]}
	p.rest = p.rest[end:]
	return v
}

func hasPrefixFold(s, prefix string) bool {
	return len(s) >= len(prefix) && strings.EqualFold(s[:len(prefix)], prefix)
}
