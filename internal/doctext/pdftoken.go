package doctext

import (
	"bytes"
	"encoding/hex"
	"iter"
	"strconv"
	"strings"

	"github.com/quorumail/quorumail/internal/lazy"
)

// operand is a number, a name, a string or a bracket in a content stream or a CMap. The elements of
// arrays and dictionaries are operands of their own.
type operand struct {
	kind   byte // '0', '/', '(' or the bracket
	number float64
	text   string
}

var pdfDelimiters, lineEnds = byteSet("\x00\t\n\f\r ()<>[]{}/%"), byteSet("\r\n")

func byteSet(members string) *[256]bool {
	var set [256]bool
	for _, c := range []byte(members) {
		set[c] = true
	}
	return &set
}

// inlineImageEnd is an EI that is followed by text, so that it is unlikely to be image data.
var inlineImageEnd = lazy.Regexp(`[\s>]EI(?:\s[\s -~]{0,8}$|\s[\s -~]{8}|$)`)

// operations yields each operator with its operands (ISO 32000-1 §7.8.2). The library's interpreter
// cannot skip inline images.
func operations(content []byte) iter.Seq2[string, []operand] {
	return func(yield func(string, []operand) bool) {
		var operands []operand
		for len(content) > 0 {
			var next operand
			switch next, content = cutToken(content); next.kind {
			case 0:
			case 'o':
				if !yield(next.text, operands) {
					return
				}
				if operands = operands[:0]; next.text == "ID" {
					content = afterInlineImage(content)
				}
			default:
				operands = append(operands, next)
			}
		}
	}
}

func afterInlineImage(content []byte) []byte {
	if end := inlineImageEnd().FindIndex(content); end != nil {
		return content[end[0]+len(" EI"):]
	}
	return nil
}

// cutToken returns an operand, an operator of kind 'o', or kind 0 for anything else.
func cutToken(b []byte) (token operand, rest []byte) {
	switch c := b[0]; {
	case c == '(':
		return cutLiteralString(b[1:])
	case hasPrefix(b, "<<"):
		return operand{}, b[2:]
	case c == '<':
		digits, rest, _ := bytes.Cut(b[1:], []byte(">"))
		text, _ := hex.DecodeString(strings.Join(strings.Fields(string(digits)), "") + "0") // completes an odd last digit
		return operand{kind: '(', text: string(text)}, rest
	case c == '[' || c == ']':
		return operand{kind: c}, b[1:]
	case c == '%':
		return operand{}, b[lengthBefore(b, lineEnds):]
	case c == '/':
		n := 1 + lengthBefore(b[1:], pdfDelimiters)
		return operand{kind: '/', text: unescapeName(string(b[1:n]))}, b[n:]
	case pdfDelimiters[c]:
		return operand{}, b[1:]
	}
	n := lengthBefore(b, pdfDelimiters)
	if b[0] > '9' || b[0] < '+' {
		return operand{kind: 'o', text: string(b[:n])}, b[n:]
	}
	number, _ := strconv.ParseFloat(string(b[:n]), 64) // viewers take a malformed number for 0
	return operand{kind: '0', number: number}, b[n:]
}

// lengthBefore returns the number of bytes before the first of the given ones, or before the end.
func lengthBefore(b []byte, ends *[256]bool) (n int) {
	for n < len(b) && !ends[b[n]] {
		n++
	}
	return n
}

var nameEscape = lazy.Regexp(`#[0-9A-Fa-f]{2}`)

func unescapeName(name string) string {
	if !strings.Contains(name, "#") {
		return name
	}
	return nameEscape().ReplaceAllStringFunc(name, func(escape string) string {
		b, _ := hex.DecodeString(escape[1:]) // it has matched
		return string(b)
	})
}

// cutLiteralString reads a string after its opening parenthesis (ISO 32000-1 §7.3.4.2).
func cutLiteralString(b []byte) (operand, []byte) {
	var text []byte
	for depth := 1; len(b) > 0; {
		c := b[0]
		switch b = b[1:]; {
		case c == '\\' && len(b) > 0:
			text, b = appendEscaped(text, b)
			continue
		case c == '(':
			depth++
		case c == ')':
			depth--
		}
		if depth == 0 {
			break
		}
		text = append(text, c)
	}
	return operand{kind: '(', text: string(text)}, b
}

// appendEscaped reads what follows a backslash.
func appendEscaped(text, b []byte) (_, rest []byte) {
	var octal byte
	n := 0
	for ; n < min(3, len(b)) && '0' <= b[n] && b[n] <= '7'; n++ {
		octal = octal<<3 | (b[n] - '0')
	}
	switch letter := strings.IndexByte("nrtbf", b[0]); {
	case n > 0:
		return append(text, octal), b[n:]
	case letter >= 0:
		return append(text, "\n\r\t\b\f"[letter]), b[1:]
	case bytes.HasPrefix(b, []byte("\r\n")):
		return text, b[2:]
	case b[0] == '\r' || b[0] == '\n':
		return text, b[1:]
	}
	return append(text, b[0]), b[1:]
}
