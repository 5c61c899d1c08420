package queue

import (
	"context"
	"io"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/queue/route"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// relayedFieldWindow is how much of a message is searched for smtp.RelayedField. The old server adds only
// a few fields above it. Beyond that, the limit on Received fields ends a loop.
const relayedFieldWindow = 256 << 10

// handToOldServer sends a message by a split delivery route. During a migration both servers relay
// what they do not know, so mail for an address that exists on neither comes back. It then bounces
// here, for that recipient only. Each recipient has a transaction of its own, because the marker
// would otherwise reveal blind copies.
func (s *Mail) handToOldServer(ctx context.Context, plan route.Plan, m *Message, entries []*storepb.QueueEntry) []Outcome {
	relayed, err := relayedTo(ctx, m)
	if err != nil {
		return all(entries, localError(err))
	}
	out := make([]Outcome, len(entries))
	for i, e := range entries {
		switch {
		case slices.ContainsFunc(relayed, func(to string) bool { return strings.EqualFold(to, e.Address) }):
			out[i] = Outcome{Result: store.AttemptFailed, Code: 550, Status: "5.1.1",
				Reason: i18n.Stored("delivery.split-loop", "neither the old nor the new mail server of the domain has a mailbox for %s", e.Address)}
		case i > 0 && out[i-1].HostDown:
			out[i] = out[i-1]
		default:
			out[i] = s.hand(ctx, plan, m, passedBy(e), entries[i:i+1])[0]
		}
	}
	return out
}

func relayedTo(ctx context.Context, m *Message) (addresses []string, err error) {
	body, err := m.Open(ctx)
	if err != nil {
		return nil, err
	}
	defer body.Close()
	top, err := io.ReadAll(io.LimitReader(body, relayedFieldWindow))
	for _, value := range mime.ParseHeader(top).Values(smtp.RelayedField) {
		addresses = append(addresses, mime.DecodeHeader(strings.TrimSpace(value)))
	}
	return addresses, err
}
