package state

import (
	"errors"

	"github.com/quorumail/quorumail/store/kv"
	"github.com/quorumail/quorumail/store/storepb"
)

// SeedMemos writes memos of the site into the state of a new cluster. It bypasses the log, so call it
// only after BecomeNewCluster or GoOnAlone and before the first Apply. It is durable when it returns.
func (m *Machine) SeedMemos(changes []*storepb.MemoChange) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	b := &batch{Batch: kv.Combine(m.db.NewBatch()), m: m, pos: m.Position(), cmd: &storepb.Command{}}
	defer b.Close()
	cr, err := b.cluster()
	if err != nil {
		return err
	}
	if err := errors.Join(b.writeMemos(cr, changes), b.saveCluster(cr)); err != nil {
		return err
	}
	err = b.Commit(true)
	m.db.memory = kv.Memory{} // as in becomeNewCluster
	return err
}
