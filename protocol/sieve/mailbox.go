package sieve

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/imap"
)

var targetTags = []parameter{flagsTag, mailboxidTag, {name: ":create", needs: "mailbox"}, {name: ":specialuse", needs: "special-use", takes: aString, valid: validUse}}

func (r *run) target(n *node, mailbox string, flags []string) Target {
	if n.has(":flags") {
		flags = r.flagSet(n.list(":flags")...)
	}
	if name := r.mailboxWithID(n.text(":mailboxid")); name != "" {
		return Target{Mailbox: name, Flags: slices.Clone(flags)}
	}
	return Target{Mailbox: mailboxName(mailbox), SpecialUse: useName(n.text(":specialuse")), Create: n.has(":create"), Flags: slices.Clone(flags)}
}

// RFC 8580 §3
func fccTags() []parameter {
	tags := slices.Clone(targetTags)
	for i := range tags {
		tags[i].with = ":fcc"
	}
	return append(tags, parameter{name: ":fcc", needs: "fcc", takes: aString, valid: validMailbox})
}

func (r *run) fcc(n *node) *Target {
	if !n.has(":fcc") {
		return nil
	}
	return new(r.target(n, n.text(":fcc"), nil))
}

func validMailbox(name string) error {
	if name == "" || len(name) > maxMailboxBytes || !utf8.ValidString(name) || strings.ContainsFunc(name, unicode.IsControl) {
		return i18n.Errorf(nil, "sieve.invalid-mailbox", "%.100q is not a valid mailbox name", name)
	}
	return nil
}

func mailboxName(name string) string {
	if first, _, _ := strings.Cut(name, "/"); strings.EqualFold(first, "INBOX") {
		name = "INBOX" + name[len(first):]
	}
	return norm.NFC.String(name)
}

func validUse(use string) error {
	if word, ok := strings.CutPrefix(use, `\`); !ok || !imap.ValidKeyword(word) || len(use) > maxFlagBytes {
		return i18n.Errorf(nil, "sieve.invalid-special-use", `%.100q is not a special-use attribute such as "\\Junk"`, use)
	}
	return nil
}

// useName spells a special use as RFC 6154 does.
func useName(use string) string {
	head := min(len(use), len(`\J`))
	return strings.ToUpper(use[:head]) + strings.ToLower(use[head:])
}

// RFC 5490 §3.1
var mailboxexistsTest = &definition{
	needs:      "mailbox",
	positional: []parameter{{name: "the mailboxes", takes: aList}},
	holds: func(r *run, n *node) bool {
		return all(n.list("the mailboxes"), func(name string) bool {
			return validMailbox(name) == nil && r.ask(r.in.Host.MailboxExists, mailboxName(name))
		})
	},
}

// RFC 8579 §3
var specialuseTest = &definition{
	needs:      "special-use",
	positional: []parameter{{name: "the mailbox", takes: aString, optional: true}, {name: "the uses", takes: aList, valid: validUse}},
	holds: func(r *run, n *node) bool {
		mailbox := mailboxName(n.text("the mailbox"))
		if r.in.Host.HasSpecialUse == nil || n.has("the mailbox") && validMailbox(mailbox) != nil {
			return false
		}
		hasUse := func(use string) (bool, error) { return r.in.Host.HasSpecialUse(mailbox, use) }
		return all(n.list("the uses"), func(use string) bool { return r.ask(hasUse, useName(use)) })
	},
}

// ask puts a question to the Host.
func (r *run) ask(question func(string) (bool, error), about string) bool {
	if question == nil || !r.spend(1, workPerQuestion) {
		return false
	}
	yes, err := question(about)
	r.abort(err)
	return yes
}
