package imapd

import (
	"context"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/protocol/imap"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/bodywait"
	"github.com/quorumail/quorumail/store/storepb"
)

// boundedWait is a Store whose OpenBody stops waiting for remote bodies after slow failures. It
// belongs to a session, not to a command, because offlineimap sends one FETCH per message.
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

// isMbsyncDownload reports whether a FETCH has the form in which mbsync downloads a message. After
// any NO, mbsync drops the message from its state and never asks for it again, but it resumes after a
// lost connection. It sends no ID, so only its numeric tags and its items can identify it.
func isMbsyncDownload(cmd *imap.Command) bool {
	items := cmd.Args.(*imap.FetchArgs).Items
	last := items[len(items)-1]
	return cmd.UID && strings.Trim(cmd.Tag, "0123456789") == "" &&
		last.Kind == imap.FetchSection && last.Section.Peek && len(last.Section.Path) == 0 && !last.Section.HasPartial &&
		!slices.ContainsFunc(items[:len(items)-1], func(it imap.FetchItem) bool { return it.Kind != imap.FetchFlags && it.Kind != imap.FetchInternalDate })
}
