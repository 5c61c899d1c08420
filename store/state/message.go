package state

import (
	"encoding/binary"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/broken"
	"github.com/quorumail/quorumail/store/storepb"
)

// Kinds of change in a mailbox's log of changes.
const (
	changeNew      = 'n'
	changeFlags    = 'f'
	changeExpunged = 'x'
)

// addMessage takes a message: into mailboxes, into queues, or both, in one step.
func (b *batch) addMessage(op *storepb.AddMessage) (*storepb.Result, error) {
	if res := checkMessage(op); res != nil {
		return res, nil
	}
	if ruled(op.Targets, nil) && !b.bodiesDiffer() {
		return refuse(store.ErrInvalid, "two bodies of one id"), nil
	}
	if (len(op.Queued) > 0 || op.Origin != nil && b.cmd.Version >= store.FormatSieve) && !validServerID(b.cmd.Server) {
		return refuse(store.ErrInvalid, "a queued message needs an owning node"), nil
	}
	if res, err := b.checkUnchanged(op.IfUnchanged); res != nil || err != nil {
		return res, err
	}
	b.ledger.accept(op)
	if res, err := b.importedBefore(op); err != nil {
		return nil, err
	} else if res != nil {
		return res, b.recordDuplicates(op, nil, nil)
	}
	good, res, err := b.checkBody(op.Body)
	if res != nil || err != nil {
		return res, err
	}
	q, err := b.changeQueue()
	if err != nil {
		return nil, err
	}
	if waited, err := q.awaited(op.Ends); err != nil || !waited {
		return refuse(store.ErrConflict, "the queue entries of this bounce no longer exist"), err
	}
	known, err := b.remembered(q.cr, op.ResendKey)
	if err != nil {
		return nil, err
	}
	if known != nil && op.QueueId != known.QueueId {
		// Those who get this copy find the second id in it, and with that id what was known of the message before.
		if err := q.trace(op.QueueId, 0, &storepb.TraceEvent{Kind: "resent", Related: known.QueueId}); err != nil {
			return nil, err
		}
		op.QueueId = known.QueueId
	}
	targets, queued := fresh(known, op, b.cmd.Version)
	if err := b.recordDuplicates(op, targets, queued); err != nil {
		return nil, err
	}
	if known != nil && len(targets)+len(queued) == 0 {
		return b.sentAgain(q, op)
	}
	if res, err := b.checkMemos(q.cr, op.Memos); res != nil || err != nil {
		return res, err
	}
	return b.placeNew(q, op, known, targets, queued, good)
}

func checkMessage(op *storepb.AddMessage) *storepb.Result {
	ref := op.GetBody()
	switch {
	case len(op.Summary) > maxSummaryBytes || len(ref.GetInline()) > maxInlineBytes || len(op.Targets)+len(op.Queued) > MaxTargets || len(op.Ends) > maxQueueRefs:
		return refuse(store.ErrTooLarge, "the message exceeds the limits of one command")
	case !validBody(ref) || !validText(op.QueueId, maxQueueIDBytes) || len(op.EnvelopeFrom) > maxEnvelopeBytes || !validEntries(op.Queued) || !validOrigin(op):
		return refuse(store.ErrInvalid, "the message has an invalid body or envelope")
	case len(op.Targets)+len(op.Queued) == 0:
		return refuse(store.ErrInvalid, "the message has no recipients")
	case op.HoldMs != 0 && !validHold(op):
		return refuse(store.ErrInvalid, "the message is scheduled too far ahead, or not for all of its recipients")
	case len(op.ImportKey) > 0 && !validImport(op):
		return refuse(store.ErrInvalid, "an imported message must be for exactly one mailbox")
	case !validText(op.Pop3Uidl, maxUIDLBytes):
		return refuse(store.ErrInvalid, "the message has an invalid POP3 unique-id")
	}
	for _, t := range op.Targets {
		if !validText(t.Recipient, maxAddressBytes) {
			return refuse(store.ErrInvalid, "a recipient address is too long (%d bytes)", len(t.Recipient))
		}
	}
	return nil
}

// sentAgain answers for a message that everybody has already.
func (b *batch) sentAgain(q *queueChange, op *storepb.AddMessage) (*storepb.Result, error) {
	res := &storepb.Result{QueueId: op.QueueId}
	for _, t := range op.Targets {
		res.Placed = append(res.Placed, &storepb.PlacedMessage{Account: t.Account, Mailbox: t.Mailbox})
	}
	if err := q.trace(op.QueueId, 0, &storepb.TraceEvent{Kind: "resent", Text: "sent again, and known: nothing was done", Origin: op.Origin}); err != nil {
		return nil, err
	}
	return res, q.finish()
}

// placeNew places a message for those of its recipients who do not have it.
func (b *batch) placeNew(q *queueChange, op *storepb.AddMessage, known *storepb.Resend, targets []*storepb.Target, queued []*storepb.QueueEntry, good map[string]bool) (*storepb.Result, error) {
	res := &storepb.Result{}
	q.cr.NextEmail++
	email, refs := q.cr.NextEmail, uint32(0)
	placed := map[*storepb.Target]*storepb.PlacedMessage{}
	has := &storepb.Resend{QueueId: op.QueueId, Accounts: known.GetAccounts(), Recipients: known.GetRecipients()}
	m, taken, stored, refused := q.asQueued(op, email), false, false, false
	arrival, refusal, err := q.arrive(op, m, queued)
	if refusal != nil || err != nil {
		return refusal, err
	}
	for _, t := range targets {
		p, n, err := q.deliver(op, t, m, &arrival.late)
		if err == nil && p.Code != 0 {
			err = b.recordSkipped(LedgerRejected, t, p.Code)
		}
		if err != nil {
			return nil, err
		}
		refs, taken, refused = refs+n, taken || p.Code == 0, refused || p.Code == codeOf(store.ErrDenied)
		stored = stored || p.Code == 0 && !p.Waits
		if placed[t] = p; p.Code == 0 {
			has.Accounts = append(has.Accounts, t.Account)
			if t.Recipient != "" {
				has.Recipients = append(has.Recipients, t.Recipient)
			}
		}
	}
	for _, t := range op.Targets {
		p := placed[t]
		if p == nil { // it has the message from the first time
			p = &storepb.PlacedMessage{Account: t.Account, Mailbox: t.Mailbox}
		}
		res.Placed = append(res.Placed, p)
	}
	if known != nil {
		res.QueueId = known.QueueId
	}
	if queued, refusal, err = arrival.entries(stored); refusal != nil || err != nil {
		return refusal, err
	}
	if !taken && len(queued) == 0 {
		if refused {
			return res, q.traceArrival("refused", op, nil, nil)
		}
		// Nothing was written yet: place writes only when it succeeds.
		if known == nil && len(res.Placed) == 0 { // its only entries were held, and had no room
			return refuse(store.ErrBacklogFull, "no recipient could take the message"), nil
		}
		if known == nil {
			res.Code, res.Detail = res.Placed[0].Code, "no recipient could take the message"
		}
		return res, nil
	}
	if len(queued) > 0 {
		refs++
		if err := q.newQueued(op, email, queued, known != nil); err != nil {
			return nil, err
		}
		for _, e := range queued {
			b.noteWaiting(has, e)
		}
	}
	archived, err := b.archive(q.cr, op, known, email, res.Placed, queued)
	if err != nil {
		return nil, err
	}
	refs += archived
	if err := b.remember(q.cr, op.ResendKey, known, has); err != nil {
		return nil, err
	}
	if err := b.rememberImport(q.cr, op.ImportKey, res.Placed); err != nil {
		return nil, err
	}
	if err := b.writeMemos(q.cr, op.Memos); err != nil {
		return nil, err
	}
	if err := q.ends(op.QueueId, op.Ends); err != nil {
		return nil, err
	}
	if err := q.traceAccepted(op, worthTracing(op.Targets, res.Placed), queued); err != nil {
		return nil, err
	}
	if err := q.finish(); err != nil || refs == 0 { // rules may have kept nothing of it
		return res, err
	}
	return res, b.newEmail(email, refs, op, good)
}

// deliver gives a new message to one target, or adds that to those who wait. refs is as obey's. What is appended or imported has no origin, and passes no rules.
func (q *queueChange) deliver(op *storepb.AddMessage, t *storepb.Target, m *storepb.QueueMessage, queued *[]*storepb.QueueEntry) (*storepb.PlacedMessage, uint32, error) {
	if op.Origin == nil || len(op.ImportKey) > 0 || op.Origin.Listener == "merge" { // a merged message has passed them at the old site
		return q.placeUnruled(t, m)
	}
	e, err := q.awaitRules(t)
	if err != nil {
		return nil, 0, err
	}
	if e == nil {
		p, refs, err := q.obey(t, m)
		if err == nil {
			err = q.reportPlaced(m, t.Recipient, p)
		}
		if err != nil || t.EnforceQuota || p.Code != codeOf(store.ErrOverQuota) {
			return p, refs, err
		}
		// The mailbox is too far over its quota even for this message, and nobody can be told now.
		if e, err = q.entryFor(t); err != nil {
			return nil, 0, err
		}
		if op.EnvelopeFrom == "" {
			e.Notify = uint32(store.NotifyNever) // or the postmaster would pay for it instead
		}
	}
	*queued = append(*queued, e)
	return &storepb.PlacedMessage{Account: t.Account, Waits: true}, 0, nil
}

// newEmail keeps what the entries show, and its body.
func (b *batch) newEmail(email uint64, refs uint32, op *storepb.AddMessage, good map[string]bool) error {
	ref := op.Body
	e := &storepb.Email{BodyId: ref.Id, RawBytes: ref.RawBytes, EncodedBytes: ref.EncodedBytes, Inline: len(ref.Inline) > 0, Summary: op.Summary,
		QueueId: op.QueueId, ReceivedUnixMs: b.cmd.TimeUnixMs, EnvelopeFrom: op.EnvelopeFrom, Pop3Uidl: op.Pop3Uidl}
	if broken.On(broken.ApplyDiffers) && op.QueueId != "" {
		e.EnvelopeFrom += string(b.m.cfg.Self)
	}
	if err := b.save(key(tabEmail, email), e); err != nil {
		return err
	}
	b.tracked.countEmails(1, 0)
	r := &storepb.EmailRefs{Refs: refs}
	if err := b.joinThread(r, op.ThreadKeys); err != nil {
		return err
	}
	if err := b.save(key(tabRefs, email), r); err != nil {
		return err
	}
	if err := b.Set(key(tabBody, ref.Id), binary.BigEndian.AppendUint64(nil, email)); err != nil {
		return err
	}
	return b.keepBody(ref, good)
}

// place puts an email into one mailbox, if the account has room.
func (b *batch) place(t *storepb.Target, email uint64, rawBytes int64) (*storepb.PlacedMessage, error) {
	p := &storepb.PlacedMessage{Account: t.Account, Mailbox: t.Mailbox, Email: email}
	fail := func(err error) (*storepb.PlacedMessage, error) { p.Code = codeOf(err); return p, nil }
	a := &storepb.Account{}
	if found, err := load(b, key(tabAccount, t.Account), a); err != nil || !found {
		if err != nil {
			return nil, err
		}
		return fail(store.ErrNotFound)
	}
	if p.Mailbox == 0 {
		id, _, err := mailboxID(b, t.Account, inbox)
		if err != nil {
			return nil, err
		}
		p.Mailbox = id
	}
	mb, err := b.mailbox(t.Account, p.Mailbox)
	if err != nil {
		return nil, err
	}
	if mb == nil {
		return fail(store.ErrNotFound)
	}
	keywords, ok := cleanKeywords(t.Keywords)
	if !ok {
		return fail(store.ErrInvalid)
	}
	if !fits(mb, 1) {
		return fail(store.ErrTooLarge)
	}
	u, err := b.usageOf(a)
	if err != nil {
		return nil, err
	}
	more := growthOf(rawBytes, keywords)
	if u.fits(more) {
		u.ExcessBytes = 0
	} else if t.EnforceQuota {
		return fail(store.ErrOverQuota)
	}
	if err := u.grow(more); err != nil {
		return nil, err
	}
	e := &storepb.Entry{Email: email, Flags: t.Flags & uint32(store.AllFlags), Keywords: keywords, InternalDateUnix: t.InternalDateUnix, InternalDateZone: t.InternalDateZone,
		RawBytes: rawBytes, SaveDateUnixMs: b.cmd.TimeUnixMs}
	readBefore := t.Reader != 0 && t.Reader != t.Account && store.Flags(e.Flags).Has(store.FlagSeen)
	if readBefore {
		e.Flags &^= uint32(store.FlagSeen)
	}
	uid, err := b.appendToMailbox(t.Account, mb, e)
	if err != nil {
		return nil, err
	}
	if readBefore {
		if err := b.markSeen(t.Reader, t.Account, mb.Id, uid); err != nil {
			return nil, err
		}
	}
	b.eventsOf(t.Account).delivered()
	b.ledger.recipient(LedgerStored, &storepb.LedgerEvent{Account: a.Id, Address: a.Address, Original: t.Recipient, Email: email, Mailbox: mb.Id, Uid: uint32(uid)})
	p.Uid, p.UidValidity, p.Modseq = uint32(uid), mb.UidValidity, mb.HighestModseq
	return p, b.saveMailbox(t.Account, mb)
}

// appendToMailbox gives an entry the mailbox's next UID, and counts it. The caller saves the mailbox: it may enter many.
func (b *batch) appendToMailbox(account uint64, mb *storepb.Mailbox, e *storepb.Entry) (store.UID, error) {
	uid := store.UID(mb.UidNext)
	mb.UidNext++
	mb.HighestModseq++
	e.Modseq = mb.HighestModseq
	count(mb, e, 1)
	b.eventsOf(account).flags(mb.Id, uid, e.Email, absent, e.Flags)
	if err := b.save(entryKey(account, mb.Id, uid), e); err != nil {
		return 0, err
	}
	if err := b.Set(changeKey(account, mb.Id, e.Modseq, uid), []byte{changeNew}); err != nil {
		return 0, err
	}
	return uid, nil
}

// count adds (by 1) or takes away (by -1) an entry from the mailbox's figures.
func count(mb *storepb.Mailbox, e *storepb.Entry, by int) {
	add := func(n *uint32) { *n = uint32(int64(*n) + int64(by)) }
	add(&mb.Messages)
	mb.SizeBytes += int64(by) * e.RawBytes
	if store.Flags(e.Flags)&store.FlagSeen == 0 {
		add(&mb.Unseen)
	}
	if store.Flags(e.Flags)&store.FlagDeleted != 0 {
		add(&mb.Deleted)
	}
}
