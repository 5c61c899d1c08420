package rules

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/quorumail/quorumail/protocol/sieve/scripts"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/queue"
	"github.com/quorumail/quorumail/queue/filter"
	"github.com/quorumail/quorumail/queue/letter"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// Store is this node's copy of the state.
type Store interface {
	View() *state.View
	ReadBarrier(ctx context.Context) error
	// PutBody stores what write writes, and notes in c what a command must say of it.
	PutBody(ctx context.Context, c *storepb.RuledCopy, write func(io.Writer) error) error
}

// Directory knows the site's addresses.
type Directory interface {
	// Resolve lists who is behind an address; local is false when its domain is another site's. store.ErrNotFound: it is ours, and nobody is.
	Resolve(ctx context.Context, address smtp.Address) (boxes []state.Recipient, local bool, err error)
	Postmaster(ctx context.Context) ([]state.Recipient, error)
	MaySendAs(ctx context.Context, account store.AccountID, address smtp.Address) (bool, error)
}

// Limiter says whether an account's rules may write to an address at another site, and counts that. answer: it wrote first.
type Limiter interface {
	Permits(ctx context.Context, account store.AccountID, to smtp.Address, answer bool) (bool, error)
}

// Sorter runs rules. All fields but Restrictions, Scan, Members, Budget, Rate and SizeLimit are required.
type Sorter struct {
	Store     Store
	Scripts   *scripts.Keeper
	Directory Directory
	Limiter   Limiter
	Policy    func() filter.Chain // the site's, as it is now
	Letters   *letter.Sender      // also this node's name, and its clock
	Version   string              // of the program
	Metrics   *Metrics
	Logger    *slog.Logger

	// Zone is the site's time zone. With that of the machine, nodes would decide differently.
	Zone func() *time.Location

	// Restrictions may be nil.
	Restrictions Restrictions

	// Members returns the check of the final recipients of what a rule sends, or nil.
	Members func(context.Context, *filter.Message) queue.MemberCheck

	// Scan asks the policy, the attachment check and the scanners, as for a submission. Nil: only Policy is asked.
	Scan func(context.Context, *filter.Message) (filter.Verdict, error)
	// Budget records how many copies of a message each recipient got from rules. Nil: they are not counted.
	Budget Proposer
	// Rate counts recipients against smtp.rate_per_account, and reports whether they are within it.
	Rate interface{ Take(key string, n int) bool }
	// SizeLimit returns smtp.max_message_bytes.
	SizeLimit func() int64

	slow sync.Map // of the accounts whose last run took over slowRun
}

// delivery is a message on its way to one account.
type delivery struct {
	message *storepb.QueueMessage // its envelope, whether or not it waits
	content *io.SectionReader
	account store.AccountID
	to      string // the recipient as the sender named it
	mailbox uint64 // where it goes without rules; 0: INBOX
	junk    bool
	notify  store.Notify
	shared  bool // other recipients wait for the same command
	taken   bool // its sender has the 250

	forwardedAs string // identifies the queue entry of a forwarded copy; "" for the original
}

const (
	// sortTime is how long a client, and so the other recipients, wait for rules.
	sortTime = 2 * time.Second
	// slowRun is how long an account's rules may take if others are to wait for them the next time, too.
	slowRun = 200 * time.Millisecond
	// atOnce is for how many recipients of a message rules run side by side.
	atOnce = 4
	// maxRulingBytes leaves a command room for a short body.
	maxRulingBytes = state.MaxCommandBytes - 96<<10
)

// Exist tells whether any of the recipients may have rules. A wrong no costs only time: Apply knows better.
func (s *Sorter) Exist(boxes []state.Recipient) bool {
	v := s.Store.View()
	defer v.Close()
	return slices.ContainsFunc(boxes, func(b state.Recipient) bool {
		if b.Remote {
			return false
		}
		revision, _ := v.RulesRevision(b.Account)
		return revision != 0
	})
}

// Sort completes the Ruling that each target of msg has. Those for whom there is no time, or no room in the command, get store.RulingLater.
func (s *Sorter) Sort(ctx context.Context, msg *storepb.AddMessage, content *io.SectionReader) {
	ctx, cancel := context.WithTimeout(ctx, sortTime)
	defer cancel()
	o := msg.Origin
	m := &storepb.QueueMessage{QueueId: msg.QueueId, EnvelopeFrom: msg.EnvelopeFrom, Account: o.GetAccount(), Client: o.GetClient()}
	barrier := sync.OnceValue(func() error { return s.Store.ReadBarrier(ctx) })
	var room, next atomic.Int64
	room.Store(int64(maxRulingBytes - proto.Size(msg)))
	work := func() {
		for i := next.Add(1); i <= int64(len(msg.Targets)); i = next.Add(1) {
			t := msg.Targets[i-1]
			r, err := s.rule(ctx, barrier, delivery{message: m, content: content, account: store.AccountID(t.Account), to: t.Recipient, mailbox: t.Mailbox,
				junk: t.Ruling.Junk, notify: store.Notify(t.Ruling.Notify), shared: len(msg.Targets)+len(msg.Queued) > 1})
			if size := int64(proto.Size(r)); err != nil || size > 0 && room.Add(-size) < 0 {
				room.Add(size)
				s.Metrics.Runs.WithLabelValues("later").Inc()
				s.Logger.Debug("deferred Sieve filters to the queue", "pkg", "rules", "msg", msg.QueueId, "account", state.LogAccount(s.Store.View, store.AccountID(t.Account)), "err", err)
				r = &storepb.Ruling{Kind: uint32(store.RulingLater)}
			}
			proto.Merge(t.Ruling, r)
		}
	}
	var others sync.WaitGroup
	for range min(atOnce, len(msg.Targets)) - 1 {
		others.Go(work)
	}
	work()
	others.Wait()
}

// Rule rules on an entry of the queue "local". An error is never the fault of a script: it is worth another try.
func (s *Sorter) Rule(ctx context.Context, m *storepb.QueueMessage, e *storepb.QueueEntry, content *io.SectionReader) (*storepb.Ruling, error) {
	d := delivery{message: m, content: content, account: store.AccountID(e.Account), to: cmp.Or(e.Original, e.Address), mailbox: e.Mailbox, junk: e.Junk,
		notify: store.Notify(e.Notify), taken: true}
	if len(m.Via) > 0 { // Original is who forwards it
		d.to, d.forwardedAs = e.Address, fmt.Sprint(e.Message, e.Number)
	}
	return s.rule(ctx, func() error { return s.Store.ReadBarrier(ctx) }, d)
}

// rule passes the barrier before any script runs: it may ask for a folder that was made at another node a moment ago.
func (s *Sorter) rule(ctx context.Context, barrier func() error, d delivery) (*storepb.Ruling, error) {
	if revision, idle, err := s.idle(ctx, d.account); idle || err != nil {
		return &storepb.Ruling{Revision: revision}, err
	}
	if _, slow := s.slow.Load(d.account); slow && d.shared {
		return nil, errSlow
	}
	if err := barrier(); err != nil {
		return nil, err
	}
	v := s.Store.View()
	defer v.Close()
	defer s.noteTime(d.account, s.Letters.Now())
	r, err := s.newRun(ctx, v, d)
	if err != nil {
		return nil, err
	}
	if err := r.decide(ctx); err != nil {
		return nil, fmt.Errorf("run the filters of %s: %w", r.owner.Address, err)
	}
	if r.failure != nil {
		s.Metrics.Runs.WithLabelValues("failed").Inc()
	} else {
		s.Metrics.Runs.WithLabelValues("done").Inc()
	}
	return r.ruling, nil
}

var errSlow = errors.New("the account's filters were slow on their last run")

func (s *Sorter) noteTime(account store.AccountID, began time.Time) {
	took := s.Letters.Now().Sub(began)
	if s.Metrics.Seconds.Observe(took.Seconds()); took > slowRun {
		s.slow.Store(account, true)
	} else {
		s.slow.Delete(account)
	}
}

// idle tells whether no script is in force for an account.
func (s *Sorter) idle(ctx context.Context, account store.AccountID) (revision uint64, idle bool, err error) {
	v := s.Store.View()
	defer v.Close()
	if revision, err = v.RulesRevision(account); revision == 0 {
		return 0, true, err
	}
	if err := ctx.Err(); err != nil {
		return 0, false, err
	}
	plan, err := s.Scripts.ToRun(v, account)
	return revision, plan.Empty(), err
}
