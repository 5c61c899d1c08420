package sieve

import (
	"slices"
	"strings"

	"github.com/migadu/go-sieve/parser"

	"github.com/quorumail/quorumail/internal/i18n"
)

// parameter is something that a command or a test takes (RFC 5228 §2.6).
type parameter struct {
	name     string // of a tag with its colon
	takes    valueType
	group    string // tags of one group exclude each other
	needs    string // the extension, if any
	with     string // the tag without which it has no meaning
	optional bool   // of a positional one; a definition has at most one such
	literal  bool   // variables are not expanded in it
	// valid checks each string: when the script is compiled, or, if it has variables, when it runs.
	valid func(string) error
}

type valueType string

const (
	aNumber valueType = "a number"
	aString valueType = "a string"
	aList   valueType = "a string or a list of strings"
)

// argument is what a script gives for a parameter.
type argument struct {
	*parameter
	number  int
	texts   []string
	written []string // nil if there are no variables in it; else texts, before they are expanded
}

// argument finds one by the name or the group of its parameter. One that is not given has an empty name.
func (n *node) argument(name string) argument {
	for _, a := range n.arguments {
		if a.name == name || a.group == name {
			return a
		}
	}
	return argument{parameter: &notGiven}
}

var notGiven parameter

func (n *node) has(name string) bool       { return n.argument(name).name != "" }
func (n *node) chosen(group string) string { return n.argument(group).name }
func (n *node) number(name string) int     { return n.argument(name).number }
func (n *node) list(name string) []string  { return n.argument(name).texts }
func (n *node) text(name string) string    { return strings.Join(n.list(name), "") }

// bind gives each argument its parameter.
func (c *compiler) bind(n *node, args []parser.Arg) error {
	args, err := c.bindTags(n, args)
	if err != nil {
		return err
	}
	short := len(args) < len(n.def.positional)
	for i := range n.def.positional {
		if p := &n.def.positional[i]; !p.optional || !short {
			if args, err = c.bindValue(n, p, args); err != nil {
				return err
			}
		}
	}
	if len(args) > 0 {
		if tag, ok := args[0].(parser.TagArg); ok {
			return i18n.Errorf(nil, "sieve.misplaced-tag", ":%s must come before the other arguments", tag.Value)
		}
		return i18n.Errorf(nil, "sieve.too-many-arguments", "too many arguments")
	}
	for _, a := range n.arguments {
		if a.with != "" && !n.has(a.with) {
			return i18n.Errorf(nil, "sieve.tag-needs", "%s needs %s", a.name, a.with)
		}
	}
	return nil
}

func (c *compiler) bindTags(n *node, args []parser.Arg) (rest []parser.Arg, err error) {
	for len(args) > 0 && err == nil {
		tag, ok := args[0].(parser.TagArg)
		if !ok {
			break
		}
		i := slices.IndexFunc(n.def.tags, func(p parameter) bool { return strings.EqualFold(p.name[1:], tag.Value) })
		if i < 0 {
			return nil, i18n.Errorf(nil, "sieve.unknown-tag", "unknown tag :%s", tag.Value)
		}
		switch p := &n.def.tags[i]; {
		case n.has(p.name):
			err = i18n.Errorf(nil, "sieve.duplicate-tag", "%s is given twice", p.name)
		case p.group != "" && n.has(p.group):
			err = i18n.Errorf(nil, "sieve.exclusive-tags", "%s and %s cannot be used together", n.chosen(p.group), p.name)
		default:
			args, err = c.bindValue(n, p, args[1:])
		}
	}
	return args, err
}

func (c *compiler) bindValue(n *node, p *parameter, args []parser.Arg) (rest []parser.Arg, err error) {
	if err := c.need(p.needs); err != nil {
		return nil, i18n.Join(" ", term(p.name), i18n.FromError(err)).Err(nil)
	}
	a := argument{parameter: p}
	if p.takes != "" {
		if len(args) == 0 {
			return nil, i18n.Errorf(nil, "sieve.missing-argument", "%s is missing for %s", term(p.takes), term(p.name))
		}
		fits := false
		switch arg := args[0].(type) {
		case parser.NumberArg:
			a.number, fits = arg.Value, p.takes == aNumber
		case parser.StringArg:
			a.texts, fits = []string{arg.Value}, p.takes != aNumber
		case parser.StringListArg:
			a.texts, fits = arg.Value, p.takes == aList && len(arg.Value) > 0
		}
		if !fits {
			return nil, i18n.Errorf(nil, "sieve.wrong-type", "%s must be %s", term(p.name), term(p.takes))
		}
		args, err = args[1:], c.readStrings(&a)
	}
	n.arguments = append(n.arguments, a)
	return args, err
}

// readStrings decodes encoded characters and then looks for variables, in that order (RFC 5229 §3.1).
func (c *compiler) readStrings(a *argument) (err error) {
	for i := range a.texts {
		if c.required["encoded-character"] {
			if a.texts[i], err = decodeCharacters(a.texts[i]); err != nil {
				return err
			}
		}
		if !a.literal && c.varies(a.texts[i]) {
			a.written, err = a.texts, c.checkReferences(a.texts[i])
		} else if a.valid != nil {
			err = a.valid(a.texts[i])
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// oneOf allows the given words, in any letter case.
func oneOf(words ...string) func(string) error {
	return func(s string) error {
		if !slices.Contains(words, strings.ToLower(s)) {
			return i18n.Errorf(nil, "sieve.not-one-of", "%.100q is not one of %s", s, strings.Join(words, ", "))
		}
		return nil
	}
}

// readableBy allows what a function can read.
func readableBy[T any](read func(string) (T, error)) func(string) error {
	return func(s string) error {
		_, err := read(s)
		return err
	}
}
