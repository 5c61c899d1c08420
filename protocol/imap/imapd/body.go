package imapd

import (
	"context"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/bodywait"
	"github.com/quorumail/quorumail/store/storepb"
)

// boundedWait is a Store whose OpenBody stops waiting for remote bodies after slow failures. It
// belongs to a session, not to a command, because mbsync and offlineimap send one FETCH per message.
type boundedWait struct {
	Store
	budget bodywait.Budget
}

// OpenBody implements Store.
func (b *boundedWait) OpenBody(ctx context.Context, id store.BodyID) (BodyReader, error) {
	return bodywait.Open(ctx, &b.budget, b.Store.OpenBody, id)
}

// openBody opens the body of an email. The reader is nil after an error.
func openBody(ctx context.Context, st Store, e *storepb.Email, localOnly bool) (body BodyReader, err error) {
	id, err := store.BodyIDFromBytes(e.GetBodyId())
	if err != nil {
		return nil, err
	}
	if localOnly {
		body, err = bodywait.Local(ctx, st.OpenBody, id)
	} else {
		body, err = st.OpenBody(ctx, id)
	}
	if err != nil {
		return nil, err
	}
	return body, nil
}
