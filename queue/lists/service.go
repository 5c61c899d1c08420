package lists

import (
	"context"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/queue"
	"github.com/quorumail/quorumail/queue/approval"
	"github.com/quorumail/quorumail/queue/filter"
	"github.com/quorumail/quorumail/queue/filter/origin"
	"github.com/quorumail/quorumail/queue/letter"
	"github.com/quorumail/quorumail/queue/outbound"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// Store is this node's copy of the state.
type Store interface {
	record.Store
	letter.Store
}

// Site answers what a list needs to know about the origin of a message.
type Site interface {
	// Find checks SPF, DKIM and DMARC.
	Find(ctx context.Context, m *filter.Message) (*origin.Findings, error)
	// ProvedOnArrival reports whether this site's own header fields say that a stored message is
	// from a domain. A scanner may have broken the author's signature since.
	ProvedOnArrival(h mime.Header, queueID, domain string) bool
	// IsOwn reports whether a message comes from a user, a trusted network or the site itself.
	IsOwn(m *storepb.QueueMessage) bool
	// Signs reports whether the site has DKIM keys for a domain.
	Signs(domain string) bool
}

// Event is a change of a subscription that no logged-in user has asked for.
type Event struct {
	List, Member string
	Status       Status
}

// Config lists what a Service depends on. All fields but Limit are required.
type Config struct {
	Store     Store
	Site      Site
	Approvals *approval.Desk
	Letters   *letter.Sender
	// Postmaster returns who is notified if nobody else is responsible for a list.
	Postmaster func(context.Context) ([]state.Recipient, error)
	// Key returns the secret of bounce addresses and unsubscribe links, the same on all nodes.
	Key func() ([]byte, error)
	// WebURL returns the address of the webmail, or "" if there is none.
	WebURL func() string
	// Audit calls do, and records the event in the audit log.
	Audit func(ctx context.Context, e Event, do func() error) error
	// Limit is outbound.Limiter.LimitMembers.
	Limit func(context.Context, outbound.MemberCopies) error
	Now   func() time.Time
}

// Service implements queue.Lists and smtpd.Lists.
type Service struct{ cfg Config }

// New returns a Service. It must be called before cfg.Approvals is used.
func New(cfg Config) *Service {
	cfg.Approvals.Follow(approval.ListPost, func(v *state.View, r approval.Request) ([]store.AccountID, error) {
		l, err := Get(v, r.Topic)
		return l.Owners, store.IgnoreNotFound(err)
	})
	return &Service{cfg}
}

// Process implements queue.Lists.
func (s *Service) Process(ctx context.Context, m *queue.Message, e *storepb.QueueEntry, split queue.Splitter) (*queue.ListOutcome, error) {
	if store.ListStage(e.ListStage) == store.ListFanOut {
		return s.fanOut(ctx, m, e, split)
	}
	p, err := s.readPost(ctx, m)
	if err != nil {
		return nil, err
	}
	d, err := s.decide(ctx, e.Address, p)
	if err != nil {
		return nil, err
	}
	_, service, _ := store.CutListService(e.Address)
	switch {
	case service == "" && d.list.Address != "":
		out, err := s.takePost(ctx, e, p, d, split)
		if err == nil && out != nil && out.Result == store.AttemptFailed {
			err = s.reportNested(ctx, e, p, d.list, out.Reason)
		}
		return out, err
	case d.refusal != "":
		return p.fail(ctx, refused(d.refusal)), nil
	case service == store.ListOwner:
		return s.tellOwners(ctx, e, p, d.list, split)
	case service == store.ListLeave:
		return handled(i18n.Stored("mailing-list.left", "the member was unsubscribed")), s.unsubscribe(ctx, d.list.Address, d.member)
	}
	return handled(i18n.Stored("mailing-list.bounce-read", "read by the mailing list's bounce processing")), s.readBounce(ctx, d, p)
}

func refused(reason string) queue.Outcome {
	return queue.Outcome{Result: store.AttemptFailed, Code: 550, Status: "5.7.1", Reason: reason}
}

func handled(reason string) *queue.ListOutcome {
	return &queue.ListOutcome{Outcome: queue.Outcome{Result: store.AttemptDelivered, Code: 250, Status: "2.0.0", Reason: reason}, Silent: true}
}

// read calls f with a view that shows every acknowledged write.
func (s *Service) read(ctx context.Context, f func(*state.View) error) error {
	return record.Read(ctx, s.cfg.Store, f)
}

func refOf(e *storepb.QueueEntry) *storepb.QueueRef {
	return &storepb.QueueRef{Message: e.Message, Number: e.Number, Epoch: e.Epoch}
}
