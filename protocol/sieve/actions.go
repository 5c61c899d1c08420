package sieve

import (
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
)

var (
	copyTag  = parameter{name: ":copy", needs: "copy"}                      // RFC 3894
	flagsTag = parameter{name: ":flags", needs: "imap4flags", takes: aList} // RFC 5232 §5
)

// RFC 5228 §4.3
var keepCommand = &definition{
	tags: []parameter{flagsTag},
	do: func(r *run, n *node) {
		r.keep = &kept{r.admit(Action{Kind: Keep, Target: r.target(n, "", r.flags)}), r.header}
	},
}

// RFC 5228 §4.4
var discardCommand = &definition{
	do: func(r *run, _ *node) {
		r.keepCancelled = true
		if r.count(Discard) == 0 {
			r.add(Action{Kind: Discard})
		}
	},
}

// RFC 5228 §4.1
var fileintoCommand = &definition{
	needs:      "fileinto",
	tags:       slices.Concat(targetTags, []parameter{copyTag}),
	positional: []parameter{{name: "the mailbox", takes: aString, valid: validMailbox}},
	do: func(r *run, n *node) {
		r.keepCancelled = r.keepCancelled || !n.has(":copy")
		target := r.target(n, n.text("the mailbox"), r.flags)
		for i := range r.actions {
			if a := &r.actions[i]; a.Kind == FileInto && a.Mailbox == target.Mailbox && a.SpecialUse == target.SpecialUse {
				a.Flags, a.Create = target.Flags, a.Create || target.Create // RFC 5228 §2.10.3: one copy; RFC 5232 §3: the last flags win
				return
			}
		}
		r.add(Action{Kind: FileInto, Target: target, Edits: r.header.edits()})
	},
}

// RFC 5228 §4.2
var redirectCommand = &definition{
	tags:       []parameter{copyTag},
	positional: []parameter{{name: "the destination", takes: aString, valid: readableBy(parseAddress)}},
	check:      noteDestination,
	do: func(r *run, n *node) {
		r.keepCancelled = r.keepCancelled || !n.has(":copy")
		address, _ := parseAddress(n.text("the destination"))
		if !slices.ContainsFunc(r.actions, func(a Action) bool { return strings.EqualFold(a.Address, address) }) {
			r.add(Action{Kind: Redirect, Address: address, Edits: r.header.edits()})
		}
		if r.count(Redirect) > r.in.MaxRedirects {
			r.fail(i18n.New("sieve.too-many-redirects", "more than %d addresses for one message", max(0, r.in.MaxRedirects)))
		}
	},
}

func noteDestination(c *compiler, n *node) error {
	c.script.destinations = append(c.script.destinations, n.text("the destination"))
	return nil
}

// refusal defines reject or ereject (RFC 5429).
func refusal(kind Kind) *definition {
	return &definition{
		needs:      string(kind),
		positional: []parameter{{name: "the reason", takes: aString}},
		do: func(r *run, n *node) {
			r.keepCancelled = true
			r.add(Action{Kind: kind, Reason: plainText(clip(n.text("the reason"), maxValueBytes))})
		},
	}
}

func (r *run) add(a Action) {
	if r.actions = append(r.actions, r.admit(a)); len(r.actions) > maxActions {
		r.fail(i18n.New("sieve.too-many-actions", "more than %d actions for one message", maxActions))
	}
}

// admit says where an action comes from, and fails if it contradicts another.
func (r *run) admit(a Action) Action {
	a.Script, a.Line, a.Rule = r.script.name, r.at.line, r.at.rule
	against := func(other *Action) {
		if a.Kind.excludes(other.Kind) || other.Kind.excludes(a.Kind) {
			r.fail(i18n.New("sieve.incompatible-actions", "cannot be combined with %s (%q, line %d)", other.Kind, other.Script, other.Line))
		}
	}
	for i := range r.actions {
		if i >= r.earlier || r.actions[i].Kind != Redirect { // a site that sends all mail to an archive still lets its users refuse some
			against(&r.actions[i])
		}
	}
	if r.keep != nil {
		against(&r.keep.Action)
	}
	return a
}

// excludes: a message that is refused is not also taken, answered or refused again (RFC 5429 §2.4).
func (k Kind) excludes(other Kind) bool {
	return (k == Reject || k == Ereject) && other != Discard && other != Notify
}

func (r *run) count(kind Kind) (n int) {
	for i := range r.actions {
		if r.actions[i].Kind == kind {
			n++
		}
	}
	return n
}
