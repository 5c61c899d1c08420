package retention

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/replica"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// StepInterval is how often the leader calls Step.
const StepInterval = time.Minute

const (
	// passInterval separates the starts of passes, unless a rule is saved.
	passInterval = 6 * time.Hour

	// A step ends when it reaches one of these limits.
	stepAccounts = 1000
	stepExamined = 2_000_000
	stepDeleted  = 50_000

	// commandMessages bounds the messages that one command expunges.
	commandMessages = 1000
)

// step is the work of one call of Step.
type step struct {
	*Service
	progress          progress
	safe              time.Time
	examined, deleted int
}

// Step continues the running pass over the accounts, or starts one if it is due.
func (s *Service) Step(ctx context.Context) error {
	// A local view is enough to find nothing to do, and an idle cluster needs no read barrier for that.
	v := s.Store.View()
	due, err := isDue(v)
	if v.Close(); err != nil || !due {
		return err
	}
	if err := s.forgetStaleRules(ctx); err != nil {
		return err
	}
	var row record.Row[progress]
	var cluster *storepb.ClusterRecord
	err = s.read(ctx, func(v *state.View) (err error) {
		row, cluster, err = readProgress(v)
		return err
	})
	if err != nil || row.Value.isPaused(cluster) {
		return err
	}
	now := s.Now()
	st := &step{Service: s, progress: row.Value, safe: row.Value.SafeTime(cluster, now)}
	if st.progress.Advance(cluster, now); st.progress.Running == nil {
		st.progress.Running = &pass{RetentionPass: admin.RetentionPass{Started: now}, Tick: cluster.TicksMs, Revision: cluster.MemoRevision}
	}
	err = st.run(ctx)
	row.Value = st.progress
	_, saveErr := record.Commit(ctx, s.Store, progressTable.Save(row))
	return errors.Join(err, saveErr, st.audit(ctx))
}

func isDue(v *state.View) (bool, error) {
	rules, rulesErr := readRules(v, "")
	row, cluster, err := readProgress(v)
	p := row.Value
	if err := errors.Join(rulesErr, err); err != nil || len(rules) == 0 || p.isPaused(cluster) {
		return false, err
	}
	stale, err := staleRules(v, rules)
	return len(stale) > 0 || p.Running != nil || cluster.TicksMs >= p.Last.Tick+uint64(passInterval.Milliseconds()) ||
		slices.ContainsFunc(rules, func(r *rule) bool { return r.revision > p.Last.Revision }), err
}

// run works on the next accounts. One that fails does not hold up the others; the next pass tries it again.
func (st *step) run(ctx context.Context) error {
	running := st.progress.Running
	var next []*storepb.Account
	v := st.Store.View()
	err := v.Accounts(running.Next, func(a *storepb.Account) bool {
		next = append(next, a)
		return len(next) <= stepAccounts
	})
	if v.Close(); err != nil {
		return err
	}
	for i, a := range next {
		if running.Next = store.AccountID(a.Id); i == stepAccounts || st.examined >= stepExamined {
			return nil
		}
		switch err := store.IgnoreNotFound(st.expireAccount(ctx, running.Next)); {
		case ctx.Err() != nil || errors.Is(err, store.ErrUnavailable) || errors.Is(err, store.ErrUnknownOutcome):
			return err
		case err != nil:
			running.FailedAccounts++
			st.Logger.Warn("failed to delete expired mail", "pkg", "retention", "account", a.Address, "err", err)
		case st.deleted >= stepDeleted:
			return nil
		}
	}
	st.progress.Last, st.progress.Running = *running, nil
	return nil
}

// expireAccount deletes the expired mail of an account, as far as the step's limit allows.
func (st *step) expireAccount(ctx context.Context, id store.AccountID) error {
	notes, expired, err := st.examine(id)
	for some := range slices.Chunk(notes, state.MaxMemoChanges) {
		if err == nil {
			_, err = record.Commit(ctx, st.Store, some...)
		}
	}
	for _, e := range expired {
		for uids := range slices.Chunk(e.uids, commandMessages) {
			if err == nil {
				err = st.expunge(ctx, e.folder, uids)
			}
		}
	}
	return err
}

// expiredMail is what is to be deleted from one folder.
type expiredMail struct {
	*folder
	uids []store.UID
}

// examine returns the changes of an account's arrival records, and its expired mail.
func (st *step) examine(id store.AccountID) (notes []record.Change, expired []expiredMail, err error) {
	s := &survey{view: st.Store.View(), now: st.Now(), safe: st.safe, last: st.progress.Last}
	defer s.view.Close()
	a, err := s.view.Account(id)
	if err != nil {
		return nil, nil, err
	}
	folders, _, err := s.folders(a)
	if err != nil {
		return nil, nil, err
	}
	folders = slices.DeleteFunc(folders, func(f *folder) bool { return f.rule.Days == 0 })
	room := stepDeleted - st.deleted
	for _, f := range folders {
		e := expiredMail{folder: f}
		if err := s.scan(f, func(uid store.UID, _ *storepb.Entry, due bool) bool {
			if due && room > 0 {
				e.uids, room = append(e.uids, uid), room-1
			}
			return room > 0
		}); err != nil {
			return nil, nil, err
		}
		expired, st.examined = append(expired, e), st.examined+int(f.Messages)
	}
	notes, err = arrivalChanges(s.view, id, folders)
	return notes, expired, err
}

// arrivalChanges saves the arrivals of folders, and deletes those of the account's other folders.
func arrivalChanges(v *state.View, id store.AccountID, folders []*folder) (changes []record.Change, err error) {
	wanted := map[string]bool{}
	for _, f := range folders {
		if wanted[arrivalKey(f.Mailbox)] = true; f.changed {
			changes = append(changes, arrivalTable.Put(id, arrivalKey(f.Mailbox), f.arrivals))
		}
	}
	err = arrivalTable.Each(v, id, "", func(row record.Row[arrivals]) bool {
		if !wanted[row.Key] {
			changes = append(changes, arrivalTable.Delete(id, row.Key))
		}
		return true
	})
	return changes, err
}

var errRuleChanged = errors.New("the retention rule has changed")

// expunge deletes messages, unless the folder's rule has changed since they were chosen.
func (st *step) expunge(ctx context.Context, f *folder, uids []store.UID) error {
	sameRule := func() error {
		v := st.Store.View()
		defer v.Close()
		current, _, err := currentRule(v, f.account, store.MailboxID(f.Id))
		if store.IgnoreNotFound(err) == nil && (current == nil || current.key() != f.rule.key() || current.revision != f.rule.revision) {
			return errRuleChanged
		}
		return err
	}
	var set store.UIDSet
	for _, uid := range uids {
		set.Add(uid)
	}
	op := &storepb.Expunge{Account: uint64(f.account), Mailbox: f.Id, Uids: store.PackUIDs(set)}
	err := sameRule()
	if err == nil {
		_, err = st.Store.Propose(replica.WithRecheck(ctx, sameRule), func(c *storepb.Command) { c.Op = &storepb.Command_Expunge{Expunge: op} })
	}
	if errors.Is(err, errRuleChanged) {
		return nil
	} else if err != nil {
		return err
	}
	st.deleted += len(uids)
	st.progress.Running.Messages += len(uids)
	return nil
}

// audit records what the step has deleted. The delivery ledger has each message.
func (st *step) audit(ctx context.Context) error {
	if st.deleted == 0 {
		return nil
	}
	call := admin.Call{Caller: admin.Caller{Name: "retention", Via: admin.ViaLocal, Scope: admin.Scope{Site: true}},
		Method: admin.Method{Name: "retention.expire", Effect: admin.Repairs}, Details: map[string]any{"messages": st.deleted}}
	return st.Audit(context.WithoutCancel(ctx), call, func() error { return nil })
}
