package adapt

import (
	"context"

	"github.com/quorumail/quorumail/protocol/imap/imapd"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/replica"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
	"github.com/quorumail/quorumail/store/textindex"
)

// IMAP adapts the replica to imapd.Store.
func IMAP(r *replica.Replica) imapd.Store { return imapStore{r} }

type imapStore struct{ *replica.Replica }

func (s imapStore) View() imapd.View { return imapView{s.Replica.View()} }

func (s imapStore) NewBody() (imapd.Body, error) { return s.Replica.NewBody() }

func (s imapStore) AddMessage(ctx context.Context, body imapd.Body, msg *storepb.AddMessage) (*storepb.Result, error) {
	return s.Replica.AddMessage(ctx, body.(*replica.Upload), msg)
}

func (s imapStore) AppendMessages(ctx context.Context, bodies []imapd.Body, op *storepb.AppendMessages) (*storepb.Result, error) {
	ups := make([]*replica.Upload, len(bodies))
	for i, b := range bodies {
		ups[i] = b.(*replica.Upload)
	}
	return s.Replica.AppendMessages(ctx, ups, op)
}

func (s imapStore) OpenBody(ctx context.Context, id store.BodyID) (imapd.BodyReader, error) {
	return s.Replica.OpenBody(ctx, id)
}

func (s imapStore) Watch(a store.AccountID, m store.MailboxID) imapd.Watch {
	return imapWatch{s.Replica.Watch(a, m)}
}

type imapWatch struct{ *replica.Watch }

func (w imapWatch) C() <-chan struct{} { return w.Watch.C }

type imapView struct{ *state.View }

var _ imapd.BodyLocator = imapView{}

func (v imapView) Quota(id store.AccountID) (q imapd.Quota, err error) {
	account, err := v.Account(id)
	if err != nil {
		return q, err
	}
	used, err := v.Usage(id)
	if err != nil {
		return q, err
	}
	q.Bytes, q.Messages = used.Bytes, used.Messages
	q.MaxBytes, q.MaxMessages, err = v.View.Quota(account)
	return q, err
}

func (v imapView) ChangesSince(a store.AccountID, m store.MailboxID, since store.ModSeq, f func(imapd.Change) bool) error {
	return v.View.ChangesSince(a, m, since, func(c state.Change) bool {
		return f(imapd.Change{UID: c.UID, ModSeq: c.ModSeq, Expunged: c.Kind == state.ChangeExpunged})
	})
}

// IMAPIndex adapts the search index to imapd.TextIndex. It returns nil if x is nil.
func IMAPIndex(x *textindex.Index) imapd.TextIndex {
	if x == nil {
		return nil
	}
	return imapIndex{x}
}

type imapIndex struct{ *textindex.Index }

func (t imapIndex) Find(ctx context.Context, a store.AccountID, m store.MailboxID, q imapd.TextQuery) (imapd.TextFound, error) {
	found, err := t.Index.Find(ctx, a, m, textindex.Query{Pattern: q.Pattern, Headers: q.Headers, Field: q.Field})
	return imapd.TextFound(found), err
}
