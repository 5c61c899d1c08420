package adapt

import (
	"context"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/replica"
	"github.com/quorumail/quorumail/store/state"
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
func (m IndexedMail) View() textindex.View { return m.Replica.View() }

// OpenBody implements textindex.Mail.
func (m IndexedMail) OpenBody(ctx context.Context, id store.BodyID) (textindex.Body, error) {
	return m.Replica.OpenBody(ctx, id)
}

// Ready implements textindex.Mail. Indexing pauses while the disk is nearly full, and while the node
// has to fetch all message bodies.
func (m IndexedMail) Ready() error {
	if free, err := m.FreeBytes(); err == nil && free < 2*m.MinFreeBytes {
		return store.Errorf(store.ErrNoSpace, "the remaining disk space is reserved for mail")
	}
	if m.Machine.NeedsAllBodies() {
		return store.Errorf(store.ErrUnavailable, "message bodies are being fetched")
	}
	return m.Replica.Ready()
}
