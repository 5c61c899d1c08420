package scim

import (
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"time"

	filter "github.com/scim2/filter-parser/v2"

	"github.com/quorumail/quorumail/internal/lazy"
)

// maxFilterBytes bounds the work for each resource, and the depth of the parser's recursion.
const maxFilterBytes = 1000

// entraFilter matches `emails[type eq "work"].value eq "x"`, which Entra ID sends although the
// grammar allows a sub-attribute after brackets only in paths.
var entraFilter = lazy.Regexp(`^(\w+\[[^\]]+)\]\.(\w+ \w\w "(?:[^"\\]|\\.)*")$`)

// escape matches a Unicode escape, or an escaped backslash, which does not begin one.
var escape = lazy.Regexp(`\\(u[0-9a-fA-F]{4}|\\)`)

// upperEscapes writes the digits of Unicode escapes in upper case. The parser accepts no others.
func upperEscapes(raw string) string {
	return escape().ReplaceAllStringFunc(raw, func(e string) string { return e[:2] + strings.ToUpper(e[2:]) })
}

// parseFilter implements RFC 7644 §3.4.2.2.
func parseFilter(raw string) (filter.Expression, error) {
	if len(raw) > maxFilterBytes {
		return nil, failure(http.StatusBadRequest, "invalidFilter", "the filter is longer than %d bytes", maxFilterBytes)
	}
	e, err := filter.ParseFilter([]byte(entraFilter().ReplaceAllString(upperEscapes(strings.TrimSpace(raw)), "$1 and $2]")))
	if err != nil {
		return nil, failure(http.StatusBadRequest, "invalidFilter", "cannot parse the filter %q", raw)
	}
	return e, nil
}

// operand returns the value with which an expression compares. The parser leaves escapes in strings.
func operand(e *filter.AttributeExpression) any {
	s, ok := e.CompareValue.(string)
	if ok && strings.Contains(s, `\`) {
		_ = json.Unmarshal([]byte(`"`+s+`"`), &s) // an invalid escape stands for itself
	}
	if ok {
		return s
	}
	return e.CompareValue
}

// matches reports whether a value of the complex attribute a satisfies e. An unsupported attribute
// counts as absent.
func (a *attribute) matches(e filter.Expression, value any) bool {
	switch e := e.(type) {
	case *filter.LogicalExpression:
		if e.Operator == filter.AND {
			return a.matches(e.Left, value) && a.matches(e.Right, value)
		}
		return a.matches(e.Left, value) || a.matches(e.Right, value)
	case *filter.NotExpression:
		return !a.matches(e.Expression, value)
	case *filter.ValuePath:
		last, values := valuesAt(a.resolve(e.AttributePath), value)
		return slices.ContainsFunc(values, func(v any) bool { return last.matches(e.ValueFilter, v) })
	case *filter.AttributeExpression:
		return satisfies(a.resolve(e.AttributePath), value, e.Operator, operand(e))
	}
	return false
}

// valuesAt returns the last attribute of a path, and all its values.
func valuesAt(steps []*attribute, value any) (last *attribute, values []any) {
	if len(steps) == 0 {
		return nil, nil
	}
	values = []any{value}
	for _, last = range steps {
		var next []any
		for _, v := range values {
			o, _ := v.(object)
			next = append(next, elements(o[last.name])...)
		}
		values = next
	}
	return last, values
}

func satisfies(steps []*attribute, value any, op filter.CompareOperator, want any) bool {
	if n := len(steps); n > 0 && op != filter.PR {
		if sub := find("value", steps[n-1].sub); sub != nil { // `emails co "x"` is about their values
			steps = append(steps, sub)
		}
	}
	last, values := valuesAt(steps, value)
	switch {
	case op == filter.NE:
		return !satisfies(steps, value, filter.EQ, want)
	case op == filter.PR:
		return slices.ContainsFunc(values, func(v any) bool { return v != "" })
	case want == nil:
		return op == filter.EQ && len(values) == 0
	}
	if last != nil && last.boolean {
		want, _ = last.normalizeOne(want) // nil if it is no boolean
		return op == filter.EQ && slices.Contains(values, want)
	}
	wanted, isText := want.(string)
	return isText && slices.ContainsFunc(values, func(v any) bool {
		have, ok := v.(string)
		return ok && compare(last.comparable(have), op, last.comparable(wanted))
	})
}

// comparable returns a string in the form in which the attribute's values are compared.
func (a *attribute) comparable(s string) string {
	if a.name == "created" || a.name == "lastModified" {
		if t, err := time.Parse(time.RFC3339, s); err == nil {
			return t.UTC().Format("2006-01-02T15:04:05.000000000")
		}
	}
	if a.caseExact {
		return s
	}
	return strings.ToLower(s)
}

func compare(have string, op filter.CompareOperator, want string) bool {
	switch op {
	case filter.CO:
		return strings.Contains(have, want)
	case filter.SW:
		return strings.HasPrefix(have, want)
	case filter.EW:
		return strings.HasSuffix(have, want)
	case filter.GT:
		return have > want
	case filter.GE:
		return have >= want
	case filter.LT:
		return have < want
	case filter.LE:
		return have <= want
	}
	return have == want
}
