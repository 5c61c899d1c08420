package queue

import (
	"cmp"
	"context"
	"errors"
	"io"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/bodywait"
	"github.com/quorumail/quorumail/store/storepb"
)

// Rules are the recipients' own.
type Rules interface {
	// Rule says what becomes of the message of an entry of the queue "local". After an error it is asked again.
	Rule(ctx context.Context, m *storepb.QueueMessage, e *storepb.QueueEntry, content *io.SectionReader) (*storepb.Ruling, error)
	// ForwardFailed hears that a message which rules forwarded has not reached an entry's recipient, and will not.
	ForwardFailed(ctx context.Context, m *storepb.QueueMessage, e *storepb.QueueEntry, reason string) error
}

// ruledAtOnce is for how many accounts one job runs rules side by side.
const ruledAtOnce = 4

// placeLocal puts messages into mailboxes that could not take them before, or whose rules have not run. Nobody without rules waits for another's.
func (m *Manager) placeLocal(ctx, writing context.Context, items []*activeEntry) error {
	plain, ruled := m.splitByRules(items)
	failed := m.place(ctx, writing, plain, nil)
	var accounts errgroup.Group
	accounts.SetLimit(ruledAtOnce)
	for _, list := range ruled {
		accounts.Go(func() (failed error) {
			for _, it := range list { // in their order
				failed = cmp.Or(m.placeRuled(ctx, writing, it), failed)
			}
			return failed
		})
	}
	return errors.Join(failed, accounts.Wait())
}

// splitByRules finds the entries whose rules can run now, by account. Where it errs, the state refuses the placing.
func (m *Manager) splitByRules(items []*activeEntry) (plain []*activeEntry, ruled map[store.AccountID][]*activeEntry) {
	v := m.cfg.Store.View()
	defer v.Close()
	ruled = map[store.AccountID][]*activeEntry{}
	for _, it := range items {
		id := store.AccountID(it.entry.Account)
		revision, _ := v.RulesRevision(id)
		if a, err := v.Account(id); err != nil || a.Suspended || revision == 0 || m.cfg.Rules == nil {
			plain = append(plain, it)
		} else {
			ruled[id] = append(ruled[id], it)
		}
	}
	return plain, ruled
}

func (m *Manager) placeRuled(ctx, writing context.Context, it *activeEntry) error {
	ruling, err := m.rule(ctx, it.entry)
	switch {
	case err == nil:
		return m.place(ctx, writing, []*activeEntry{it}, ruling)
	case errors.Is(err, bodywait.ErrUnavailable):
		return m.deferUnavailable(writing, []*activeEntry{it}, err)
	case passing(err) || errors.Is(ctx.Err(), context.Canceled):
		return err
	}
	return m.deferAll(writing, []*activeEntry{it}, i18n.Stored("delivery.filters-failed", "failed to run the recipient's filters: %s", err.Error()))
}

func (m *Manager) rule(ctx context.Context, e *storepb.QueueEntry) (*storepb.Ruling, error) {
	msg, err := m.message(e.Message)
	if err != nil {
		return nil, err
	}
	body, err := msg.Open(ctx)
	if err != nil {
		return nil, err
	}
	defer body.Close()
	content, ok := body.(io.ReaderAt)
	if !ok {
		return nil, errors.New("the message store does not support random access")
	}
	return m.cfg.Rules.Rule(ctx, msg.QueueMessage, e, io.NewSectionReader(content, 0, msg.RawBytes))
}

// failedForward is a recipient of a forward who is given up.
type failedForward struct {
	message *storepb.QueueMessage
	entry   *storepb.QueueEntry
	reason  string
}

// failedForwards must be asked before the outcomes are written, which may end their entries.
func (m *Manager) failedForwards(outcomes []*storepb.QueueOutcome) (list []failedForward) {
	v := m.cfg.Store.View()
	defer v.Close()
	for _, o := range outcomes {
		if store.AttemptResult(o.Result) != store.AttemptFailed || m.cfg.Rules == nil {
			continue
		}
		msg, err := v.QueueMessage(o.Ref.Message)
		if err != nil || len(msg.Via) == 0 {
			continue
		}
		if e, err := v.QueueEntry(o.Ref.Message, o.Ref.Number); err == nil {
			list = append(list, failedForward{msg, e, Outcome{Code: o.Code, Status: o.Status, Reason: o.Reason}.answer()})
		}
	}
	return list
}

// tellForwardersTime bounds how long a job waits for letters about its forwards.
const tellForwardersTime = 10 * time.Second

// tellForwarders is not tried again, for no mail depends on it: if it fails, or the node dies before it, the next forward that fails brings the letter.
func (m *Manager) tellForwarders(ctx context.Context, list []failedForward) {
	ctx, cancel := context.WithTimeout(ctx, tellForwardersTime)
	defer cancel()
	for _, f := range list {
		if err := m.cfg.Rules.ForwardFailed(ctx, f.message, f.entry, f.reason); err != nil {
			m.cfg.Logger.Warn("failed to send the notification about a failed forward", "msg", f.message.QueueId, "err", err)
		}
	}
}
