package state

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"

	"github.com/quorumail/quorumail/store/broken"
	"github.com/quorumail/quorumail/store/kv"
	"github.com/quorumail/quorumail/store/storepb"
)

// HashRequestMemo is the kind of the record whose change asks every node to hash its state. Apply
// ends its batch after that command and sets Applied.HashRequested. The record is an ordinary one,
// so a cluster can use it before an upgrade is finished.
const HashRequestMemo = "replica-check"

// Hash is the digest of the replicated state, and the index that it is of. Nodes at one index must agree.
func (m *Machine) Hash() (uint64, string, error) {
	v := m.View()
	defer v.Close()
	return v.Hash(func(int) error { return nil })
}

// Hash is Machine.Hash for the view. It calls pace with the number of bytes after each piece, and
// stops if that fails.
func (v *View) Hash(pace func(bytes int) error) (uint64, string, error) {
	pos, err := v.Position()
	if err != nil {
		return 0, "", err
	}
	w := bufferedHash{out: pacedWriter(pace), h: sha256.New()}
	if err := eachReplicated(v, func(k, val []byte) error { w.pair(k, val); return w.err }); err != nil {
		return 0, "", err
	}
	w.flush()
	return pos.Index, hex.EncodeToString(w.h.Sum(nil)[:16]), w.err
}

type pacedWriter func(bytes int) error

func (pace pacedWriter) Write(p []byte) (int, error) { return len(p), pace(len(p)) }

// ErrDiverged is the refusal of a snapshot that lacks commands which this node has applied.
var ErrDiverged = errors.New("the snapshot lacks commands that this node has applied")

// ErrOlder is the refusal of a snapshot whose position is before this node's.
var ErrOlder = errors.New("the snapshot is older than this node's state")

// AcceptOlder lets the next snapshot be as old as the given index. The caller's log must have the rest.
func (m *Machine) AcceptOlder(index uint64) { m.oldestAccepted.Store(index) }

// checkDescent returns an error unless next, which is at pos, continues the history of the state in
// use. The records of the incarnations are a version vector: none is removed, and Highest never falls.
func (m *Machine) checkDescent(next kv.Reader, pos *storepb.LogPosition) error {
	if !m.cfg.RefuseDiverged || broken.On(broken.OverwriteApplied) {
		return nil
	}
	if oldest := m.oldestAccepted.Swap(0); pos.Index < m.Position().Index {
		if oldest == 0 || pos.Index < oldest {
			return ErrOlder
		}
		return nil
	}
	v := m.View()
	defer v.Close()
	return each(v, key(tabIncarnation), func(id, raw []byte) (bool, error) {
		here, there := &storepb.Incarnation{}, &storepb.Incarnation{}
		if err := unmarshal(raw, here); err != nil {
			return false, err
		}
		if _, err := load(next, key(tabIncarnation, id), there); err != nil {
			return false, err
		}
		if there.Highest < here.Highest {
			return false, fmt.Errorf("%w, such as %s", ErrDiverged, idOf(&storepb.Command{Incarnation: id, Seq: here.Highest}))
		}
		return true, nil
	})
}

// KeepCopy writes a durable copy of the state into dir, which must not exist and which Open can open.
// On the same file system, the copy shares the files that the state does not replace.
func (m *Machine) KeepCopy(dir string) error {
	m.mu.RLock()
	defer m.mu.RUnlock()
	if err := m.disk().MkdirAll(dir, 0o700); err != nil {
		return err
	}
	if err := m.db.Checkpoint(m.cfg.FS.PathJoin(dir, firstName)); err != nil {
		return err
	}
	return m.disk().WriteFile(m.cfg.FS.PathJoin(dir, currentFile), []byte(firstName), 0o600)
}
