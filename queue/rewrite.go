package queue

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/pipeline"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// rewrite makes of a message what the checks change in it, and puts that in its place in one step. Messages with a mark take the same way: their entries
// come anew, and say so.
func (m *Manager) rewrite(ctx, writing context.Context, msg *Message, items []*activeEntry, v Verdict) error {
	unchecked := v.Hold && v.Unchecked
	if unchecked { // the checks will see it as it came
		v = Verdict{Hold: true, Reason: v.Reason}
	}
	wait := pipeline.Wait{Filtered: true, Unchecked: unchecked, Held: v.Hold, Quarantined: v.Quarantine, Junk: v.Junk}
	op := &storepb.AddMessage{QueueId: msg.QueueId, EnvelopeFrom: msg.EnvelopeFrom, Envelope: msg.Envelope,
		Origin: &storepb.Origin{Client: msg.Client, Helo: msg.Helo, Account: msg.Account, MessageId: msg.MessageId, Listener: "checks", Checks: clip(v.Reason, 900)}}
	forged := msg.Account == 0 && (v.Junk || v.Quarantine) // as likely as not, so its sender gets no DSN
	for _, it := range items {
		address, err := m.addresseeOf(it.entry) // the new entry counts as accepted now
		if errors.Is(err, store.ErrNotFound) {
			if err := m.failRemoved(writing, it, forged); err != nil {
				return err
			}
			continue
		} else if err != nil {
			return err
		}
		op.Ends = append(op.Ends, &storepb.QueueEnd{Ref: refOf(it.entry), Moved: true})
		e := wait.Entry(address, it.entry.Orcpt, store.Notify(it.entry.Notify))
		e.Original, e.Warned = it.entry.Original, it.entry.Warned
		if forged && e.Junk {
			e.Notify = uint32(store.NotifyNever)
		}
		if e.Held {
			e.Reason = clip(v.Reason, 900)
		}
		op.Queued = append(op.Queued, e)
	}
	if len(op.Queued) == 0 {
		return nil
	}
	_, err := m.cfg.Store.AddMessage(ctx, op, func(w io.Writer) error {
		body, err := msg.Open(ctx)
		if err != nil {
			return err
		}
		defer body.Close()
		return withHeaders(w, body, v.Headers, v.Changes)
	})
	if err != nil {
		return fmt.Errorf("apply the filtering result to %s: %w", msg.QueueId, err)
	}
	return nil
}

// failRemoved ends an entry whose account was removed. With silent set, no bounce is sent.
func (m *Manager) failRemoved(writing context.Context, it *activeEntry, silent bool) error {
	if !silent {
		return m.failUnknown(writing, it)
	}
	return m.recordOutcomes(writing, []*storepb.QueueOutcome{{Ref: refOf(it.entry), Result: uint32(store.AttemptFailed), Code: 550, Status: "5.1.1",
		Reason: i18n.Stored("delivery.account-removed", "the account was removed")}})
}

// withHeaders copies a message with fields on top, and with changes of those that it came with; Return-Path stays the first.
func withHeaders(w io.Writer, body io.Reader, headers []string, changes []mime.HeaderChange) error {
	returnPath, received, rest, err := cutTrace(body)
	if err != nil {
		return err
	}
	_, err = io.Copy(w, io.MultiReader(strings.NewReader(returnPath+strings.Join(headers, "")+received), mime.ChangeHeader(rest, changes)))
	return err
}

// maxTraceBytes is more than our Return-Path and Received take.
const maxTraceBytes = 8 << 10

// cutTrace takes off the two fields that an unjudged message got when it was taken (RFC 5321 §4.4).
func cutTrace(body io.Reader) (returnPath, received string, rest io.Reader, err error) {
	top, err := io.ReadAll(io.LimitReader(body, maxTraceBytes))
	if err != nil {
		return "", "", nil, err
	}
	if h := mime.ParseHeader(top); len(h) > 0 && h[0].Name == "Return-Path" {
		if returnPath = string(h[0].Raw); len(h) > 1 && h[1].Name == "Received" {
			received = string(h[1].Raw)
		}
	}
	return returnPath, received, io.MultiReader(bytes.NewReader(top[len(returnPath)+len(received):]), body), nil
}
