package recall

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// maxSubmissions bounds the messages with one Message-ID that are looked at.
const maxSubmissions = 100

// identifying are the fields that tell a sender's messages apart. Some clients reuse a Message-ID,
// and the bodies cannot be compared, because a company signature changes them.
var identifying = []string{"message-id", "date", "subject", "to", "cc"}

// submission is one message that an account has submitted. A client may send it in several transactions.
type submission struct {
	account    uint64
	address    string
	queueIDs   []string
	recipients []string
	delivered  []store.AccountID // the accounts to which the recipients led at the time
	unixMs     int64             // of the first transaction
}

// transaction is what the trace and the queue have under one queue id.
type transaction struct {
	queueID   string
	accepted  *storepb.TraceEvent
	delivered []store.AccountID
	emails    []uint64      // its versions: a filter that changes a message creates another email
	headers   []mime.Header // of the versions that still exist
}

// findSubmission fills in the transactions in which sub's account sent the selected message.
func (s *Service) findSubmission(ctx context.Context, v *state.View, sub *submission, selected mime.Header) error {
	messageID := bareID(selected.Get("Message-ID"))
	if messageID == "" {
		return jmap.Fail("invalidArguments", "the message cannot be recalled, because this copy has no Message-ID")
	}
	all, err := s.transactions(ctx, v, sub.account, messageID)
	if err != nil {
		return err
	}
	chosen := choose(all, selected, isSame)
	if len(chosen) == 0 {
		chosen = choose(all, selected, isTagged)
	}
	if len(chosen) == 0 {
		return jmap.Fail("notFound", "this account did not send the message, or sent it too long ago")
	}
	sub.unixMs = chosen[0].accepted.UnixMs
	for _, t := range chosen {
		sub.queueIDs, sub.unixMs = append(sub.queueIDs, t.queueID), min(sub.unixMs, t.accepted.UnixMs)
		sub.recipients, sub.delivered = append(sub.recipients, t.accepted.Origin.Recipients...), append(sub.delivered, t.delivered...)
	}
	slices.Sort(sub.recipients)
	slices.Sort(sub.delivered)
	sub.recipients, sub.delivered = slices.Compact(sub.recipients), slices.Compact(sub.delivered)
	return nil
}

// choose returns the transactions that have the selected message. It includes those of which no copy
// is left to compare: there is nothing to remove, and their recipients belong in the result.
func choose(all []*transaction, selected mime.Header, matches func(selected, sent mime.Header) bool) []*transaction {
	return slices.DeleteFunc(slices.Clone(all), func(t *transaction) bool {
		return len(t.headers) > 0 && !slices.ContainsFunc(t.headers, func(sent mime.Header) bool { return matches(selected, sent) })
	})
}

func isSame(selected, sent mime.Header) bool {
	return isTagged(selected, sent) && foldSubject(sent.Get("Subject")) == foldSubject(selected.Get("Subject"))
}

// isTagged is isSame for a message to whose subject a filter may have added a tag.
func isTagged(selected, sent mime.Header) bool {
	same := func(name string) bool { return foldSubject(selected.Get(name)) == foldSubject(sent.Get(name)) }
	return (selected.Get("Date") == "" || same("Date")) && // submission adds a missing Date
		same("To") && same("Cc") && strings.Contains(foldSubject(sent.Get("Subject")), foldSubject(selected.Get("Subject")))
}

// transactions trusts only the trace of the acceptance, which names the account that had logged in.
// Anybody can copy a From field or a Message-ID.
func (s *Service) transactions(ctx context.Context, v *state.View, account uint64, messageID string) (list []*transaction, _ error) {
	ids, err := v.TracesAbout(messageID, maxSubmissions)
	if err != nil {
		return nil, err
	}
	for _, id := range ids {
		t, err := readTrace(v, id)
		if err != nil {
			return nil, err
		}
		if origin := t.accepted.GetOrigin(); origin.GetAccount() == account && bareID(origin.GetMessageId()) == messageID {
			if err := s.readHeaders(ctx, v, t); err != nil {
				return nil, err
			}
			list = append(list, t)
		}
	}
	return list, nil
}

// readTrace counts only the deliveries to the sender's own recipients. Forwarded copies and the posts
// of a mailing list continue the same trace.
func readTrace(v *state.View, queueID string) (_ *transaction, failed error) {
	t := &transaction{queueID: queueID}
	err := v.TraceOf(queueID, func(e *storepb.TraceEvent) bool {
		if t.accepted == nil && e.Kind == "accepted" {
			t.accepted = e
		}
		for _, p := range e.Placed {
			t.emails = append(t.emails, p.Email)
		}
		if e == t.accepted || e.Kind == "routed" && slices.Contains(t.accepted.GetOrigin().GetRecipients(), e.Address) {
			failed = t.addDelivered(v, e)
		}
		return failed == nil
	})
	return t, errors.Join(err, failed)
}

// addDelivered adds the accounts for which an event stored or queued the message.
func (t *transaction) addDelivered(v *state.View, e *storepb.TraceEvent) error {
	for _, p := range e.Placed {
		t.delivered = append(t.delivered, store.AccountID(p.Account))
	}
	for _, entry := range e.Queued {
		if address, local := strings.CutPrefix(entry, store.QueueLocal.String()+": "); local {
			if a, err := v.AccountByAddress(address); err == nil {
				t.delivered = append(t.delivered, store.AccountID(a.Id))
			} else if !errors.Is(err, store.ErrNotFound) {
				return err
			}
		}
	}
	return nil
}

func (s *Service) readHeaders(ctx context.Context, v *state.View, t *transaction) error {
	entries, err := v.SubmittedEntries(store.AccountID(t.accepted.Origin.Account), t.queueID)
	if err != nil {
		return err
	}
	for _, e := range entries {
		m, err := v.QueueMessage(e.Message)
		if err != nil {
			return err
		}
		t.emails = append(t.emails, m.Email)
	}
	slices.Sort(t.emails)
	for _, id := range slices.Compact(t.emails) {
		e, err := v.Email(store.EmailID(id))
		if errors.Is(err, store.ErrNotFound) {
			continue
		} else if err != nil {
			return err
		}
		h, err := s.headerOf(ctx, e, identifying...)
		if err != nil {
			return err
		}
		t.headers = append(t.headers, h)
	}
	return nil
}
