package calstore

import (
	"encoding/binary"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// heldPeriod is the period in which an account under legal hold can add maxTrashBytes to its trash,
// whatever its quota and the undelete window are.
const heldPeriod = 30 * 24 * time.Hour

// heldCounter is trashCounter for an account under legal hold.
func heldCounter(v *state.View, a store.AccountID) (counter *storepb.MemoChange, limitBytes int64, err error) {
	cluster, err := v.Cluster()
	if err != nil {
		return nil, 0, err
	}
	periodMs := uint64(heldPeriod.Milliseconds())
	counter = &storepb.MemoChange{Account: uint64(a), Kind: Trash.Kind, Key: binary.BigEndian.AppendUint64([]byte("h"), cluster.TicksMs/periodMs), Add: []int64{0}, KeepMs: periodMs}
	return counter, maxTrashBytes, nil
}

// errTrashFull refuses a change that would destroy held data. Users read it, so it does not mention the hold.
func errTrashFull() error {
	return i18n.Errorf(store.ErrOverQuota, "retention.trash-full", "the storage for this account's deleted events and contacts is full; ask an administrator")
}
