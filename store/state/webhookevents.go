package state

import (
	"crypto/sha256"
	"fmt"
	"slices"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// A command collects its mail events, and writes them to the backlogs if it succeeds. The first
// webhook needs format 9, so no older version ever applies a command that has events.

// The types of webhook events. The texts are stored data.
const (
	MailDelivered = "delivered"
	MailDeferred  = "deferred"
	MailBounced   = "bounced"
	MailReceived  = "received"
)

var outcomeEvents = map[store.AttemptResult]string{
	store.AttemptDelivered: MailDelivered,
	store.AttemptDiscarded: MailDelivered, // the route accepted it, and the reply says so
	store.AttemptDeferred:  MailDeferred,
	store.AttemptFailed:    MailBounced,
}

// mailEvent is an event that its command has not written yet.
type mailEvent struct {
	*storepb.WebhookEvent
	via []uint64 // the accounts that forwarded the message
}

// owner returns the account and the address that the webhooks' filters compare. Like its DSNs, the
// events of a forwarded copy go to the forwarder: the sender must not learn the forwarding address.
func (e mailEvent) owner() (account uint64, address string) {
	switch {
	case e.Type == MailReceived:
		return e.RecipientAccount, e.OriginalRecipient
	case len(e.via) > 0:
		return e.via[len(e.via)-1], ""
	}
	return e.SenderAccount, e.Sender
}

// report adds an event about a message to those of the command.
func (q *queueChange) report(m *storepb.QueueMessage, e *storepb.WebhookEvent) {
	if domainOf(e.Recipient) == domainOf(DrillAddress) {
		return
	}
	if e.OriginalRecipient == e.Recipient {
		e.OriginalRecipient = ""
	}
	e.QueueId, e.MessageId, e.RawBytes = m.QueueId, m.MessageId, m.RawBytes
	e.Sender, e.SenderAccount, e.UnixMs = m.EnvelopeFrom, m.Account, q.b.cmd.TimeUnixMs
	q.b.mailEvents = append(q.b.mailEvents, mailEvent{e, m.Via})
}

func outcomeEvent(e *storepb.QueueEntry, o *storepb.QueueOutcome) *storepb.WebhookEvent {
	return &storepb.WebhookEvent{Type: outcomeEvents[store.AttemptResult(o.Result)],
		Recipient: e.Address, RecipientAccount: e.Account, OriginalRecipient: e.Original,
		Code: o.Code, Status: o.Status, Reply: o.Reason, Peer: o.Peer}
}

// reportOutcome reports how an attempt of the queue ended.
func (q *queueChange) reportOutcome(e *storepb.QueueEntry, o *storepb.QueueOutcome) error {
	if q.cr.Webhooks == 0 {
		return nil
	}
	m, err := q.message(e.Message)
	if err == nil {
		q.report(m, outcomeEvent(e, o))
	}
	return err
}

// reportFailed reports an entry that has failed without an attempt. The entry has the reason.
func (q *queueChange) reportFailed(m *storepb.QueueMessage, e *storepb.QueueEntry) {
	if q.cr.Webhooks > 0 {
		failure := &storepb.QueueOutcome{Result: uint32(store.AttemptFailed), Code: e.Code, Status: e.Status, Reason: e.Reason}
		q.report(m, outcomeEvent(e, failure))
	}
}

// reportPlaced reports that an account has accepted a message: as delivered if the sender is local,
// and as received. original is the address that the sender used.
func (q *queueChange) reportPlaced(m *storepb.QueueMessage, original string, p *storepb.PlacedMessage) error {
	if q.cr.Webhooks == 0 || p.Code != 0 {
		return nil
	}
	domain, err := q.b.hostedDomain(m.EnvelopeFrom)
	if err != nil {
		return err
	}
	if m.Account != 0 || domain.Name != "" {
		e, err := q.b.localEvent(MailDelivered, original, p)
		if err != nil {
			return err
		}
		q.report(m, e)
	}
	return q.reportReceived(m, original, p)
}

// reportReceived reports a message that was stored in a mailbox. Sieve may have stored it in none.
func (q *queueChange) reportReceived(m *storepb.QueueMessage, original string, p *storepb.PlacedMessage) error {
	if q.cr.Webhooks == 0 || p.Uid == 0 {
		return nil
	}
	e, err := q.b.localEvent(MailReceived, original, p)
	if err != nil {
		return err
	}
	mb, err := q.b.mailbox(p.Account, p.Mailbox)
	e.Mailbox, e.Uid, e.UidValidity = mb.GetName(), p.Uid, p.UidValidity
	q.report(m, e)
	return err
}

func (b *batch) localEvent(eventType, original string, p *storepb.PlacedMessage) (*storepb.WebhookEvent, error) {
	address, err := b.addressOf(p.Account)
	return &storepb.WebhookEvent{Type: eventType, Recipient: address, RecipientAccount: p.Account,
		OriginalRecipient: original, Code: 250, Status: "2.0.0", Reply: "delivered locally"}, err
}

// hostedDomain returns the domain of an address. It has no name if it is not hosted here.
func (b *batch) hostedDomain(address string) (*storepb.Domain, error) {
	d := &storepb.Domain{}
	_, err := load(b, key(tabDomain, lower15(domainOf(address))), d)
	return d, err
}

// encodedEvent is an event with what the webhooks' filters compare.
type encodedEvent struct {
	raw       []byte
	eventType string
	account   uint64
	domains   []string
}

func (e encodedEvent) matches(h *storepb.Webhook) bool {
	if !slices.Contains(h.Types, e.eventType) {
		return false
	}
	return len(h.Accounts)+len(h.Domains) == 0 || slices.Contains(h.Accounts, e.account) ||
		slices.ContainsFunc(e.domains, func(d string) bool { return slices.Contains(h.Domains, d) })
}

// encodeEvent completes the command's nth event.
func (b *batch) encodeEvent(e mailEvent, n int) (encodedEvent, error) {
	account, address := e.owner()
	domain, err := b.hostedDomain(address)
	if err != nil {
		return encodedEvent{}, err
	}
	if e.Account, err = b.addressOf(account); err != nil {
		return encodedEvent{}, err
	}
	// The incarnation is random for each process, so a restored cluster never repeats an id.
	sum := sha256.Sum256(fmt.Appendf(nil, "%x %d %d", b.cmd.Incarnation, b.cmd.Seq, n))
	e.Id = sum[:16]
	raw, err := marshal.Marshal(e.WebhookEvent)
	return encodedEvent{raw, e.Type, account, []string{domainOf(e.Account), domain.Name, domain.AliasOf}}, err
}

// writeMailEvents adds the events of a command to the backlogs, unless the command was refused.
func (b *batch) writeMailEvents(res *storepb.Result) error {
	events := b.mailEvents
	if b.mailEvents = nil; len(events) == 0 || res.Code != 0 {
		return nil
	}
	all, err := readWebhooks(b)
	if err != nil {
		return err
	}
	encoded := make([]encodedEvent, len(events))
	for n, e := range events {
		if encoded[n], err = b.encodeEvent(e, n); err != nil {
			return err
		}
	}
	return b.addToBacklogs(all.Hooks, encoded)
}
