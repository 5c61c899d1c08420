package renewal

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"slices"
	"time"

	"github.com/quorumail/quorumail/internal/task"
	storerecord "github.com/quorumail/quorumail/store/record"
)

const lookEvery = 500 * time.Millisecond

// Config is what a Service needs. Every field is required.
type Config struct {
	Store    Store
	Sealer   Sealer
	IsLeader func() bool
	// Names are those to certify, each once, the needed ones first. Where there are too many, the last ones are left out.
	Names func() ([]Name, error)
	// Shown tells from where this node has the certificate that it shows, and when that runs out.
	Shown func() (origin string, until time.Time)
	Zone  Zone
	// Notice is for how long a key must have been among PublicKeys before it is shown: TLSA records are made of those, and resolvers keep the records of before.
	Notice func() time.Duration

	Version string           // of the program
	Now     func() time.Time // should be right even where this machine's clock is not
	Metrics *Metrics
	Logger  *slog.Logger
}

// Store is the node's copy of the state; *replica.Replica is one.
type Store interface {
	storerecord.Store
}

// Sealer encrypts under the cluster's key. It should open as soon as the node starts, or clients are shown another certificate for a moment.
type Sealer interface {
	Seal(name string, secret []byte) ([]byte, error)
	Open(name string, sealed []byte) ([]byte, error)
}

// Zone is the cluster's own name server.
type Zone interface {
	// Holds tells whether a zone of ours has the name.
	Holds(name string) bool
	// Publish returns when all living nodes answer with the text. It expires by itself.
	Publish(ctx context.Context, name, txt string) error
	Withdraw(ctx context.Context, name, txt string) error
}

// Service is one node's part in having the certificate. It is safe for concurrent use.
type Service struct {
	cfg   Config
	shown shown
}

// New makes a Service. It asks no server before an administrator has named one.
func New(cfg Config) *Service {
	cfg.Logger = cfg.Logger.With("pkg", "renewal")
	return &Service{cfg: cfg}
}

// Run does what is due while this node leads, until ctx ends.
func (s *Service) Run(ctx context.Context) error {
	logged := ""
	task.OnLeader(ctx, lookEvery, s.cfg.IsLeader, s.step, func(err error) {
		if err.Error() != logged {
			logged = err.Error()
			s.cfg.Logger.Info("certificate renewal was interrupted", "err", err)
		}
	})
	return nil
}

// step does the next thing that the record calls for. A copy of it that is behind does no harm: nothing is ordered before it has been saved.
func (s *Service) step(ctx context.Context) error {
	r, err := s.local()
	if err != nil {
		return err
	}
	now := s.cfg.Now()
	switch {
	case r.forgetFuture(now):
		return s.save(ctx, r)
	case r.Stolen != nil && !r.exposed() && !now.Before(r.Stolen.NotBefore):
		return s.revoke(ctx, r)
	case !r.On:
		return nil
	}
	wanted, _, err := s.wanted(r)
	if err != nil {
		return err
	}
	j, found := r.next(wanted, now)
	switch {
	case found && !j.Trial && r.tooNew(now, s.cfg.Notice()):
	case found && !now.Before(r.earliest(j)):
		r.forgetOthers(wanted)
		return s.attempt(ctx, r, j)
	case r.leaf != nil && r.IssuedTo == r.Account && !now.Before(r.AskAgain):
		return s.askWhenToRenew(ctx, r)
	case !found && r.Hurried && !r.Forced && r.Error == "": // nothing is left of what an administrator waited for
		r.Hurried = false
		return s.save(ctx, r)
	}
	return nil
}

// next is the order under way, or else the one to place.
func (r *record) next(wanted []Name, now time.Time) (job, bool) {
	if r.Order != nil {
		return r.Order.job, true
	}
	return r.plan(wanted, now)
}

// wanted parts the names into those that fit into a certificate, and the rest. A new optional name pushes out none that clients may be using.
func (s *Service) wanted(r *record) (fitting, surplus []Name, err error) {
	all, err := s.cfg.Names()
	if len(all) <= r.room() {
		return all, nil, err
	}
	var first, last []Name
	for _, n := range all {
		if n.Needed || r.certifies(n.Host) {
			first = append(first, n)
		} else {
			last = append(last, n)
		}
	}
	all = slices.Concat(first, last)
	return all[:r.room()], all[r.room():], err
}

// room is how many names a certificate may have.
func (r *record) room() int { return cmp.Or(r.MaxNames, maxNames) }

func interrupted(ctx context.Context, err error) bool {
	return err != nil && (ctx.Err() != nil || errors.Is(err, errUnsaved))
}
