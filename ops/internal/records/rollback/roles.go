package rollback

import (
	"context"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// planRoles restores the special uses of folders. Retention depends on them: a folder with the role
// of Trash is emptied. A new folder keeps its role unless another folder had that role at the time.
func (r *run) planRoles(fs *folders) (actions []action) {
	holders := map[string]*folder{} // at the time, among the folders that have changed since
	for _, f := range fs.all {
		if f.earlier != nil {
			holders[f.earlier.SpecialUse] = f
		}
	}
	for _, f := range fs.all {
		before := ""
		if f.earlier == nil && holders[f.use] == nil {
			before = f.use
		} else if f.earlier != nil && holders[f.earlier.SpecialUse] == f {
			before = f.earlier.SpecialUse
		}
		if f.id != 0 && f.use != before {
			change := admin.RollbackChange{Kind: admin.RollbackFolderRole, Name: f.label(), Now: f.use, Before: before}
			actions = append(actions, action{change, r.givingRole(f.id, before)})
		}
	}
	return actions
}

// givingRole first takes the role from the folder that has it, because only one folder can.
func (r *run) givingRole(mailbox uint64, use string) func(context.Context) error {
	if use == "" {
		return r.proposing(r.setRole(mailbox, ""))
	}
	return func(ctx context.Context) error {
		var commands []*storepb.Command
		if err := r.read(ctx, func(v *state.View) error {
			holder, err := v.MailboxForUse(r.account, use)
			if err == nil {
				commands = append(commands, r.setRole(uint64(holder), ""))
			}
			return store.IgnoreNotFound(err)
		}); err != nil {
			return err
		}
		return r.propose(ctx, append(commands, r.setRole(mailbox, use))...)
	}
}

func (r *run) setRole(mailbox uint64, use string) *storepb.Command {
	op := &storepb.PutMailbox{Account: uint64(r.account), Mailbox: mailbox, SpecialUse: &use}
	return &storepb.Command{Op: &storepb.Command_PutMailbox{PutMailbox: op}}
}
