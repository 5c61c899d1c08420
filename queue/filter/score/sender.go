package score

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/queue/filter"
	"github.com/quorumail/quorumail/queue/filter/origin"
	"github.com/quorumail/quorumail/queue/filter/senders"
	"github.com/quorumail/quorumail/store/state"
)

// These rules have no points. They record in the header why a message may be in Junk.
const (
	scannerSpam = "SCANNER_SPAM"
	notScored   = "NOT_SCORED"
)

// DecisionSite is a Site that knows the users' decisions about senders.
type DecisionSite interface {
	// Decisions returns the decisions of the accounts that the recipient addresses lead to.
	Decisions(recipients []smtp.Address, s senders.Sender) senders.Outcome
}

// IsLocal reports whether an address is in one of the site's domains, or below one.
func (p *People) IsLocal(a smtp.Address) bool { return p.hasDomain(asciiDomain(a.Domain)) }

func (signs Signs) trust() senders.Trust {
	switch {
	case signs.has(notScored):
		return senders.Unchecked
	case slices.ContainsFunc([]string{origin.Forged, "DMARC_FAIL", "SPF_FAIL", "OUR_DOMAIN_FORGED"}, signs.has):
		return senders.Forged
	case signs.has(origin.Authenticated):
		return senders.Verified
	}
	return senders.Unverified
}

// storedSigns returns the rules, without points, that this site wrote into a stored message. The
// site's fields stand above its Received field; everything below may come from the sender.
func storedSigns(h mime.Header) (signs Signs, found bool) {
	received := slices.IndexFunc(h, func(f mime.Field) bool { return strings.EqualFold(f.Name, "Received") })
	value := h[:max(received, 0)].Get(Field)
	for word := range strings.FieldsSeq(value) {
		name, _, _ := strings.Cut(word, "=")
		signs.add(name, 0, name != "score")
	}
	return signs, value != ""
}

// Sender returns the author of a stored message, with the trust that it had on arrival.
func (s *Sample) Sender() senders.Sender {
	if signs, found := storedSigns(s.header); found {
		return senders.Sender{Address: s.from, Trust: signs.trust()}
	}
	return senders.Sender{Address: s.from, Trust: senders.Unchecked}
}

// StoredDecisions returns the recipients' decisions about a message that was filtered earlier. They
// apply only if the Scorer saw it, which excludes users' mail and mail that a policy rule allowed.
func StoredDecisions(v *state.View, h mime.Header, recipients []state.Recipient) senders.Outcome {
	signs, found := storedSigns(h)
	if !found {
		return senders.Outcome{}
	}
	from, _ := onlyAddress(h, "From")
	return senders.Lookup(v, senders.Sender{Address: from, Trust: signs.trust()}, recipients)
}

func (s *Scorer) decisions(m *filter.Message, from smtp.Address, trust senders.Trust) senders.Outcome {
	if site, ok := s.Site.(DecisionSite); ok {
		return site.Decisions(m.Recipients, senders.Sender{Address: from, Trust: trust})
	}
	return senders.Outcome{}
}

// applyDecisions puts the recipients' decisions into a verdict that delivers the message now. For a
// message that waits, the queue calls StoredDecisions when it routes the message.
func applyDecisions(m *filter.Message, v *filter.Verdict, o senders.Outcome) {
	if v.Action > filter.Junk {
		return
	}
	if o.AllAllow { // without the flag, mail clients do not move the message back to Junk
		v.Action, v.Junk = filter.Tag, false
		v.Headers = slices.DeleteFunc(v.Headers, func(field string) bool { return field == FlagField })
	}
	for i, field := range v.Headers {
		if field == FlagField && o.AnyAllows {
			v.Headers[i] = SiteFlagField
		}
	}
	if !m.Late || m.Fetched { // fetched mail is late, but does not pass through the queue
		v.JunkFor = o.Junk
		v.Notes = slices.Concat(o.Notes, v.Notes) // first, because the trace truncates long text
	}
}

// applyBlocks handles mail from a gateway or a private network. Nothing is known about its sender's
// authentication, so only blocks apply.
func (s *Scorer) applyBlocks(m *filter.Message, v *filter.Verdict) error {
	if _, ok := s.Site.(DecisionSite); !ok || m.Open == nil {
		return nil
	}
	r, err := m.Open()
	if err != nil {
		return fmt.Errorf("open the message: %w", err)
	}
	defer r.Close()
	h, err := mime.ReadHeader(io.LimitReader(r, MaxBytes))
	if err != nil {
		return fmt.Errorf("read the message: %w", err)
	}
	from, _ := onlyAddress(h, "From")
	if o := s.decisions(m, from, senders.Unchecked); len(o.Junk) > 0 {
		v.Signs = append(v.Signs, filter.Sign{Name: notScored})
		mark(v, h, false) // StoredDecisions needs the field
		applyDecisions(m, v, o)
	}
	return nil
}
