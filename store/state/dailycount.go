package state

import (
	"encoding/binary"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// DailyCount returns how many events of a kind an account has had in the current day of replicated
// time, and the memo change that counts one more. The change has no condition, so commands that are
// proposed at the same moment can each see the same count.
func (v *View) DailyCount(a store.AccountID, kind string) (uint64, *storepb.MemoChange, error) {
	const dayMs = 24 * hourMs
	cr, err := v.Cluster()
	if err != nil {
		return 0, nil, err
	}
	day := binary.BigEndian.AppendUint64(nil, cr.TicksMs/dayMs)
	add := &storepb.MemoChange{Account: uint64(a), Kind: kind, Key: day, Add: []int64{1}, KeepMs: dayMs}
	m, err := v.Memo(a, kind, day)
	if len(m.GetCounts()) == 0 {
		return 0, add, err
	}
	return m.Counts[0], add, err
}
