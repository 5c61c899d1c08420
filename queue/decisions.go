package queue

import (
	"context"
	"io"
	"strings"

	"github.com/quorumail/quorumail/internal/pipeline"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
)

// maxDecisionHeaderBytes is as much of a header as the spam filter reads.
const maxDecisionHeaderBytes = 256 << 10

// decider looks up the recipients' decisions about the sender of one message. A queue entry names
// an address, which may be a group, so it cannot store a result for each account.
type decider struct {
	lookup func(mime.Header, []state.Recipient) (map[store.AccountID]bool, []string)
	header mime.Header
}

// newDecider reads the message's header. If that fails, the filters' verdict applies to everyone.
func (m *Manager) newDecider(ctx context.Context, msg *Message) decider {
	if m.cfg.SenderDecisions == nil {
		return decider{}
	}
	var header mime.Header
	body, err := msg.Open(ctx)
	if err == nil {
		defer body.Close()
		header, err = mime.ReadHeader(io.LimitReader(body, maxDecisionHeaderBytes))
	}
	if err != nil {
		m.cfg.Logger.Warn("failed to read a queued message; ignoring its recipients' allowed and blocked senders", "msg", msg.QueueId, "err", err)
		return decider{}
	}
	return decider{m.cfg.SenderDecisions, header}
}

// junkPolicy decides which of the accounts behind one address get a message in Junk.
type junkPolicy struct {
	decider
	junk  bool     // the filters' verdict
	notes []string // set by apply, for the trace
}

// apply returns the recipients with their Junk folders where those are due.
func (p *junkPolicy) apply(boxes []state.Recipient, folder func(store.AccountID) store.MailboxID) []state.Recipient {
	if folder == nil {
		return boxes
	}
	var decided map[store.AccountID]bool
	if p.lookup != nil {
		decided, p.notes = p.lookup(p.header, boxes)
	}
	return pipeline.Junk{Verdict: p.junk, Except: decided}.File(boxes, folder)
}

// reason returns the trace text: the decisions that applied, and the filters' own reason.
func (p *junkPolicy) reason(filters string) string {
	return strings.TrimSuffix(strings.Join(append(p.notes, filters), "; "), "; ")
}
