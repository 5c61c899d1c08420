package state

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// delivery carries out one account's ruling on one message.
type delivery struct {
	*queueChange
	target  *storepb.Target
	account *storepb.Account
	source  *storepb.QueueMessage // the message, whether or not it ever waited

	first *storepb.PlacedMessage // of the source or an edited copy
	filed map[uint64]bool        // the mailboxes that have one of these
}

// obey gives a message to an account as its ruling, which holds, says. refs is how many more show the message's email; the caller counts them. With a
// code that is not 0 nothing was done. A message that no mailbox gets has no UID.
func (q *queueChange) obey(t *storepb.Target, m *storepb.QueueMessage) (p *storepb.PlacedMessage, refs uint32, err error) {
	kind := rulingKind(t.Ruling)
	ruled := kind == store.RulingMade || kind == store.RulingRefused
	p = &storepb.PlacedMessage{Account: t.Account}
	if q.b.hasGuards() && !t.EnforceQuota && (!ruled || stores(t.Ruling)) {
		if ok, err := q.b.chargeExcess(t.Account, m.RawBytes); err != nil || !ok {
			p.Code = codeOf(store.ErrOverQuota)
			return p, 0, err
		}
	}
	if !ruled {
		return q.placeWithFallback(t, m)
	}
	if full, err := q.b.heldMailIsFull(q.cr, t.Account); err != nil {
		return nil, 0, err
	} else if full && kind == store.RulingMade && !stores(t.Ruling) {
		return q.placeUnruled(&storepb.Target{Account: t.Account, Recipient: t.Recipient, EnforceQuota: true,
			InternalDateUnix: t.InternalDateUnix, InternalDateZone: t.InternalDateZone}, m)
	}
	d := &delivery{queueChange: q, target: t, account: &storepb.Account{}, source: m, filed: map[uint64]bool{}}
	if p.Code, err = d.obstacle(); err != nil || p.Code != 0 {
		return p, 0, err
	}
	if !validRuling(t.Account, t.Ruling) {
		if err := d.note("what the rules decided cannot be done: the message is kept"); err != nil {
			return nil, 0, err
		}
		return q.placeWithFallback(t, m)
	}
	if err := d.note(t.Ruling.Notes...); err != nil || rulingKind(t.Ruling) == store.RulingRefused {
		p.Code = codeOf(store.ErrDenied)
		return p, 0, err
	}
	if refs, err = d.makeCopies(); d.first != nil {
		p = d.first
	} else {
		d.unstored()
	}
	if err != nil || d.first != nil {
		return p, refs, err
	}
	kept, err := d.keepUnstored()
	return p, refs + kept, err
}

// placeWithFallback delivers to INBOX if the target's folder is gone or has no UIDs left. The Junk
// folder is chosen from a local view, and for queued mail possibly days earlier. A list's archive
// copy, which is exempt from rules, belongs only in its own folder.
func (q *queueChange) placeWithFallback(t *storepb.Target, m *storepb.QueueMessage) (*storepb.PlacedMessage, uint32, error) {
	p, refs, err := q.placeUnruled(t, m)
	unusable := t.Mailbox != 0 && (p.GetCode() == codeOf(store.ErrNotFound) || p.GetCode() == codeOf(store.ErrTooLarge))
	if !unusable || q.b.cmd.Version < store.FormatInboxFallback || rulingKind(t.Ruling) == store.RulingExempt {
		return p, refs, err
	}
	t = proto.CloneOf(t)
	t.Mailbox = 0
	return q.placeUnruled(t, m)
}

func (q *queueChange) placeUnruled(t *storepb.Target, m *storepb.QueueMessage) (*storepb.PlacedMessage, uint32, error) {
	p, err := q.b.place(t, m.Email, m.RawBytes)
	if err != nil || p.Code != 0 {
		return p, 0, err
	}
	return p, 1, nil
}

// obstacle reads the account, and is the code of what keeps the message from it. Without one, at least INBOX takes the message.
func (d *delivery) obstacle() (uint32, error) {
	if found, err := load(d.b, key(tabAccount, d.target.Account), d.account); err != nil || !found {
		return codeOf(store.ErrNotFound), err
	}
	if !stores(d.target.Ruling) {
		return 0, nil
	}
	if mb, err := d.usable(0); err != nil || mb == 0 {
		return codeOf(store.ErrTooLarge), err
	}
	if !d.target.EnforceQuota {
		return 0, nil
	}
	if u, err := d.b.usageOf(d.account); err != nil || !u.fits(growthOf(d.source.RawBytes, nil)) {
		return codeOf(store.ErrOverQuota), err
	}
	return 0, nil
}

// stores tells whether the ruling puts the message into a mailbox.
func stores(r *storepb.Ruling) bool {
	return slices.ContainsFunc(r.Copies, func(c *storepb.RuledCopy) bool { return c.QueueId == "" && len(c.Filings) > 0 })
}

func (d *delivery) makeCopies() (refs uint32, err error) {
	for _, c := range d.target.Ruling.Copies {
		var n uint32
		switch {
		case c.QueueId != "":
			err = d.sendNotice(c)
		case c.Body != nil:
			err = d.addCopy(c, d.forwarded())
		default:
			n, err = d.spread(c, d.forwarded())
		}
		if refs += n; err != nil {
			return 0, err
		}
	}
	return refs, d.b.writeMemos(d.cr, d.target.Ruling.Memos)
}

// forwarded is the message as it waits for those to whom the account passes it on. What becomes of them does not change who has it (missed.go).
func (d *delivery) forwarded() *storepb.QueueMessage {
	m := proto.CloneOf(d.source)
	m.Id, m.Open, m.LastNumber, m.ResendKey, m.Repeated = 0, 0, 0, nil, false
	m.Via, m.KeepIfMissed = append(m.Via, d.account.Id), !stores(d.target.Ruling)
	return m
}

// sendNotice takes a message that rules wrote, unless its memo says that one like it was sent meanwhile.
func (d *delivery) sendNotice(c *storepb.RuledCopy) error {
	defer d.b.ledger.mute()() // its recipients are not those of the accepted message
	if c.Once != nil {
		once := []*storepb.MemoChange{c.Once}
		if res, err := d.b.checkMemos(d.cr, once); res != nil || err != nil {
			return err
		}
		if err := d.b.writeMemos(d.cr, once); err != nil {
			return err
		}
	}
	if err := d.traceRule(&storepb.TraceEvent{Text: c.Note, Related: c.QueueId}); err != nil {
		return err
	}
	origin := &storepb.Origin{Listener: "rules", Account: d.account.Id, AccountAddress: d.account.Address, MessageId: c.MessageId}
	if err := d.traceAccepted(&storepb.AddMessage{QueueId: c.QueueId, Body: c.Body, Origin: origin}, nil, c.Entries); err != nil {
		return err
	}
	m := &storepb.QueueMessage{QueueId: c.QueueId, MessageId: c.MessageId, Account: d.account.Id}
	if d.source.Envelope.GetRequireTls() { // RFC 8689 §5: it quotes the subject
		m.Envelope = &storepb.Envelope{RequireTls: true}
	}
	return d.addCopy(c, m)
}

// addCopy makes an email of a copy that has its own body.
func (d *delivery) addCopy(c *storepb.RuledCopy, m *storepb.QueueMessage) error {
	good, err := d.b.goodAcks(c.Body)
	if err != nil {
		return err
	}
	d.cr.NextEmail++
	m.Email, m.RawBytes = d.cr.NextEmail, c.Body.RawBytes
	refs, err := d.spread(c, m)
	if err != nil || refs == 0 {
		return err
	}
	op := &storepb.AddMessage{Body: c.Body, Summary: c.Summary, ThreadKeys: c.ThreadKeys, QueueId: m.QueueId, EnvelopeFrom: m.EnvelopeFrom}
	return d.b.newEmail(m.Email, refs, op, good)
}

// spread puts the email of m into the copy's mailboxes and queues, and says how many show it.
func (d *delivery) spread(c *storepb.RuledCopy, m *storepb.QueueMessage) (refs uint32, err error) {
	if refs, err = d.fileAll(c, m); err != nil || len(c.Entries) == 0 {
		return refs, err
	}
	entries, err := d.admission(m, accountPool(poolForwarded, d.account.Id)).admit(c.Entries)
	if err != nil {
		return 0, err
	}
	if d.b.hasGuards() && m.KeepIfMissed && anyFailed(c.Entries, entries) { // as in keepMissed, the account keeps the message
		if refs, err = d.keepInstead(m); err != nil {
			return 0, err
		}
	}
	if len(entries) == 0 {
		return refs, nil
	}
	for _, e := range entries {
		if err := d.index(m.QueueId, e.Address); err != nil {
			return 0, err
		}
	}
	m.ReceivedUnixMs, m.ReceivedTick = d.b.cmd.TimeUnixMs, d.cr.TicksMs
	return refs + 1, d.enqueue(m, entries)
}

// keepInstead puts a message that cannot be forwarded into INBOX, if the allowance has room.
func (d *delivery) keepInstead(m *storepb.QueueMessage) (refs uint32, err error) {
	m.KeepIfMissed = false
	if ok, err := d.b.chargeExcess(d.account.Id, m.RawBytes); err != nil || !ok {
		return 0, err
	}
	return d.fileAll(&storepb.RuledCopy{Filings: []*storepb.Filing{{}}}, m)
}

func (d *delivery) note(lines ...string) error {
	for _, text := range lines[:min(len(lines), MaxRulingNotes)] {
		if len(text) > MaxNoteBytes {
			continue
		}
		if err := d.traceRule(&storepb.TraceEvent{Text: text}); err != nil {
			return err
		}
	}
	return nil
}

func (d *delivery) traceRule(e *storepb.TraceEvent) error {
	e.Kind, e.Address = "rule", d.account.Address
	return d.traceBehind(d.source.QueueId, e)
}

// traceBehind notes an event behind those that the command has for its entries.
func (q *queueChange) traceBehind(queueID string, e *storepb.TraceEvent) error {
	q.traced++
	return q.trace(queueID, MaxTargets+q.traced, e)
}

// keepMissed puts a message that could not be forwarded into the INBOX of who forwards it and has no copy. The quota counts unless the message
// would vanish without a word to its sender.
func (q *queueChange) keepMissed(m *storepb.QueueMessage, e *storepb.QueueEntry) error {
	if !m.KeepIfMissed || e.SiteCopy {
		return nil
	}
	bounces := e.Notify == 0 || store.Notify(e.Notify)&store.NotifyFailure != 0
	p, err := q.placeQueued(m, &storepb.Target{Account: m.Via[len(m.Via)-1], InternalDateUnix: q.b.cmd.TimeUnixMs / 1000, EnforceQuota: bounces})
	if err == nil && p.Code != 0 && q.b.hasGuards() {
		return q.traceBehind(m.QueueId, &storepb.TraceEvent{Kind: "rule", Text: "it could not be forwarded, and the mailbox has no room to keep it", Placed: []*storepb.PlacedMessage{p}})
	}
	if err != nil || p.Code != 0 {
		return err
	}
	m.KeepIfMissed, q.changed[m.Id] = false, true
	if err := q.reportReceived(m, "", p); err != nil {
		return err
	}
	return q.traceBehind(m.QueueId, &storepb.TraceEvent{Kind: "kept", Text: "it could not be forwarded", Placed: []*storepb.PlacedMessage{p}})
}
