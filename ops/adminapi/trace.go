package adminapi

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// maxTraceEvents bounds what is told of one message: the last so many.
const maxTraceEvents = 10_000

// trace finds messages by what an administrator knows of them. store.ErrNotFound.
func (a *API) trace(ctx context.Context, r admin.TraceRequest) (out []admin.Trace, err error) {
	limit := r.Limit
	if limit <= 0 || limit > admin.MaxTraces {
		limit = admin.DefaultTraces
	}
	err = a.read(ctx, func(v *state.View) error {
		servers, err := serverNames(v)
		if err != nil {
			return err
		}
		reader := tenantOf(ctx, v)
		if out, err = tracesOf(v, reader, []string{strings.TrimSpace(r.What)}, r.Last, servers); err != nil || len(out) > 0 {
			return err
		}
		foreign, searched := reader != nil && !reader.Manages(r.What), limit
		if foreign { // most of what is found may be others'
			searched = admin.MaxTraces
		}
		ids, err := traceIDs(v, r.What, searched)
		if err != nil {
			return err
		}
		out, err = tracesOf(v, reader, ids, r.Last, servers)
		out = slices.DeleteFunc(out, func(t admin.Trace) bool { return foreign && !mentions(t, r.What) })
		return err
	})
	if err == nil && len(out) == 0 {
		err = i18n.Errorf(store.ErrNotFound, "queue-admin.no-trace", "no message matches the queue ID, Message-ID or address %q; traces expire (trace.keep_days)", r.What)
	}
	out = out[max(0, len(out)-limit):]
	return out, err
}

// traceIDs are the queue ids of the messages that an address or a Message-ID has to do with.
func traceIDs(v *state.View, what string, limit int) ([]string, error) {
	ids, err := v.TracesAbout(what, limit)
	if err != nil {
		return nil, fmt.Errorf("search the traces: %w", err)
	}
	a, err := smtp.ParseAddress(strings.Trim(what, "<> "))
	if err != nil {
		return ids, nil // a Message-ID need not be an address
	}
	addresses, err := withAliasDomains(v, a.Canonical())
	if err != nil {
		return nil, err
	}
	for _, address := range addresses {
		more, err := v.TracesAbout(address, limit)
		if err != nil {
			return nil, fmt.Errorf("search the traces: %w", err)
		}
		ids = append(ids, slices.DeleteFunc(more, func(id string) bool { return slices.Contains(ids, id) })...)
	}
	return ids, nil
}

// withAliasDomains returns a canonical address, and the same at each alias domain of its domain.
func withAliasDomains(v *state.View, address string) ([]string, error) {
	aliases, err := v.AliasDomains()
	addresses := []string{address}
	for alias, primary := range aliases {
		if local, ok := strings.CutSuffix(address, "@"+primary); ok {
			addresses = append(addresses, local+"@"+alias)
		}
	}
	return addresses, err
}

// tracesOf are the stories of messages, the newest last.
func tracesOf(v *state.View, reader *tenant, ids []string, last int, servers names) ([]admin.Trace, error) {
	var out []admin.Trace
	for _, id := range ids {
		t, err := traceOf(v, reader, id, last, servers)
		if err != nil {
			return nil, err
		}
		if len(t.Events) > 0 {
			out = append(out, t)
		}
	}
	slices.SortStableFunc(out, func(a, b admin.Trace) int { return a.Events[0].Time.Compare(b.Events[0].Time) })
	return out, nil
}

// traceOf is the story of the message with a queue id, without events when there is none.
func traceOf(v *state.View, reader *tenant, queueID string, last int, servers names) (admin.Trace, error) {
	if last <= 0 || last > maxTraceEvents {
		last = maxTraceEvents
	}
	t := admin.Trace{QueueID: queueID, Events: []admin.TraceEvent{}}
	filter := traceFilter{tenant: reader}
	var failed error
	err := v.TraceOf(queueID, func(e *storepb.TraceEvent) bool {
		var shown admin.TraceEvent
		shown, failed = traceEvent(v, e, servers)
		if filter.keep(&shown) {
			t.Events = append(t.Events, shown)
		}
		if len(t.Events) >= 2*last { // not at each event: that would copy them all each time
			dropEvents(&t, last)
		}
		return failed == nil
	})
	dropEvents(&t, last)
	if err := errors.Join(err, failed); err != nil {
		return t, fmt.Errorf("read the trace of %s: %w", queueID, err)
	}
	return t, nil
}

// dropEvents leaves the last events, and counts those before.
func dropEvents(t *admin.Trace, last int) {
	over := max(0, len(t.Events)-last)
	t.Events, t.Omitted = slices.Delete(t.Events, 0, over), t.Omitted+over
}

func traceEvent(v *state.View, e *storepb.TraceEvent, servers names) (admin.TraceEvent, error) {
	out := admin.TraceEvent{Time: moment(e.UnixMs), Node: servers.of(e.Server), Kind: e.Kind, Address: e.Address, Text: e.Text, Peer: e.Peer, Code: e.Code, Attempt: e.Attempt,
		Related: e.Related, Bytes: e.RawBytes, Queued: e.Queued}
	if o := e.Origin; o != nil {
		out.Client, out.Helo, out.TLS, out.Listener, out.MessageID, out.Recipients, out.Checks = o.Client, o.Helo, o.Tls, o.Listener, o.MessageId, o.Recipients, o.Checks
		if out.Account = o.AccountAddress; out.Account == "" {
			var err error
			if out.Account, err = addressOf(v, o.Account); err != nil {
				return out, err
			}
		}
	}
	if e.Kind == "accepted" || e.Kind == "refused" {
		out.Sender = &e.EnvelopeFrom
	}
	for _, p := range e.Placed {
		place, err := tracePlace(v, p)
		if err != nil {
			return out, err
		}
		out.Placed = append(out.Placed, place)
	}
	return out, nil
}

func tracePlace(v *state.View, p *storepb.PlacedMessage) (admin.TracePlace, error) {
	out := admin.TracePlace{UID: p.Uid}
	var err error
	if out.Account, err = addressOf(v, p.Account); err != nil {
		return out, err
	}
	if err := state.CodeError(p.Code); err != nil {
		out.Error = err.Error()
	}
	mb, err := v.Mailbox(store.AccountID(p.Account), store.MailboxID(p.Mailbox))
	switch {
	case errors.Is(err, store.ErrNotFound):
		out.Mailbox = "(deleted folder)"
		if p.Mailbox == 0 {
			out.Mailbox = "INBOX"
		}
		return out, nil
	case err != nil:
		return out, fmt.Errorf("read a mailbox: %w", err)
	}
	out.Mailbox = mb.Name
	return out, nil
}
