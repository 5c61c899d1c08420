package accesspath

import (
	"context"
	"time"

	"github.com/quorumail/quorumail/ops/internal/people/reach"
	"github.com/quorumail/quorumail/ops/node/internal/urlkeys"
	"github.com/quorumail/quorumail/protocol/jmap/push"
	"github.com/quorumail/quorumail/protocol/jmap/submission"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

func findScheduledMail(v *state.View, a *storepb.Account) ([]path, error) {
	list, err := submission.ListPending(v, idOf(a))
	return reach.Paths(list, func(m submission.Pending) path {
		return path{ID: m.ID, Name: m.SendAt.Format(time.RFC3339), To: m.Recipients}
	}), err
}

func (l *List) cancelScheduledMail(ctx context.Context, a *storepb.Account, p path) error {
	return submission.CancelPending(ctx, l.Store, idOf(a), p.ID)
}

func findIdentities(v *state.View, a *storepb.Account) ([]path, error) {
	list, err := submission.ListCopyingIdentities(v, idOf(a))
	return reach.Paths(list, func(i submission.CopyingIdentity) path { return path{ID: i.ID, Name: i.Email, To: i.Addresses} }), err
}

func (l *List) clearIdentity(ctx context.Context, a *storepb.Account, p path) error {
	return submission.ClearIdentityCopies(ctx, l.Store, idOf(a), p.ID)
}

func findPushSubscriptions(v *state.View, a *storepb.Account) ([]path, error) {
	list, err := push.Devices(v, idOf(a))
	return reach.Paths(list, func(d push.Device) path { return path{ID: d.ID, To: []string{d.Host}} }), err
}

func (l *List) unsubscribe(ctx context.Context, a *storepb.Account, p path) error {
	return push.Unsubscribe(ctx, l.Store, idOf(a), p.ID)
}

// findIMAPURLs returns one path for all URLs that the account has authorized with IMAP URLAUTH.
func findIMAPURLs(v *state.View, a *storepb.Account) ([]path, error) {
	if exist, err := urlkeys.Exist(v, idOf(a)); err != nil || !exist {
		return nil, err
	}
	return []path{{}}, nil
}

func (l *List) revokeIMAPURLs(ctx context.Context, a *storepb.Account, _ path) error {
	return urlkeys.RemoveAll(ctx, l.Store, idOf(a))
}
