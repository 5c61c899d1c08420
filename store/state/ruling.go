package state

import (
	"cmp"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/kv"
	"github.com/quorumail/quorumail/store/storepb"
)

// People's own rules run at the node that proposes a delivery, and what they decided, a ruling, comes with it. This file says whether a ruling still
// holds. Where it does not, or an account has rules and the command has no ruling, the message waits for that account in the queue "local", whose owner
// runs them. So no way into a mailbox leads round the rules, and no recipient's rules can have the command refused for the others (ADR 0100).

// RulesMemo is the kind of the memo, without a key, that changes with every change of an account's rules, or of the site's.
const RulesMemo = "sieve"

// Bounds of one ruling.
const (
	maxRuledCopies = 200
	maxFilings     = 200 // of one copy
	// MaxRulingNotes bounds its lines in the trace, MaxNoteBytes each of them.
	MaxRulingNotes = 50
	MaxNoteBytes   = 500
)

// RulesRevision is another whenever the rules that run for an account have changed; 0: there never were any.
func (v *View) RulesRevision(account store.AccountID) (uint64, error) {
	return rulesRevision(v, uint64(account))
}

func rulesRevision(r kv.Reader, account uint64) (revision uint64, err error) {
	m := &storepb.Memo{}
	for _, of := range []uint64{0, account} {
		if _, err := load(r, memoKey(of, RulesMemo, nil), m); err != nil {
			return 0, err
		}
		revision = max(revision, m.Revision)
	}
	return revision, nil
}

func rulingKind(r *storepb.Ruling) store.RulingKind { return store.RulingKind(r.GetKind()) }

// holds tells whether a ruling, or the lack of one, can be gone by.
func (q *queueChange) holds(account uint64, r *storepb.Ruling) (bool, error) {
	if q.b.cmd.Version < store.FormatSieve || rulingKind(r) == store.RulingExempt {
		return true, nil
	}
	if revision, err := rulesRevision(q.b, account); err != nil || revision != r.GetRevision() || rulingKind(r) == store.RulingLater {
		return false, err
	}
	if rulingKind(r) != store.RulingMade || !validRuling(account, r) { // obey does nothing of one that is not valid
		return true, nil
	}
	if res, err := q.b.checkMemos(q.cr, r.Memos); res != nil || err != nil {
		return false, err
	}
	for _, c := range r.Copies {
		if c.Body == nil {
			continue
		}
		if _, res, err := q.b.checkBody(c.Body); res != nil || err != nil {
			return false, err
		}
	}
	return true, nil
}

func validRuling(account uint64, r *storepb.Ruling) bool {
	keys := map[string]bool{}
	badMemo := func(c *storepb.MemoChange) bool {
		k := string(memoKey(0, c.Kind, c.Key))
		twice := keys[k]
		keys[k] = true
		return twice || c.Account != account || !validMemoChange(c)
	}
	return len(r.Copies) <= maxRuledCopies && len(r.Memos) <= MaxMemoChanges && !slices.ContainsFunc(r.Memos, badMemo) &&
		!slices.ContainsFunc(r.Copies, func(c *storepb.RuledCopy) bool { return !validCopy(c) })
}

func validCopy(c *storepb.RuledCopy) bool {
	badFiling := func(f *storepb.Filing) bool { _, ok := cleanKeywords(f.Keywords); return !ok }
	if len(c.Filings) > maxFilings || slices.ContainsFunc(c.Filings, badFiling) || len(c.Entries) > MaxTargets || !validEntries(c.Entries) {
		return false
	}
	if c.Body == nil {
		return c.QueueId == ""
	}
	return len(c.Body.Inline) <= maxInlineBytes && validBody(c.Body) && len(c.Summary) <= maxSummaryBytes && validText(c.QueueId, maxQueueIDBytes) &&
		len(c.MessageId) <= maxTextBytes && len(c.Note) <= MaxNoteBytes
}

// ruledBodies are the further messages that a ruling brings.
func ruledBodies(r *storepb.Ruling) (list []*storepb.AddMessage) {
	for _, c := range r.GetCopies() {
		if c.Body != nil {
			list = append(list, &storepb.AddMessage{Body: c.Body, Summary: c.Summary})
		}
	}
	return list
}

// bodiesDiffer tells whether no id of a body is used twice in the command (B6).
func (b *batch) bodiesDiffer() bool {
	list, ids := Messages(b.cmd), map[string]bool{}
	for _, m := range list {
		ids[string(m.GetBody().GetId())] = true
	}
	return len(ids) == len(list)
}

// awaitRules is the entry by which a target waits for its rules; nil where it need not, or its account is gone.
func (q *queueChange) awaitRules(t *storepb.Target) (*storepb.QueueEntry, error) {
	if ok, err := q.holds(t.Account, t.Ruling); ok || err != nil {
		return nil, err
	}
	return q.entryFor(t)
}

// entryFor returns the entry by which a target waits in the queue "local"; nil if its account is gone.
func (q *queueChange) entryFor(t *storepb.Target) (*storepb.QueueEntry, error) {
	a, r := &storepb.Account{}, t.Ruling
	if found, err := load(q.b, key(tabAccount, t.Account), a); err != nil || !found {
		return nil, err
	}
	e := &storepb.QueueEntry{Queue: uint32(store.QueueLocal), Address: a.Address, Account: t.Account, Mailbox: t.Mailbox, Junk: r.GetJunk(),
		Notify: r.GetNotify(), BeyondQuota: !t.EnforceQuota}
	if len(r.GetOrcpt()) <= maxEnvelopeBytes {
		e.Orcpt = r.GetOrcpt()
	}
	if named := cmp.Or(t.Recipient, a.Address); named != a.Address {
		e.Original = named
	}
	return e, nil
}

// routeToRules makes entries of the queue "local" of those targets of a routing that have rules.
func (q *queueChange) routeToRules(op *storepb.QueueRoute) error {
	if q.b.cmd.Version < store.FormatSieve {
		return nil
	}
	var direct []*storepb.Target
	for _, t := range op.Targets {
		t.Ruling = nil
		switch e, err := q.awaitRules(t); {
		case err != nil:
			return err
		case e == nil:
			direct = append(direct, t)
		default:
			op.Entries = append(op.Entries, e)
		}
	}
	op.Targets = direct
	return nil
}

// ruled tells whether targets or entries have fields of rulings.
func ruled(targets []*storepb.Target, entries []*storepb.QueueEntry) bool {
	return slices.ContainsFunc(targets, func(t *storepb.Target) bool { return t.Ruling != nil }) ||
		slices.ContainsFunc(entries, func(e *storepb.QueueEntry) bool { return e.BeyondQuota || e.SiteCopy })
}

// Unruled is a message as versions before 7 know it. Nobody has rules then, so its rulings say nothing.
func Unruled(op *storepb.AddMessage) *storepb.AddMessage {
	if !ruled(op.Targets, nil) {
		return op
	}
	op = proto.CloneOf(op)
	for _, t := range op.Targets {
		if t.Ruling.GetRevision() == 0 {
			t.Ruling = nil
		}
	}
	return op
}

// worthTracing leaves out the targets to which rules gave no mailbox: other lines of the trace tell of them.
func worthTracing(targets []*storepb.Target, placed []*storepb.PlacedMessage) (list []*storepb.PlacedMessage) {
	for i, p := range placed {
		if !p.Waits && (p.Uid != 0 || p.Code != 0 || rulingKind(targets[i].Ruling) != store.RulingMade) {
			list = append(list, p)
		}
	}
	return list
}
