package survey

import (
	"context"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/quorumail/quorumail/ops/health"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/queue"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

const (
	// refusalsInARow tell a refusal of the site from that of one message.
	refusalsInARow = 3
	// refusalsKept is how long a domain to which nothing more is sent counts as refusing.
	refusalsKept = 24 * time.Hour
	// maxRefusing bounds the domains that are remembered; further ones are not.
	maxRefusing = 100
)

// Refusals is a queue.Sender that notices domains which refuse message after message for reasons of policy (RFC 3463 §3.8), as they do when the site
// is on a block list. Such mail leaves the queue at once, so no look at the queue finds it.
type Refusals struct {
	queue.Sender

	mu      sync.Mutex
	domains map[string]refusal // guarded by mu
}

type refusal struct {
	messages int
	queueID  string // of the last one
	at       time.Time
	reply    string
}

// Send implements queue.Sender.
func (r *Refusals) Send(ctx context.Context, m *queue.Message, recipients []*storepb.QueueEntry) []queue.Outcome {
	outcomes := r.Sender.Send(ctx, m, recipients)
	r.mu.Lock()
	defer r.mu.Unlock()
	for i, o := range outcomes {
		switch domain := smtp.DomainOf(recipients[i].Address); {
		case o.Result == store.AttemptDelivered:
			delete(r.domains, domain)
		case o.Result == store.AttemptFailed && o.Code != 0 && o.Reached && strings.HasPrefix(o.Status, "5.7."):
			r.note(domain, m.QueueId, o)
		}
	}
	return outcomes
}

func (r *Refusals) note(domain, queueID string, o queue.Outcome) {
	if r.domains == nil {
		r.domains = map[string]refusal{}
	}
	if before, known := r.domains[domain]; before.queueID != queueID && (known || len(r.domains) < maxRefusing) {
		r.domains[domain] = refusal{before.messages + 1, queueID, time.Now(), reply(o.Code, o.Status, o.Reason)}
	}
}

// Findings name those domains.
func (r *Refusals) Findings() (out []health.Finding) {
	r.mu.Lock()
	defer r.mu.Unlock()
	maps.DeleteFunc(r.domains, func(_ string, last refusal) bool { return time.Since(last.at) > refusalsKept })
	for _, domain := range slices.Sorted(maps.Keys(r.domains)) {
		if last := r.domains[domain]; last.messages >= refusalsInARow {
			out = append(out, health.DestinationRefuses(domain, last.reply))
		}
	}
	return out
}
