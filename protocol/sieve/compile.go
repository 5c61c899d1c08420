package sieve

import (
	"slices"
	"strings"

	"github.com/migadu/go-sieve/parser"

	"github.com/quorumail/quorumail/internal/i18n"
)

// Script is a checked script.
type Script struct {
	name         string
	id           string // tells it from a script of the same name that belongs to somebody else
	commands     []*node
	destinations []string
	includes     []Include
	work         int64 // that it took to compile
}

// Name is the name under which it was compiled.
func (s *Script) Name() string { return s.name }

// Destinations are the addresses of all its redirect commands and the methods of all its notify commands, as they are written: variables are not expanded.
func (s *Script) Destinations() []string { return slices.Clone(s.destinations) }

// Compile checks a script, which is UTF-8 with any kind of line end. Its error is an *Error.
func Compile(name, source string) (*Script, error) {
	parsed, ruleNames, fault := parse(source)
	if fault == nil {
		script := &Script{name: name, id: digest(name, source), work: int64(len(source)) * workPerScriptByte}
		c := compiler{script: script, ruleNames: ruleNames, asked: map[string]bool{},
			required: map[string]bool{"": true, "comparator-i;octet": true, "comparator-i;ascii-casemap": true}}
		if script.commands, fault = c.block(parsed, true); fault == nil {
			return script, nil
		}
	}
	fault.Script = name
	return nil, fault
}

// node is a command or a test of a script.
type node struct {
	def       *definition
	name      string // in lower case
	line      int
	rule      string
	arguments []argument
	tests     []*node
	block     []*node
	ifAsked   []string // the extensions that it may use only after an ihave
	fault     *Error   // it cannot be understood, which matters only if it is reached
}

type compiler struct {
	script    *Script
	required  map[string]bool
	asked     map[string]bool // the extensions that an ihave names
	at        *node           // that is being checked
	begun     bool            // there was a command other than require
	tolerant  bool            // ihave has asked for an extension that we lack
	loops     []string        // the names of the loops around, the innermost last
	ruleNames map[int]string
	rule      string // the name of the rule that is being read
	line      int    // of the last command
}

func (c *compiler) block(parsed []parser.Cmd, outermost bool) ([]*node, *Error) {
	nodes := make([]*node, 0, len(parsed))
	previous := ""
	for _, cmd := range parsed {
		name := strings.ToLower(cmd.Id)
		if (name == "elsif" || name == "else") && previous != "if" && previous != "elsif" {
			return nil, errorAt(cmd.Line, i18n.New("sieve.misplaced-else", "%s must follow if or elsif", name))
		}
		if outermost && name == "if" {
			c.rule = ""
		}
		for ; c.line < cmd.Line; c.line++ {
			if rule, ok := c.ruleNames[c.line]; ok {
				c.rule = rule
			}
		}
		c.begun = c.begun || name != "require"
		n, fault := c.node(cmd, "command", commands)
		if fault != nil {
			return nil, fault
		}
		nodes, previous = append(nodes, n), name
	}
	return nodes, nil
}

// node reads a command or a test with all that is within it.
func (c *compiler) node(cmd parser.Cmd, kind string, known map[string]*definition) (n *node, fault *Error) {
	n = &node{name: strings.ToLower(cmd.Id), line: cmd.Line, rule: c.rule}
	if n.def = known[n.name]; n.def == nil {
		n.fault = errorAt(n.line, i18n.New("sieve.unknown", "unknown %s %q", term(kind), cmd.Id))
	} else if err := c.check(n, cmd); err != nil {
		n.fault = n.errorIn(i18n.FromError(err))
	}
	switch {
	case c.script.work > maxWork:
		return nil, errorAt(n.line, i18n.New("sieve.regexes-too-complex", "the regular expressions in this script are too complex"))
	case n.fault != nil && c.tolerant: // RFC 5463 §4: it may be meant for another server
		return n, nil
	case n.fault != nil:
		return nil, n.fault
	}
	for _, t := range cmd.Tests {
		test, fault := c.node(parser.Cmd{Position: t.Position, Id: t.Id, Args: t.Args, Tests: t.Tests}, "test", tests)
		if fault != nil {
			return nil, fault
		}
		n.tests = append(n.tests, test)
	}
	if n.def == foreverypartCommand {
		c.loops = append(c.loops, n.text(":name"))
		defer func() { c.loops = c.loops[:len(c.loops)-1] }()
	}
	n.block, fault = c.block(cmd.Block, false)
	return n, fault
}

// check holds a command or a test against its definition.
func (c *compiler) check(n *node, cmd parser.Cmd) error {
	c.at = n
	if err := c.need(n.def.needs); err != nil {
		return err
	}
	if err := checkShape(n.def, cmd); err != nil {
		return err
	}
	if err := c.bind(n, cmd.Args); err != nil {
		return err
	}
	if err := c.checkMatch(n); err != nil || n.def.check == nil {
		return err
	}
	return n.def.check(c, n)
}

func checkShape(def *definition, cmd parser.Cmd) error {
	switch {
	case def.tests == 0 && len(cmd.Tests) > 0 && def.do != nil && !def.block:
		return i18n.Errorf(nil, "sieve.missing-semicolon", `unexpected %q: add a ";" before it, or put it in quotes`, cmd.Tests[0].Id)
	case def.tests == 0 && len(cmd.Tests) > 0:
		return i18n.Errorf(nil, "sieve.unexpected", "unexpected %q", cmd.Tests[0].Id)
	case def.tests != 0 && len(cmd.Tests) == 0:
		return i18n.Errorf(nil, "sieve.missing-test", "a test is missing")
	case def.tests == 1 && len(cmd.Tests) > 1:
		return i18n.Errorf(nil, "sieve.too-many-tests", "takes one test, not %d: join them with allof or anyof", len(cmd.Tests))
	case def.block && cmd.Block == nil:
		return i18n.Errorf(nil, "sieve.missing-block", "a block in { } is missing")
	case !def.block && cmd.Block != nil:
		return i18n.Errorf(nil, "sieve.unexpected-block", "does not take a block")
	}
	return nil
}

// need refuses what the script has not required (RFC 5228 §2.10.5).
func (c *compiler) need(extension string) error {
	switch {
	case c.required[extension]:
	case c.asked[extension]:
		c.at.ifAsked = append(c.at.ifAsked, extension)
	default:
		return i18n.Errorf(nil, "sieve.missing-require", "needs require %q at the top of the script", extension)
	}
	return nil
}

func enable(enabled map[string]bool, names []string) {
	for _, name := range names {
		enabled[name], enabled[implied[name]] = true, true
	}
}
