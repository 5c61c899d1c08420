package sieve

import (
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/lazy"
)

// RFC 5229 §3
var (
	identifier = lazy.Regexp(`^[A-Za-z_]\w{0,127}$`)
	reference  = lazy.Regexp(`\$\{(?:\d+|[A-Za-z_]\w*(?:\.\w+)*)\}`)
)

func validIdentifier(name string) error {
	if !identifier().MatchString(name) {
		return i18n.Errorf(nil, "sieve.invalid-variable", "%.100q is not a valid variable name", name)
	}
	return nil
}

func (c *compiler) varies(s string) bool {
	return c.required["variables"] && reference().MatchString(s)
}

func (c *compiler) checkReferences(s string) error {
	for _, ref := range reference().FindAllString(s, -1) {
		if _, err := c.checkNamespace(ref[2 : len(ref)-1]); err != nil {
			return err
		}
	}
	return nil
}

func (c *compiler) checkVariable(n *node) error {
	for _, name := range n.list("the variable") {
		name, err := c.checkNamespace(name)
		if err == nil {
			err = validIdentifier(name)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// expanded returns a node whose arguments have the values of their variables. Those values are not looked at again (RFC 5229 §3).
func (r *run) expanded(n *node) *node {
	if !slices.ContainsFunc(n.arguments, func(a argument) bool { return a.written != nil }) {
		return n
	}
	room := maxExpandedBytes
	replace := func(ref string) string {
		text := r.variable(ref[2 : len(ref)-1])
		if room -= len(text); room < 0 {
			r.fail(i18n.New("sieve.expansion-too-large", "the expanded variables exceed %d KiB", maxExpandedBytes>>10))
			return ""
		}
		return text
	}
	out := *n
	out.arguments = slices.Clone(n.arguments)
	for i := range out.arguments {
		a := &out.arguments[i]
		if a.written != nil {
			a.texts = make([]string, len(a.written))
		}
		for j, s := range a.written {
			if !r.spend(len(s), 5*workPerByte) {
				return n
			}
			if a.texts[j] = reference().ReplaceAllStringFunc(s, replace); a.valid != nil {
				if err := a.valid(a.texts[j]); err != nil {
					r.fail(i18n.FromError(err))
				}
			}
		}
	}
	return &out
}

// scope says where a variable is kept, and under which name.
func (r *run) scope(name string) (map[string]string, string) {
	name, global := strings.CutPrefix(strings.ToLower(name), "global.")
	if global || r.imported[name] {
		return r.globals, name
	}
	return r.variables, name
}

func (r *run) variable(name string) string {
	if i, err := strconv.Atoi(name); err == nil && i < len(r.matched) {
		return clip(r.matched[i], maxValueBytes)
	}
	scope, name := r.scope(name)
	return scope[name]
}

func (r *run) assign(name, text string) {
	scope, name := r.scope(name)
	if _, known := scope[name]; !known {
		if r.variableCount++; r.variableCount > maxVariables {
			r.fail(i18n.New("sieve.too-many-variables", "more than %d variables", maxVariables))
		}
	}
	scope[name] = strings.Clone(clip(text, maxValueBytes)) // RFC 5229 §6: too long a value is no error
}

var variableName = parameter{name: "the variable", takes: aString, needs: "variables", literal: true}

// RFC 5229 §4
var setCommand = &definition{
	needs:      "variables",
	tags:       modifierTags,
	positional: []parameter{variableName, {name: "the value", takes: aString}},
	check:      (*compiler).checkVariable,
	do:         func(r *run, n *node) { r.assign(n.text("the variable"), modified(n, n.text("the value"))) },
}

// modifierTags are in the order in which they are applied (RFC 5229 §4.1, RFC 5435 §6).
var modifierTags = []parameter{
	{name: ":lower", group: "case"}, {name: ":upper", group: "case"},
	{name: ":lowerfirst", group: "first"}, {name: ":upperfirst", group: "first"},
	{name: ":quotewildcard", group: "quote"}, {name: ":quoteregex", group: "quote", needs: "regex"},
	{name: ":encodeurl", needs: "enotify"}, {name: ":length"},
}

// modifiers change the case of all letters. RFC 5229 §4.1.3 has that for ASCII alone, which would make "ĐứC" of "Đức".
var modifiers = map[string]func(string) string{
	":lower":         strings.ToLower,
	":upper":         strings.ToUpper,
	":lowerfirst":    onFirstLetter(strings.ToLower),
	":upperfirst":    onFirstLetter(strings.ToUpper),
	":quotewildcard": strings.NewReplacer(`*`, `\*`, `?`, `\?`, `\`, `\\`).Replace,
	":quoteregex":    regexp.QuoteMeta,
	":encodeurl":     func(s string) string { return strings.ReplaceAll(url.QueryEscape(s), "+", "%20") },
	":length":        func(s string) string { return strconv.Itoa(utf8.RuneCountInString(s)) },
}

func onFirstLetter(change func(string) string) func(string) string {
	return func(s string) string {
		_, size := utf8.DecodeRuneInString(s)
		return change(s[:size]) + s[size:]
	}
}

func modified(n *node, text string) string {
	for _, tag := range modifierTags {
		if n.has(tag.name) {
			text = modifiers[tag.name](text)
		}
	}
	return text
}

// RFC 5229 §5
var stringTest = &definition{
	needs:      "variables",
	tags:       matchTags,
	positional: []parameter{{name: "the source", takes: aList}, keyList},
	holds:      func(r *run, n *node) bool { return r.matchCountingFull(n, n.list("the source")...) },
}
