package state

import (
	"cmp"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// admission decides about the new queue entries of one message: which pool pays for each, and what
// happens when that pool is full. A message is refused while its sender can still be told. After
// that, an entry gets one delivery attempt instead of five days.
type admission struct {
	q *queueChange
	m *storepb.QueueMessage
	// sender is the pool for entries that are not local; "": the recipient's.
	sender     string
	senderOver bool // the message has been over the limit of that pool from the start
	scheduled  bool
	pools      map[string]pool
}

func (q *queueChange) admission(m *storepb.QueueMessage, sender string) *admission {
	return &admission{q: q, m: m, sender: sender}
}

// senderPool is the pool for what the sender of a new message causes to wait.
func senderPool(op *storepb.AddMessage) string {
	switch {
	case op.GetOrigin().GetAccount() != 0:
		return accountPool(poolOutgoing, op.Origin.Account)
	case len(op.Ends) > 0 && !op.Ends[0].Moved:
		return poolBounces
	}
	return ""
}

// assign returns copies of the entries with their pools and addressees.
func (ad *admission) assign(entries []*storepb.QueueEntry) ([]*storepb.QueueEntry, error) {
	if !ad.q.b.hasGuards() {
		return entries, nil
	}
	out := make([]*storepb.QueueEntry, len(entries))
	for i, given := range entries {
		e := proto.CloneOf(given)
		e.Pool, e.OverLimit, e.Addressee = "", false, 0
		if err := ad.assignOne(e); err != nil {
			return nil, err
		}
		out[i] = e
	}
	return out, nil
}

func (ad *admission) assignOne(e *storepb.QueueEntry) error {
	var h holder
	var err error
	unrouted := store.Queue(e.Queue) == store.QueueIn
	if unrouted {
		if h, err = holderOf(ad.q.b, e.Address); err != nil {
			return err
		}
		// Scheduled mail for a role address goes to whoever has the role at its release.
		if !ad.scheduled || !h.byAlias {
			e.Addressee = h.account
		}
	}
	switch {
	case WaitsForNotice(e) || e.SiteCopy: // the one ends at once; a user must not be able to block the other
	case e.Account != 0:
		e.Pool = accountPool(poolWaiting, e.Account)
	case ad.sender != "":
		e.Pool, e.OverLimit = ad.sender, ad.senderOver
	case unrouted:
		e.Pool = h.pool(poolHeld)
	default: // without Original, only an address under split delivery has a holder
		h, err = holderOf(ad.q.b, cmp.Or(e.Original, e.Address))
		e.Pool = h.pool(poolForwarded)
	}
	return err
}

// pool reads an entry's pool as it was before this message.
func (ad *admission) pool(name string) (pool, error) {
	if p, known := ad.pools[name]; known {
		return p, nil
	}
	l, err := ad.q.b.limits()
	if err != nil {
		return pool{}, err
	}
	p, err := readPool(ad.q.b, l, name)
	if err != nil {
		return p, err
	}
	if ad.m.Id != 0 {
		if charged, err := has(ad.q.b, poolMessageKey(name, ad.m.Id)); err != nil {
			return p, err
		} else if charged {
			p.used = 0 // its body is paid for
		}
	}
	if ad.pools == nil {
		ad.pools = map[string]pool{}
	}
	ad.pools[name] = p
	return p, nil
}

// refusal refuses a new message that its sender's outbox or a recipient's quarantine has no room for.
// With onlyWaits, no mailbox gets the message now, and it is also refused if no entry has room.
func (ad *admission) refusal(entries []*storepb.QueueEntry, onlyWaits bool) (*storepb.Result, error) {
	var full *storepb.QueueEntry
	for _, e := range entries {
		if e.Pool == "" {
			onlyWaits = onlyWaits && WaitsForNotice(e)
			continue
		}
		switch p, err := ad.pool(e.Pool); {
		case err != nil:
			return nil, err
		case p.takes(ad.m.RawBytes):
			onlyWaits = false
		case p.is(poolOutgoing):
			return refuse(store.ErrOutboxFull, "the sender has %d MiB of queued or scheduled mail, and its limit is %d MiB", p.used>>20, p.limit>>20), nil
		case p.is(poolHeld):
			return refuse(store.ErrBacklogFull, "the quarantine of %s has reached its limit of %d MiB", e.Address, p.limit>>20), nil
		default:
			full = e
		}
	}
	if onlyWaits && full != nil {
		return refuse(store.ErrBacklogFull, "no more mail can wait for %s", full.Address), nil
	}
	return nil, nil
}

// limit marks the entries whose pool is full, of a message that can no longer be refused, and returns
// the entries to add. A held entry gets no attempt, so it fails at once. So does what an account's
// rules send far beyond the limit: the account can choose a destination that delays every attempt.
func (ad *admission) limit(entries []*storepb.QueueEntry) (kept []*storepb.QueueEntry, err error) {
	for _, e := range entries {
		noAttempt := e.Held
		if e.Pool != "" {
			p, err := ad.pool(e.Pool)
			if err != nil {
				return nil, err
			}
			e.OverLimit = e.OverLimit || p.full() && !p.is(poolOutgoing) && !p.is(poolHeld)
			noAttempt = noAttempt || p.name == ad.sender && p.is(poolForwarded) && p.used/forwardAllowances >= p.limit
		}
		if e.OverLimit && noAttempt {
			if keep, err := ad.fail(e); err != nil {
				return nil, err
			} else if !keep {
				ad.q.b.ledger.recipient(LedgerNoRoom, recipientOf(e))
				continue
			}
		}
		kept = append(kept, e)
	}
	return kept, nil
}

// fail turns an entry into a bounce, and reports false if its sender is not to be told.
func (ad *admission) fail(e *storepb.QueueEntry) (keep bool, err error) {
	const why = "too much mail is already waiting to be forwarded"
	asked := store.Notify(e.Notify)
	keep = !e.Quarantined && !e.Junk && ad.m.EnvelopeFrom != "" && (asked == 0 || asked&store.NotifyFailure != 0)
	e.Held, e.Quarantined, e.Notice, e.LastUnixMs = false, false, uint32(store.NoticeFailed), ad.q.b.cmd.TimeUnixMs
	e.Code, e.Status, e.Reason = 552, "5.2.2", why
	ad.q.reportFailed(ad.m, e)
	return keep, ad.q.traceBehind(ad.m.QueueId, &storepb.TraceEvent{Kind: "failed", Address: e.Address, Code: e.Code, Text: why})
}

// admit is assign and limit.
func (ad *admission) admit(entries []*storepb.QueueEntry) ([]*storepb.QueueEntry, error) {
	entries, err := ad.assign(entries)
	if err != nil {
		return nil, err
	}
	return ad.limit(entries)
}

// inheritedPool is the pool that the successors of an entry of the queue "in" stay in; "": none.
func inheritedPool(e *storepb.QueueEntry) string {
	if strings.HasPrefix(e.GetPool(), poolHeld) {
		return ""
	}
	return e.GetPool()
}

// anyFailed reports whether admit has failed one of the given entries.
func anyFailed(given, admitted []*storepb.QueueEntry) bool {
	return len(admitted) < len(given) || slices.ContainsFunc(admitted, WaitsForNotice)
}

// arrival is the admission of a message that a command brings.
type arrival struct {
	*admission
	refusable bool                  // a client waits for the result
	given     []*storepb.QueueEntry // by the proposer
	late      []*storepb.QueueEntry // of targets that turn out to have to wait
	moved     bool
}

// arrive admits the proposer's entries. It runs before anything is written, so it may refuse.
func (q *queueChange) arrive(op *storepb.AddMessage, m *storepb.QueueMessage, queued []*storepb.QueueEntry) (*arrival, *storepb.Result, error) {
	a := &arrival{admission: q.admission(m, senderPool(op)), moved: len(op.Ends) > 0 && op.Ends[0].Moved}
	a.refusable = op.Origin != nil && op.Origin.Listener != "notice" && len(op.Ends) == 0
	a.scheduled = op.HoldMs != 0
	if res, err := q.b.roomForWarning(op); res != nil || err != nil {
		return nil, res, err
	}
	if a.moved { // the same message with other header fields stays where it was charged
		before, err := q.entry(op.Ends[0].GetRef())
		if err != nil {
			return nil, nil, err
		}
		a.sender, a.senderOver = inheritedPool(before), before.GetOverLimit()
	}
	var err error
	if a.given, err = a.assign(queued); err != nil || !a.refusable {
		return a, nil, err
	}
	res, err := a.refusal(a.given, false)
	return a, res, err
}

// roomForWarning refuses a change of rules whose notification would not reach the mailbox at once.
// Otherwise a thief could fill the mailbox and then add a redirect unnoticed.
func (b *batch) roomForWarning(op *storepb.AddMessage) (*storepb.Result, error) {
	if !b.hasGuards() || !slices.ContainsFunc(op.Memos, func(c *storepb.MemoChange) bool { return c.Kind == RulesMemo }) {
		return nil, nil
	}
	for _, t := range op.Targets {
		a := &storepb.Account{}
		if _, err := load(b, key(tabAccount, t.Account), a); err != nil {
			return nil, err
		}
		u, err := b.usageOf(a)
		if err != nil {
			return nil, err
		}
		if _, ok := u.excessOf(op.Body.RawBytes); !ok {
			return refuse(store.ErrOverQuota, "the mailbox has no room for the notification of this change"), nil
		}
	}
	return nil, nil
}

// entries returns all entries to add. stored tells that a target has taken the message; until then
// nothing was written, and the message can still be refused.
func (a *arrival) entries(stored bool) ([]*storepb.QueueEntry, *storepb.Result, error) {
	late, err := a.assign(a.late)
	if err != nil {
		return nil, nil, err
	}
	all := slices.Concat(a.given, late)
	if a.refusable && !stored {
		if res, err := a.refusal(all, true); res != nil || err != nil {
			return nil, res, err
		}
	}
	if !a.moved {
		all, err = a.limit(all)
	}
	return all, nil, err
}
