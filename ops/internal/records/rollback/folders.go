package rollback

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

const inbox = "INBOX"

// folder is a mailbox now, at the time of the rollback, or both.
type folder struct {
	id      uint64 // 0: it was deleted, and has to be created
	name    string // now
	use     string
	before  string                 // its name at the time; "": it was created since
	earlier *storepb.EarlierFolder // nil: it has not changed since
}

func (f *folder) label() string { return cmp.Or(f.before, f.name) }

// folders leads from the mailbox ids of the history to the folders of today.
type folders struct {
	byID   map[uint64]*folder // also by the ids of deleted mailboxes
	byName map[string]*folder // those that exist
	all    []*folder          // each before those below it
}

func (r *run) readFolders(v *state.View) (*folders, error) {
	boxes, err := v.Mailboxes(r.account)
	if err != nil {
		return nil, err
	}
	fs := &folders{byID: map[uint64]*folder{}, byName: map[string]*folder{}}
	for _, mb := range boxes {
		f := &folder{id: mb.Id, name: mb.Name, use: mb.SpecialUse}
		if mb.CreatedUnixMs < r.past.sinceMs || mb.Name == inbox {
			f.earlier = r.past.folders[mb.Id]
			f.before = cmp.Or(f.earlier.GetName(), mb.Name)
		}
		fs.byID[f.id], fs.byName[f.name], fs.all = f, f, append(fs.all, f)
	}
	for _, id := range slices.Sorted(maps.Keys(r.past.folders)) {
		if e := r.past.folders[id]; e.CreatedUnixMs < r.past.sinceMs {
			fs.addDeleted(e)
		}
	}
	err = r.eachDeletion(v, func(d *storepb.Deletion) { // these can be older than the history
		if len(d.Messages) > 0 && d.Messages[0].Entry.SaveDateUnixMs < r.past.sinceMs && r.past.folders[d.Mailbox] == nil {
			fs.addDeleted(&storepb.EarlierFolder{Mailbox: d.Mailbox, Name: d.Name, SpecialUse: d.SpecialUse})
		}
	})
	slices.SortFunc(fs.all, func(a, b *folder) int { return strings.Compare(a.label(), b.label()) })
	return fs, err
}

// addDeleted adds a mailbox that existed at the time, unless it still does. A folder that was created
// under its name since, perhaps by an interrupted rollback, takes its place.
func (fs *folders) addDeleted(e *storepb.EarlierFolder) {
	if fs.byID[e.Mailbox] != nil {
		return
	}
	f := fs.byName[e.Name]
	if f == nil || f.before != "" && f.before != e.Name {
		f = &folder{use: e.SpecialUse}
		fs.all = append(fs.all, f)
	}
	if f.before == "" {
		f.before, f.earlier = e.Name, e
	}
	fs.byID[e.Mailbox] = f
}

// of returns the folder in which mail of a mailbox belongs. A mailbox that was both created and deleted
// since the time is not created again.
func (fs *folders) of(mailbox uint64, name string) *folder {
	return cmp.Or(fs.byID[mailbox], fs.byName[name], fs.byName[inbox])
}

// eachDeletion calls f for the retained deletions since the time.
func (r *run) eachDeletion(v *state.View, f func(*storepb.Deletion)) error {
	return v.Deletions(r.account, func(d *storepb.Deletion) {
		if d.UnixMs >= r.past.sinceMs {
			f(d)
		}
	})
}

// planFolders creates the deleted folders last, when their names and roles are free. New folders stay.
func (r *run) planFolders(v *state.View) (actions []action, _ error) {
	fs, err := r.readFolders(v)
	if err != nil {
		return nil, err
	}
	var creations []action
	for _, f := range fs.all {
		switch {
		case f.id == 0:
			creations = append(creations, action{admin.RollbackChange{Kind: admin.RollbackDeletedFolder, Before: f.before}, r.creating(f)})
		case f.before != "" && f.before != f.name:
			actions = append(actions, action{admin.RollbackChange{Kind: admin.RollbackRenamedFolder, Now: f.name, Before: f.before}, r.renaming(f)})
		}
	}
	return slices.Concat(actions, r.planRoles(fs), creations), nil
}

func (r *run) creating(f *folder) func(context.Context) error {
	return func(ctx context.Context) error {
		op := &storepb.CreateMailbox{Account: uint64(r.account), Name: f.before, Subscribe: true}
		if err := r.read(ctx, func(v *state.View) error {
			boxes, err := v.Mailboxes(r.account)
			if !slices.ContainsFunc(boxes, func(mb *storepb.Mailbox) bool { return mb.SpecialUse == f.use }) {
				op.SpecialUse = f.use
			}
			return err
		}); err != nil {
			return err
		}
		if err := r.propose(ctx, &storepb.Command{Op: &storepb.Command_CreateMailbox{CreateMailbox: op}}); !errors.Is(err, store.ErrExists) {
			return err
		}
		return nil // a rename has created it as a parent
	}
}

// renaming reads the names again, because the rename of a parent takes its subfolders along.
func (r *run) renaming(f *folder) func(context.Context) error {
	return func(ctx context.Context) error {
		var commands []*storepb.Command
		if err := r.read(ctx, func(v *state.View) (err error) { commands, err = r.renames(v, f); return err }); err != nil {
			return err
		}
		return r.propose(ctx, commands...)
	}
}

// renames moves aside what stands in the way: the folder itself, if it is to become its own subfolder,
// or else another folder that has the name.
func (r *run) renames(v *state.View, f *folder) (commands []*storepb.Command, _ error) {
	rename := func(id uint64, name string) []*storepb.Command {
		op := &storepb.RenameMailbox{Account: uint64(r.account), Mailbox: id, Name: name}
		return append(commands, &storepb.Command{Op: &storepb.Command_RenameMailbox{RenameMailbox: op}})
	}
	obstacle, err := v.Mailbox(r.account, store.MailboxID(f.id))
	if err != nil || obstacle.Name == f.before {
		return nil, err
	}
	if !strings.HasPrefix(f.before, obstacle.Name+state.Separator) {
		if obstacle, err = v.MailboxByName(r.account, f.before); err != nil {
			return rename(f.id, f.before), store.IgnoreNotFound(err)
		}
	}
	for n := 2; ; n++ {
		aside := fmt.Sprintf("%s (%d)", obstacle.Name, n)
		if _, err := v.MailboxByName(r.account, aside); err != nil {
			commands = rename(obstacle.Id, aside)
			return rename(f.id, f.before), store.IgnoreNotFound(err)
		}
	}
}
