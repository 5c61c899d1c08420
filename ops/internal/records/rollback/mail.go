package rollback

import (
	"cmp"
	"maps"
	"slices"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/replica"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// way is how messages return to a folder.
type way int

const (
	byCopy way = iota // first, while the copies that others move are still there
	byUnmarking
	byMove
	byUndelete
)

// route is a group of messages that return together, as one line of the report.
type route struct {
	way      way
	account  uint64 // that has the source
	mailbox  uint64 // the source; 0 for byUndelete
	from     string // its name for the report
	to       *folder
	reported string // the kind of change
}

// source names a message in the source of a route.
type source struct {
	deletion uint64
	uid      uint32
}

// mailPlan collects what brings an account's messages back.
type mailPlan struct {
	*run
	v         *state.View
	routes    map[route][]source
	elsewhere map[uint64]map[uint64]*foreignCopy // by account and email
	stays     map[uint64][]*stay
	lost      int
	recalled  int
}

type foreignCopy struct {
	address string
	mailbox uint64
	uid     uint32
}

func (r *run) planMail(v *state.View) ([]action, error) {
	fs, err := r.readFolders(v)
	if err != nil {
		return nil, err
	}
	p := &mailPlan{run: r, v: v, routes: map[route][]source{}, elsewhere: map[uint64]map[uint64]*foreignCopy{}}
	if p.stays, err = r.readStays(v, fs); err != nil {
		return nil, err
	}
	for _, email := range slices.Sorted(maps.Keys(p.stays)) {
		if err := p.bringHome(email, r.homes(p.stays[email], fs)); err != nil {
			return nil, err
		}
	}
	if p.lost > 0 {
		r.warn(i18n.New("rollback.lost", "Deleted messages that are no longer retained: %d. They can be restored only from a backup.", p.lost))
	}
	if p.recalled > 0 {
		r.warn(i18n.New("rollback.recalled", "Messages that are not restored because they were recalled: %d.", p.recalled))
	}
	return p.actions(), nil
}

func find(stays []*stay, fits func(*stay) bool) *stay {
	if i := slices.IndexFunc(stays, fits); i >= 0 {
		return stays[i]
	}
	return nil
}

func (p *mailPlan) add(r route, s *stay) {
	r.account = cmp.Or(r.account, uint64(p.account))
	p.routes[r] = append(p.routes[r], source{s.deletion, s.uid})
}

// bringHome gives each of an email's homes a copy. It deletes nothing: a further copy stays where it is.
func (p *mailPlan) bringHome(email uint64, homes []*folder) error {
	stays := p.stays[email]
	unused, returns := slices.Clone(stays), false
	take := func(fits func(*stay) bool) *stay {
		s := find(unused, fits)
		unused = slices.DeleteFunc(unused, func(other *stay) bool { return other == s })
		return s
	}
	for _, home := range homes {
		retained := func(s *stay) bool { return s.deletion != 0 && !s.recalled }
		if s := find(stays, func(s *stay) bool { return s.present && s.folder == home }); s != nil {
			p.unmark(s, stays)
		} else if s := take(func(s *stay) bool { return s.present && !slices.Contains(homes, s.folder) }); s != nil {
			p.add(route{way: byMove, mailbox: s.folder.id, from: s.folder.name, to: home, reported: admin.RollbackMovedMail}, s)
		} else if s := cmp.Or(find(unused, func(s *stay) bool { return retained(s) && s.folder == home }), find(unused, retained)); s != nil {
			p.add(route{way: byUndelete, to: home, reported: admin.RollbackDeletedMail}, take(func(other *stay) bool { return other == s }))
			returns = true
		} else if s := find(stays, func(s *stay) bool { return s.present }); s != nil {
			p.add(route{way: byCopy, mailbox: s.folder.id, to: home, reported: admin.RollbackDeletedMail}, s)
		} else if !returns { // otherwise the next pass copies the one that returns
			return p.fetch(email, home)
		}
	}
	return nil
}

// unmark clears \Deleted, which hides a message in the webmail. The history does not say when it was
// set, so only a message that had been copied elsewhere before the time keeps it.
func (p *mailPlan) unmark(s *stay, stays []*stay) {
	replaces := func(other *stay) bool {
		return other.present && !other.flags.Has(store.FlagDeleted) && (other.folder == s.folder || other.savedMs > s.savedMs && other.savedMs < p.past.sinceMs)
	}
	if s.flags.Has(store.FlagDeleted) && find(stays, replaces) == nil {
		p.add(route{way: byUnmarking, mailbox: s.folder.id, to: s.folder, reported: admin.RollbackMarkedMail}, s)
	}
}

// fetch copies an email back from the shared folder of another account to which it was moved, or
// counts it as one that does not return.
func (p *mailPlan) fetch(email uint64, home *folder) error {
	if find(p.stays[email], func(s *stay) bool { return s.recalled }) != nil {
		p.recalled++
		return nil
	}
	if s := find(p.stays[email], func(s *stay) bool { return s.movedTo != 0 }); s != nil {
		copies, err := p.copiesIn(s.movedTo)
		if c := copies[email]; c != nil {
			p.add(route{way: byCopy, account: s.movedTo, mailbox: c.mailbox, from: c.address, to: home, reported: admin.RollbackMovedMail}, &stay{uid: c.uid})
		}
		if copies[email] != nil || err != nil {
			return err
		}
	}
	p.lost++
	return nil
}

func (p *mailPlan) copiesIn(account uint64) (map[uint64]*foreignCopy, error) {
	if copies, known := p.elsewhere[account]; known {
		return copies, nil
	}
	copies := map[uint64]*foreignCopy{}
	p.elsewhere[account] = copies
	a, err := p.v.Account(store.AccountID(account))
	if err != nil {
		return nil, store.IgnoreNotFound(err)
	}
	return copies, eachEntry(p.v, store.AccountID(account), func(*storepb.Mailbox) bool { return true }, func(mb *storepb.Mailbox, uid store.UID, e *storepb.Entry) {
		if p.stays[e.Email] != nil {
			copies[e.Email] = &foreignCopy{a.Address, mb.Id, uint32(uid)}
		}
	})
}

func (p *mailPlan) actions() (actions []action) {
	for _, r := range slices.SortedFunc(maps.Keys(p.routes), func(a, b route) int {
		return cmp.Or(cmp.Compare(a.way, b.way), cmp.Compare(a.to.label(), b.to.label()), cmp.Compare(a.mailbox, b.mailbox))
	}) {
		sources := p.routes[r]
		slices.SortFunc(sources, func(a, b source) int { return cmp.Or(cmp.Compare(a.deletion, b.deletion), cmp.Compare(a.uid, b.uid)) })
		commands := p.transfers
		if r.way == byUndelete {
			commands = p.undeletes
		}
		actions = append(actions, action{admin.RollbackChange{Kind: r.reported, Now: r.from, Before: r.to.label(), Count: len(sources)}, p.proposing(commands(r, sources)...)})
	}
	return actions
}

func (p *mailPlan) transfers(r route, sources []source) (commands []*storepb.Command) {
	for part := range slices.Chunk(sources, replica.PartMessages) {
		var uids store.UIDSet
		for _, s := range part {
			uids.Add(store.UID(s.uid))
		}
		if r.way == byUnmarking {
			op := &storepb.StoreFlags{Account: r.account, Mailbox: r.mailbox, Uids: store.PackUIDs(uids), Mode: state.FlagsRemove, Flags: uint32(store.FlagDeleted)}
			commands = append(commands, &storepb.Command{Op: &storepb.Command_StoreFlags{StoreFlags: op}})
			continue
		}
		op := &storepb.CopyMessages{Account: r.account, Mailbox: r.mailbox, Uids: store.PackUIDs(uids), DestMailbox: r.to.id, Move: r.way == byMove}
		if r.account != uint64(p.account) {
			op.DestAccount, op.Reader = uint64(p.account), uint64(p.account)
		}
		commands = append(commands, &storepb.Command{Op: &storepb.Command_CopyMessages{CopyMessages: op}})
	}
	return commands
}

func (p *mailPlan) undeletes(r route, sources []source) (commands []*storepb.Command) {
	var parts []*storepb.DeletionPart
	for _, s := range sources {
		if len(parts) == 0 || parts[len(parts)-1].Deletion != s.deletion {
			parts = append(parts, &storepb.DeletionPart{Deletion: s.deletion})
		}
		last := parts[len(parts)-1]
		last.Uids = append(last.Uids, s.uid)
	}
	for some := range slices.Chunk(parts, state.MaxDeletionParts) {
		op := &storepb.UndeleteMessages{Account: uint64(p.account), Mailbox: r.to.id, Parts: some}
		commands = append(commands, &storepb.Command{Op: &storepb.Command_UndeleteMessages{UndeleteMessages: op}})
	}
	return commands
}
