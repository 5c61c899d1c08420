package state

import (
	"sync"
	"sync/atomic"
)

// writebackBytes is how many bytes of inline bodies start a sync in the background.
const writebackBytes = 4 << 20

// bodyWriteback syncs inline bodies while they arrive. They must be durable before the store
// flushes a memtable, and that sync holds Pebble's lock, which stops every View. Without writeback
// it would have to write the bodies of thousands of messages, and delay the log's fsyncs as well.
type bodyWriteback struct {
	unsynced int // bytes since the last sync began; used by Apply only
	running  atomic.Bool
	done     sync.WaitGroup
}

// wroteInline counts an inline body that Apply has stored.
func (m *Machine) wroteInline(size int) {
	w := &m.writeback
	if w.unsynced += size; w.unsynced < writebackBytes || !w.running.CompareAndSwap(false, true) {
		return
	}
	w.unsynced = 0
	w.done.Go(func() {
		defer w.running.Store(false)
		// The blob store stops after a failed sync, so the next Put or Sync returns the error too.
		if err := m.cfg.Blobs.Sync(); err != nil {
			m.cfg.Logger.Error("failed to sync message bodies", "pkg", "state", "err", err)
		}
	})
}
