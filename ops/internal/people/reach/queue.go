package reach

import (
	"context"
	"errors"
	"time"

	"github.com/quorumail/quorumail/queue/approval"
	"github.com/quorumail/quorumail/queue/lists"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// ListRoles leads from mailing lists to their owners, who moderate posts and get the site's alerts,
// to their archives, and to their named senders. An archive that is turned off keeps its posts.
var ListRoles = &Way{Name: "list_role", All: func(s *Scan) error {
	all, err := lists.All(s.View)
	for _, l := range all {
		s.Add(Acts, l.Address, l.SenderAddresses...)
		err = errors.Join(err, s.AddAccounts(Acts, l.Address, l.SenderAccounts...),
			s.AddAccounts(Delivers, l.Address, append(l.Owners, l.ArchiveAccount)...))
	}
	return err
}}

// WaitingMail is what an account has sent or forwarded, and an approver or a moderator could still release.
var WaitingMail = &Way{Name: "waiting_mail", Parallel: true,
	Find: func(v *state.View, a *storepb.Account) ([]Path, error) {
		const maxListed = 10_000 // "account secure" searches again for the rest
		waiting, _, err := approval.List(v, maxListed, func(r approval.Request) bool { return r.Sender == idOf(a) })
		return Paths(waiting, func(r approval.Request) Path {
			return Path{ID: r.ID, Name: r.Created.UTC().Format(time.RFC3339), To: r.To} // administrators must not see the subject
		}), err
	},
	End: func(e Editor, ctx context.Context, a *storepb.Account, p Path) error {
		return approval.Withdraw(ctx, e.Store, p.ID, a.Address)
	}}
