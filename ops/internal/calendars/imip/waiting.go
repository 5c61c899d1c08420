package imip

import (
	"context"
	"fmt"
	"time"

	"github.com/quorumail/quorumail/ops/internal/people/reach"
	"github.com/quorumail/quorumail/store/calstore"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// Waiting is the invitations, updates and replies of an account that have not been submitted yet.
var Waiting = &reach.Way{Name: "waiting_invitation", Find: findWaiting, End: cancelWaiting, Table: calstore.Outbox.Declaration(), Parallel: true}

func findWaiting(v *state.View, a *storepb.Account) (paths []reach.Path, err error) {
	err = calstore.Outbox.Each(v, record.Site, fmt.Sprintf("%016x", a.Id), func(row record.Row[calstore.Message]) bool {
		paths = append(paths, reach.Path{ID: row.Key, Name: row.Value.Created.UTC().Format(time.RFC3339), To: row.Value.To})
		return true
	})
	return paths, err
}

// cancelWaiting also stops a submission in flight, which is conditional on the outbox record.
func cancelWaiting(e reach.Editor, ctx context.Context, _ *storepb.Account, p reach.Path) error {
	_, err := record.Commit(ctx, e.Store, calstore.Outbox.Delete(record.Site, p.ID), progresses.Delete(record.Site, p.ID))
	return err
}
