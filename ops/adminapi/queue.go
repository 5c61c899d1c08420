package adminapi

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

const (
	// maxQueuePage bounds the entries of one answer.
	maxQueuePage = 1000
	// maxQueueAct bounds the entries of one command: all others wait while it is applied.
	maxQueueAct = 500
)

// scanned runs f on a scan of the state as the cluster has it now.
func (a *API) scanned(ctx context.Context, filter admin.QueueFilter, f func(*queueScan, names) error) error {
	if err := admin.CallerOf(ctx).Require(filter.Account); err != nil && filter.Account != "" {
		return err
	}
	return a.read(ctx, func(v *state.View) error {
		servers, err := serverNames(v)
		if err != nil {
			return err
		}
		s, err := newQueueScan(v, filter, servers, a.cfg.Now())
		if err != nil {
			return err
		}
		s.tenant = tenantOf(ctx, v)
		if s.outbox, err = readOutbox(v, a.cfg.Outbox); err != nil {
			return err
		}
		return f(s, servers)
	})
}

// listQueue is a piece of the list of entries.
func (a *API) listQueue(ctx context.Context, r admin.QueueListRequest) (admin.QueueList, error) {
	out := admin.QueueList{Entries: []admin.QueueEntry{}}
	limit := r.Limit
	if limit <= 0 || limit > maxQueuePage {
		limit = maxQueuePage
	}
	err := a.scanned(ctx, r.Filter, func(s *queueScan, servers names) (err error) {
		if out.Queues, err = s.counts(); err != nil {
			return err
		}
		out.Next, err = s.each(r.From, maxQueueScan, func(e *storepb.QueueEntry, m *storepb.QueueMessage) (bool, error) {
			shown, err := queueEntry(s.v, e, m, servers, s.now)
			out.Entries = append(out.Entries, shown)
			return len(out.Entries) < limit, err
		})
		return err
	})
	return out, err
}

// QueueCounts are the figures of all queues.
func QueueCounts(v *state.View) (admin.QueueCounts, error) {
	cr, err := v.Cluster()
	if err != nil {
		return admin.QueueCounts{}, fmt.Errorf("read the cluster record: %w", err)
	}
	q := cr.GetQueue()
	return admin.QueueCounts{In: q.GetIn(), Local: q.GetLocal(), Remote: q.GetRemote(), Held: q.GetHeld()}, nil
}

var noticeNames = map[store.Notice]string{store.NoticeFailed: "failed", store.NoticeDelayed: "delayed", store.NoticeDelivered: "delivered", store.NoticeRelayed: "relayed", store.NoticeExpanded: "expanded"}

// reasonOf is why an entry waits. One that is due and was not tried yet has none of its own. Which of the two it waits for only its owner knows.
func reasonOf(e *storepb.QueueEntry, now time.Time) string {
	if e.Reason == "" && e.Code == 0 && !e.Held && !e.Attempting && !state.WaitsForNotice(e) && e.DueUnixMs <= now.UnixMilli() {
		return i18n.Stored("queue-admin.pending", "waiting for a delivery slot or for a reply")
	}
	return e.Reason
}

func queueEntry(v *state.View, e *storepb.QueueEntry, m *storepb.QueueMessage, servers names, now time.Time) (admin.QueueEntry, error) {
	account, err := addressOf(v, e.Account)
	return admin.QueueEntry{QueueID: m.QueueId, Message: e.Message, Number: e.Number, Queue: store.Queue(e.Queue).String(), Sender: m.EnvelopeFrom, Recipient: e.Address,
		Original: e.Original, Bytes: m.RawBytes, Since: moment(e.SinceUnixMs), Attempts: e.Attempts, Trying: e.Attempting, Held: e.Held, HeldBy: e.HeldBy, HeldByDomainAdmin: state.HeldByDomainAdmin(e), Kept: e.Held && e.Quarantined, Notice: noticeNames[store.Notice(e.Notice)],
		Warned: e.Warned, Next: moment(e.DueUnixMs), Owner: servers.of(e.Owner), OwnerID: e.Owner, Last: moment(e.LastUnixMs), Code: e.Code, Status: e.Status, Reason: reasonOf(e, now),
		Peer: e.Peer, Account: account}, err
}

// countQueue is a piece of the count of what an action would be about.
func (a *API) countQueue(ctx context.Context, r admin.QueueCountRequest) (out admin.QueueCount, err error) {
	err = a.scanned(ctx, r.Filter, func(s *queueScan, _ names) (err error) {
		out.Next, err = s.each(r.From, maxQueueScan, func(e *storepb.QueueEntry, _ *storepb.QueueMessage) (bool, error) {
			out.Entries++
			out.First = cmp.Or(out.First, e.Message)
			if out.Last != e.Message {
				out.Last = e.Message
				out.Messages++
			}
			return true, nil
		})
		if out.Last >= firstOutboxMessage && out.Next == nil { // see isAfter
			out.Last = max(out.Last, outboxNumber(s.now.UnixMilli()))
		}
		return err
	})
	return out, err
}

// showQueue is all that is known of a queue id. store.ErrNotFound.
func (a *API) showQueue(ctx context.Context, r admin.QueueShowRequest) (out admin.QueueShow, err error) {
	out.Messages = []admin.QueueMessage{}
	err = a.scanned(ctx, admin.QueueFilter{IDs: []string{r.ID}}, func(s *queueScan, servers names) error {
		for _, id := range s.messages {
			m, err := queueMessage(s.v, s.tenant, id, servers, s.now)
			if err != nil {
				return err
			}
			if len(m.Entries) > 0 {
				out.Messages = append(out.Messages, m)
			}
		}
		waiting, err := s.showOutbox(servers)
		if out.Messages = append(out.Messages, waiting...); err != nil {
			return err
		}
		t, err := traceOf(s.v, s.tenant, r.ID, 0, servers)
		if err != nil {
			return err
		}
		if len(t.Events) > 0 {
			out.Trace = &t
		}
		if out.Trace == nil && len(out.Messages) == 0 {
			return i18n.Errorf(store.ErrNotFound, "queue-admin.unknown-id", "unknown queue ID %q: \"quorumail queue list\" shows queued mail, and \"quorumail trace\" can also search by address", r.ID)
		}
		return nil
	})
	return out, err
}

// queueMessage is a message with its entries.
func queueMessage(v *state.View, reader *tenant, id uint64, servers names, now time.Time) (admin.QueueMessage, error) {
	m, err := v.QueueMessage(id)
	if err != nil {
		return admin.QueueMessage{}, fmt.Errorf("read queued message %d: %w", id, err)
	}
	account, err := addressOf(v, m.Account)
	if err != nil {
		return admin.QueueMessage{}, err
	}
	from, subject, err := readerSees(v, m)
	if err != nil {
		return admin.QueueMessage{}, err
	}
	env := m.GetEnvelope()
	out := admin.QueueMessage{QueueID: m.QueueId, MessageID: m.MessageId, Sender: m.EnvelopeFrom, From: from, Subject: subject, Received: moment(m.ReceivedUnixMs), Bytes: m.RawBytes, Account: account,
		Client: m.Client, Helo: m.Helo, Ret: env.GetRet(), EnvID: env.GetEnvid(), UTF8: env.GetUtf8(), RequireTLS: env.GetRequireTls(), EightBit: env.GetEightBit(),
		Binary: env.GetBinary(), Entries: []admin.QueueEntry{}}
	if reader != nil && account != "" && !reader.Manages(account) {
		out.Account, out.Client, out.Helo = "", "", ""
	}
	var failed error
	err = v.QueueEntries(id, 0, func(e *storepb.QueueEntry) bool {
		if e.Message != id {
			return false
		}
		if !reader.hasEntry(e, m) {
			return true
		}
		var shown admin.QueueEntry
		shown, failed = queueEntry(v, e, m, servers, now)
		out.Entries = append(out.Entries, shown)
		return failed == nil
	})
	return out, errors.Join(err, failed)
}

// readerSees is who a message says that it is from, and its subject; "" where its header cannot be read.
func readerSees(v *state.View, m *storepb.QueueMessage) (from, subject string, err error) {
	email, err := v.Email(store.EmailID(m.Email))
	if err != nil {
		return "", "", fmt.Errorf("read the message %s: %w", m.QueueId, err)
	}
	s, err := mime.UnmarshalSummary(email.Summary)
	if err != nil {
		return "", "", nil
	}
	e, known := s.Envelope()
	if !known {
		return "", "", nil
	}
	if len(e.From) > 0 {
		a := e.From[0]
		from = strings.TrimSpace(mime.DecodeHeader(a.Name) + " <" + a.Mailbox + "@" + a.Host + ">")
	}
	return from, mime.DecodeHeader(e.Subject.Text), nil
}

// queueAction is what an administrator does with entries, and for which of them it makes sense.
type queueAction struct {
	action store.QueueAction
	fits   func(*storepb.QueueEntry) bool
}

var queueActions = map[string]queueAction{
	"retry":   {store.ActionRetry, func(e *storepb.QueueEntry) bool { return !e.Held && !e.Attempting }},
	"hold":    {store.ActionHold, func(e *storepb.QueueEntry) bool { return !e.Held || state.HeldByDomainAdmin(e) }}, // the site takes it over
	"release": {store.ActionRelease, func(e *storepb.QueueEntry) bool { return e.Held }},
	"bounce":  {store.ActionBounce, func(e *storepb.QueueEntry) bool { return !state.WaitsForNotice(e) }}, // what was delivered must not be reported as failed
	"delete":  {store.ActionDelete, func(*storepb.QueueEntry) bool { return true }},
}

// staysQuarantined: who releases or returns all that is held does not mean viruses. They must be chosen as such, or by their ids.
func staysQuarantined(e *storepb.QueueEntry, action store.QueueAction, f admin.QueueFilter) bool {
	return e.Held && e.Quarantined && !f.Quarantined && len(f.IDs) == 0 && (action == store.ActionRelease || action == store.ActionBounce)
}

// actOnQueue does a piece of an action, as one command.
func (a *API) actOnQueue(ctx context.Context, r admin.QueueActRequest) (out admin.QueueActed, err error) {
	act, ok := queueActions[r.Action]
	if !ok {
		return out, store.Errorf(store.ErrInvalid, "unknown queue action %q: choose retry, hold, release, bounce or delete", r.Action)
	}
	op := &storepb.QueueAdmin{Action: uint32(act.action), Who: r.Who, Reason: r.Reason}
	var outbox []outboxMessage
	err = a.scanned(ctx, r.Filter, func(s *queueScan, _ names) (err error) {
		s.tenant.sign(op)
		outbox = s.outbox
		out.Next, err = s.each(r.From, maxQueueScan, func(e *storepb.QueueEntry, m *storepb.QueueMessage) (bool, error) {
			switch {
			case isAfter(e, r.UpTo):
				return e.Message <= r.UpTo, nil
			case act.fits(e) && !staysQuarantined(e, act.action, r.Filter) && s.tenant.mayAct(act.action, e, m):
				op.Refs = append(op.Refs, &storepb.QueueRef{Message: e.Message, Number: e.Number, Epoch: e.Epoch})
			default:
				out.Skipped++
			}
			return len(op.Refs) < maxQueueAct, nil
		})
		if out.Next != nil && r.UpTo != 0 && out.Next.Message > r.UpTo {
			out.Next = nil
		}
		return err
	})
	if err == nil {
		err = a.actOnOutbox(ctx, outbox, op, &out)
	}
	if err != nil || len(op.Refs) == 0 {
		return out, err
	}
	return out, a.proposeAction(ctx, r, op, &out)
}

func (a *API) proposeAction(ctx context.Context, r admin.QueueActRequest, op *storepb.QueueAdmin, out *admin.QueueActed) error {
	res, err := a.cfg.Store.Propose(ctx, func(c *storepb.Command) { c.Op = &storepb.Command_QueueAdmin{QueueAdmin: op} })
	if err != nil {
		return fmt.Errorf("%s %d entries: %w", r.Action, len(op.Refs), err)
	}
	for _, code := range res.Codes {
		if err := state.CodeError(code); errors.Is(err, store.ErrNotFound) {
			out.Gone++
			continue
		} else if errors.Is(err, store.ErrDenied) { // the site has placed a hold since the scan
			out.Skipped++
			continue
		} else if err != nil {
			return fmt.Errorf("%s: %w", r.Action, err)
		}
		out.Done++
	}
	return nil
}
