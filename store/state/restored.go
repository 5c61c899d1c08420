package state

import (
	"bytes"
	"errors"
	"io"

	"github.com/quorumail/quorumail/store/storepb"
)

// The reasons with which a restore and a recovery hold outgoing mail. They are stored data.
const (
	heldAfterRestore  = "restored from a backup: it may have been delivered since"
	heldAfterRecovery = "the cluster was recovered: another node may have delivered this message"
)

// HeldByRestore reports whether a restore or a recovery has held an entry. An entry that waits for
// its DSN keeps its own reason, so such an entry counts unless it records who held it.
func HeldByRestore(e *storepb.QueueEntry) bool {
	return e.Held && e.HeldBy == "" && !e.Quarantined && (e.Reason == heldAfterRestore || e.Reason == heldAfterRecovery || WaitsForNotice(e))
}

// HoldAfterRecovery holds an entry that is about to be added, as a recovery holds outgoing mail.
func HoldAfterRecovery(e *storepb.QueueEntry) { keepBack(e, heldAfterRecovery) }

// SnapshotSite reads only the beginning of a snapshot, and returns the cluster addresses of its
// nodes and its first mail domain, if it has one. The snapshot's digest is not checked.
func SnapshotSite(r io.Reader) (addresses []string, domain string, err error) {
	done, domains := errors.New("done"), key(tabDomain)
	_, err = eachPair(r, func(k, v []byte) error {
		switch {
		case bytes.Equal(k, keyPosition):
			pos := &storepb.LogPosition{}
			err := unmarshal(v, pos)
			for _, s := range pos.Servers {
				addresses = append(addresses, s.Address)
			}
			return err
		case bytes.Compare(k, domains) < 0:
			return nil
		case bytes.HasPrefix(k, domains):
			d := &storepb.Domain{}
			if err := unmarshal(v, d); err != nil {
				return err
			}
			domain = d.Name
		}
		return done
	})
	if errors.Is(err, done) {
		err = nil
	}
	return addresses, domain, err
}
