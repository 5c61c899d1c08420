package sieve

import (
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/imap"
)

// RFC 5232 §3: setflag, addflag, removeflag
var flagCommand = &definition{
	needs: "imap4flags",
	positional: []parameter{
		{name: "the variable", takes: aString, needs: "variables", literal: true, optional: true}, {name: "the flags", takes: aList},
	},
	check: (*compiler).checkVariable,
	do: func(r *run, n *node) {
		flags := r.flagSet(n.list("the flags")...)
		switch given := flags; n.name {
		case "addflag":
			flags = r.flagSet(append(r.flagsIn(n), given...)...)
		case "removeflag":
			flags = slices.DeleteFunc(r.flagsIn(n), func(flag string) bool { return containsFold(given, flag) })
		}
		if n.has("the variable") {
			r.assign(n.text("the variable"), strings.Join(flags, " "))
		} else {
			r.flags = flags
		}
	},
}

// RFC 5232 §4
var hasflagTest = &definition{
	needs:      "imap4flags",
	tags:       matchTags,
	positional: []parameter{{name: "the variable", takes: aList, needs: "variables", literal: true, optional: true}, keyList},
	check:      (*compiler).checkVariable,
	holds: func(r *run, n *node) bool {
		if n.has(":count") || n.has(":regex") {
			return r.match(n, r.flagsIn(n)...)
		}
		return r.matchValues(n, r.values(n, r.flagsIn(n)), strings.Fields(strings.Join(n.list("the keys"), " ")))
	},
}

// flagsIn returns a copy of the flags in the variables that a command names, or else in the internal one.
func (r *run) flagsIn(n *node) (flags []string) {
	if !n.has("the variable") {
		return r.flagSet(r.flags...)
	}
	for _, name := range n.list("the variable") {
		flags = append(flags, r.flagSet(r.variable(name))...)
	}
	return flags
}

// flagSet splits lists of flags. What is doubled, or cannot be set by IMAP, is passed over (RFC 5232 §2).
func (r *run) flagSet(lists ...string) (flags []string) {
	for _, list := range lists {
		if !r.spendOn(list) {
			return nil
		}
		for word := range strings.FieldsSeq(list) {
			flag := imap.CanonicalFlag(imap.Flag(word))
			valid := slices.Contains(settableFlags, flag) || imap.ValidKeyword(word) && len(word) <= maxFlagBytes
			if valid && r.spend(1, workPerStep+len(flags)*len(word)) && !containsFold(flags, word) {
				flags = append(flags, strings.Clone(string(flag)))
			}
			if len(flags) > maxFlags {
				r.fail(i18n.New("sieve.too-many-flags", "more than %d flags", maxFlags))
				return nil
			}
		}
	}
	return flags
}

var settableFlags = []imap.Flag{imap.FlagSeen, imap.FlagAnswered, imap.FlagFlagged, imap.FlagDeleted, imap.FlagDraft}
