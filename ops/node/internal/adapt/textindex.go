package adapt

import (
	"context"
	"slices"
	"sync/atomic"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/blob"
	"github.com/quorumail/quorumail/store/replica"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
	"github.com/quorumail/quorumail/store/textindex"
)

// IndexedMail adapts the replica to textindex.Mail.
type IndexedMail struct {
	*replica.Replica
	Machine      *state.Machine
	FreeBytes    func() (int64, error)
	MinFreeBytes int64
}

// View implements textindex.Mail.
func (m IndexedMail) View() textindex.View { return indexedView{m.Replica.View()} }

type indexedView struct{ *state.View }

// Mailboxes implements textindex.View. Like Accounts, it omits the account that gets probe mail.
func (v indexedView) Mailboxes(id store.AccountID) ([]*storepb.Mailbox, error) {
	account, err := v.Account(id)
	if err != nil || account.Address == state.DrillAddress {
		return nil, err
	}
	return v.View.Mailboxes(id)
}

// Entries implements textindex.View. A walk from the beginning would load the mailbox into the
// cache, and displace the mailboxes that clients use.
func (v indexedView) Entries(a store.AccountID, m store.MailboxID, from store.UID, f func(store.UID, *storepb.Entry) bool) error {
	if from <= 1 {
		return v.ScanEntries(a, m, f)
	}
	return v.View.Entries(a, m, from, f)
}

// OpenBody implements textindex.Mail.
func (m IndexedMail) OpenBody(ctx context.Context, id store.BodyID) (textindex.Body, error) {
	body, err := m.Replica.OpenBody(ctx, id)
	blob.SkipDigest(body)
	return body, err
}

// Ready implements textindex.Mail. Indexing pauses while the disk is nearly full, while the node
// has to fetch all message bodies, and while clients are waiting.
func (m IndexedMail) Ready() error {
	if free, err := m.FreeBytes(); err == nil && free < 2*m.MinFreeBytes {
		return store.Errorf(store.ErrNoSpace, "the remaining disk space is reserved for mail")
	}
	if m.Machine.NeedsAllBodies() {
		return store.Errorf(store.ErrUnavailable, "message bodies are being fetched")
	}
	if m.Replica.Yielding() {
		return store.Errorf(store.ErrUnavailable, "the node is busy with clients")
	}
	return m.Replica.Ready()
}

// IndexPeers adapts the cluster to textindex.Peers.
type IndexPeers struct {
	Self       cluster.ServerID
	Cluster    *cluster.Node
	StoreNodes func() []cluster.Server
	Alive      func(cluster.ServerID) bool
}

const methodIndexBlock = "search.block"

// Nodes implements textindex.Peers.
func (p IndexPeers) Nodes() (self store.ServerID, all []store.ServerID) {
	for _, s := range p.StoreNodes() {
		if p.Alive(s.ID) {
			all = append(all, store.ServerID(s.ID))
		}
	}
	slices.Sort(all)
	return store.ServerID(p.Self), all
}

// Ask implements textindex.Peers.
func (p IndexPeers) Ask(ctx context.Context, node store.ServerID, request []byte) ([]byte, error) {
	return p.Cluster.Call(ctx, cluster.ServerID(node), methodIndexBlock, request)
}

// Serve lets x answer the other store nodes.
func (p IndexPeers) Serve(x *textindex.Index) {
	p.Cluster.Handle(methodIndexBlock, func(_ context.Context, from cluster.ServerID, request []byte) ([]byte, error) {
		if !slices.ContainsFunc(p.StoreNodes(), func(s cluster.Server) bool { return s.ID == from }) {
			return nil, store.Errorf(store.ErrInvalid, "only store nodes may read the search index")
		}
		return x.Answer(request)
	})
}

// MailChanges passes changes of the state on to the search index, which is opened later.
type MailChanges struct {
	index atomic.Pointer[textindex.Index]
}

// Tell makes x the index that is told.
func (c *MailChanges) Tell(x *textindex.Index) {
	c.index.Store(x)
	x.ChangedAll()
}

// Applied is for state.Machine.OnApplied.
func (c *MailChanges) Applied(a state.Applied) {
	x := c.index.Load()
	if x == nil {
		return
	}
	if a.Restored {
		x.ChangedAll()
	}
	for _, ref := range a.Changed {
		if ref.Account != 0 && ref.Mailbox != store.Annotations && ref.Mailbox != store.Memos {
			x.Changed(ref.Account)
		}
	}
}
