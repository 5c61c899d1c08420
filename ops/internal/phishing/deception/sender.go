package deception

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/lazy"
	"github.com/quorumail/quorumail/internal/lookalike"
	"github.com/quorumail/quorumail/queue/filter/score"
)

func (x *assessor) checkAuthentication() {
	a := &x.Arrival
	trusted := slices.ContainsFunc(x.TrustedNetworks, func(p netip.Prefix) bool { return p.Contains(a.client.Unmap()) })
	switch {
	case x.Verified || a.Route == Stored: // or all migrated mail would have a warning
	case !x.External && (trusted || a.sendmail) && a.Route == Received:
	case !x.External && a.checked():
		x.warn(UnprovenInternal, Danger, x.from.address, "")
	case !x.External:
		x.warn(UnprovenInternal, Caution, x.from.address, "")
	case !a.failed():
	case a.DMARC.Value == "fail" && !a.tolerated:
		x.warn(Failed, Danger, x.from.address, "")
	case x.bulk && a.passed(anyDomain): // mailing lists break the author's signature and add their own
		x.warn(Failed, Note, x.from.address, "")
	default:
		x.warn(Failed, Caution, x.from.address, "")
	}
}

// notifiers are services that write in the name of their users, who are often colleagues.
var notifiers = strings.Fields(`asana.com atlassian.com atlassian.net docusign.net dropbox.com facebookmail.com figma.com github.com
	gitlab.com google.com linkedin.com microsoft.com sharepointonline.com slack.com trello.com zoom.us`)

func (x *assessor) checkIdentity() {
	if !x.External {
		return
	}
	// One reply is all that the owner of such a domain needs, so having written to it is no excuse.
	if ours := x.Organization.ImitatedBy(x.from.domain); ours != "" {
		x.warn(Lookalike, Danger, x.from.domain, ours)
	}
	colleague, named := x.Organization.NamedBy(x.from.name)
	switch {
	case !named || !colleague.HasPersonalName():
	case x.familiar || x.Verified && slices.Contains(notifiers, lookalike.Registered(x.from.domain)),
		x.bulk && strings.Contains(x.from.name, " via "), // a list that rewrites From for DMARC
		x.Verified && x.Organization.IsNamesake(x.from.name, x.from.address):
		x.warn(BorrowedName, Note, x.from.address, colleague.Email)
	default:
		x.warn(BorrowedName, Caution, x.from.address, colleague.Email)
	}
}

// maxReplyTo bounds the addresses that are examined. The compose window checks all recipients again.
const maxReplyTo = 20

// checkReplyTo warns of the first address that deserves a banner, or else notes the first that differs.
func (x *assessor) checkReplyTo() {
	list := x.mailboxes("Reply-To")
	var noted *mailbox
	for _, to := range list[:min(len(list), maxReplyTo)] {
		if to.domain == "" || x.Organization.Owns(to.domain) || sameOwner(x.from, to) {
			continue
		}
		if level := x.replyToLevel(to); level != Note {
			x.warn(OtherReplyTo, level, to.address, x.from.address)
			return
		} else if noted == nil {
			noted = &to
		}
	}
	if noted != nil {
		x.warn(OtherReplyTo, Note, noted.address, x.from.address)
	}
}

func sameOwner(a, b mailbox) bool {
	return strings.EqualFold(a.address, b.address) ||
		lookalike.Registered(a.domain) == lookalike.Registered(b.domain) && !score.IsMailboxProvider(a.domain)
}

// unattended matches senders such as web forms and shops, whose replies naturally go elsewhere.
var unattended = lazy.Regexp(`(?i)^[^@]*(no[-_.]?reply|do[-_.]?not[-_.]?reply|notif|mailer|wordpress)`)

func (x *assessor) replyToLevel(to mailbox) Level {
	isRecipient := func(m mailbox) bool { return strings.EqualFold(m.address, to.address) }
	switch {
	case x.Organization.ImitatedBy(to.domain) != "":
		return Danger
	case x.Knows(to.address):
		return Note
	case x.namesColleague(to):
		return Caution
	case x.bulk && slices.ContainsFunc(slices.Concat(x.mailboxes("To"), x.mailboxes("Cc")), isRecipient): // a list
		return Note
	case !x.External && (x.namesColleague(x.from) || !x.Verified && x.Arrival.Route != Stored && !unattended().MatchString(x.from.address)):
		return Caution
	case !x.External || x.bulk || x.familiar && x.Verified || unattended().MatchString(x.from.address):
		return Note
	}
	return Caution
}

func (x *assessor) namesColleague(m mailbox) bool {
	colleague, named := x.Organization.NamedBy(m.name)
	return named && colleague.HasPersonalName()
}
