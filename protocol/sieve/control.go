package sieve

import (
	"slices"

	"github.com/quorumail/quorumail/internal/i18n"
)

var extensionList = []parameter{{name: "the extensions", takes: aList, literal: true}}

// RFC 5228 §3.2
var requireCommand = &definition{
	positional: extensionList,
	check: func(c *compiler, n *node) error {
		if c.begun {
			return i18n.Errorf(nil, "sieve.misplaced-require", "must come before all other commands")
		}
		for _, name := range n.list("the extensions") {
			if !slices.Contains(extensions, name) {
				return i18n.Errorf(nil, "sieve.unknown-extension", "unknown extension %q", name)
			}
		}
		enable(c.required, n.list("the extensions"))
		return nil
	},
	do: func(*run, *node) {},
}

// RFC 5228 §3.1 and §3.3
var (
	ifCommand    = &definition{tests: 1, block: true, do: func(r *run, n *node) { r.decided = false; r.branch(n) }}
	elsifCommand = &definition{tests: 1, block: true, do: (*run).branch}
	elseCommand  = &definition{block: true, do: (*run).branch}
	stopCommand  = &definition{do: func(r *run, _ *node) { r.stopped = true }}
)

func (r *run) branch(n *node) {
	if !r.decided && all(n.tests, r.holds) {
		r.block(n.block)
		r.decided = true
	}
}

// RFC 5228 §5
var (
	constantTest = &definition{holds: func(_ *run, n *node) bool { return n.name == "true" }}
	notTest      = &definition{tests: 1, holds: func(r *run, n *node) bool { return !r.holds(n.tests[0]) }}
	allofTest    = &definition{tests: manyTests, holds: func(r *run, n *node) bool { return all(n.tests, r.holds) }}
	anyofTest    = &definition{tests: manyTests, holds: func(r *run, n *node) bool { return slices.ContainsFunc(n.tests, r.holds) }}
)

func all[T any](list []T, holds func(T) bool) bool {
	return !slices.ContainsFunc(list, func(item T) bool { return !holds(item) })
}

// RFC 5463 §4
var ihaveTest = &definition{
	needs:      "ihave",
	positional: extensionList,
	check: func(c *compiler, n *node) error {
		if names := n.list("the extensions"); slices.ContainsFunc(names, c.varies) {
			return i18n.Errorf(nil, "sieve.no-variables", "does not accept variables")
		} else if all(names, canHave) {
			enable(c.asked, names)
		} else {
			c.tolerant = true
		}
		return nil
	},
	holds: func(r *run, n *node) bool {
		names := n.list("the extensions")
		if !all(names, canHave) {
			return false
		}
		enable(r.asked, names)
		return true
	},
}

// checkAsked fails where the script has gone around the ihave that a command depends on (RFC 5463 §4).
func (r *run) checkAsked(n *node) {
	for _, extension := range n.ifAsked {
		if r.spend(1, workPerString) && !r.asked[extension] {
			r.fail(i18n.New("sieve.missing-require", "needs require %q at the top of the script", extension))
		}
	}
}

// canHave says no to the extensions that change how strings are read: only require can bring those (RFC 5463 §4).
func canHave(name string) bool {
	return slices.Contains(extensions, name) && name != "variables" && name != "encoded-character"
}

// RFC 5463 §5
var errorCommand = &definition{
	needs:      "ihave",
	positional: []parameter{{name: "the message", takes: aString}},
	do:         func(r *run, n *node) { r.fail(i18n.Literal(n.text("the message"))) },
}
