package state

import (
	"bytes"
	"errors"
	"fmt"

	"github.com/quorumail/quorumail/store/kv"
	"github.com/quorumail/quorumail/store/storepb"
)

// incomingFile, in the directory of the next store, says that the store is an Incoming and must
// survive a restart.
const incomingFile = "INCOMING"

// scanStep is how many keys one iterator reads. An iterator pins the store's files and memtables,
// and a scan that feeds a slow link lasts for hours.
const scanStep = 1 << 14

var errReplacing = errors.New("another snapshot is being received")

// Incoming is a state that is being copied from another node. It is the store that Activate puts in
// use, so there is no second copy. Nothing else reads it before then. It is for one goroutine.
type Incoming struct {
	m     *Machine
	db    kv.Store // nil once it is closed or activated
	name  string
	batch kv.Batch
}

// OpenIncoming returns the incoming state as of its last Commit, or an empty one. Restore fails
// while it is open, and deletes it otherwise.
func (m *Machine) OpenIncoming() (*Incoming, error) {
	if !m.replacing.CompareAndSwap(false, true) {
		return nil, errReplacing
	}
	db, name, err := m.incomingStore()
	if err != nil {
		m.replacing.Store(false)
		return nil, fmt.Errorf("open the incoming state: %w", err)
	}
	return &Incoming{m: m, db: db, name: name, batch: db.NewBatch()}, nil
}

func (m *Machine) incomingStore() (kv.Store, string, error) {
	if name, err := m.nextName(); err == nil && m.isIncoming(name) {
		db, err := m.openStore(name)
		if err == nil || errors.Is(err, kv.ErrStopped) {
			return db, name, err
		}
		m.cfg.Logger.Warn("failed to open a partly received snapshot; starting again", "pkg", "state", "err", err)
	}
	db, name, err := m.nextStore()
	if err != nil || name == "" {
		return db, name, err
	}
	if err := m.disk().WriteFile(m.incomingMark(name), nil, 0o600); err != nil {
		return nil, "", errors.Join(err, db.Close())
	}
	return db, name, nil
}

func (m *Machine) incomingMark(name string) string {
	return m.cfg.FS.PathJoin(m.path(name), incomingFile)
}

func (m *Machine) isIncoming(name string) bool {
	_, err := m.cfg.FS.Stat(m.incomingMark(name))
	return err == nil
}

// unmarkIncoming durably makes a store one that the next start deletes, unless it is in use.
func (m *Machine) unmarkIncoming(name string) error {
	if !m.isIncoming(name) {
		return nil
	}
	return m.disk().Remove(m.incomingMark(name))
}

// DiscardIncoming deletes the incoming state, if there is one. It must not be open.
func (m *Machine) DiscardIncoming() error {
	if !m.replacing.CompareAndSwap(false, true) {
		return errReplacing
	}
	defer m.replacing.Store(false)
	if m.cfg.Dir == "" {
		return nil
	}
	_, err := m.clearNext()
	return err
}

// Scan is View.Scan for the committed keys.
func (in *Incoming) Scan(from, to []byte, f func(key, value []byte) error) error {
	return scanReplicated(in.db, from, to, f)
}

// Put sets a replicated key at the next Commit.
func (in *Incoming) Put(key, value []byte) error {
	if !isReplicated(key) {
		return fmt.Errorf("the snapshot key %.100q is invalid", key)
	}
	return in.batch.Set(key, value)
}

// Delete removes a key at the next Commit.
func (in *Incoming) Delete(key []byte) error { return in.batch.Delete(key) }

// Commit makes the changes durable, atomically with the caller's record of how far it is.
func (in *Incoming) Commit(cursor []byte) error {
	err := in.batch.Set(keyCursor, cursor)
	if err == nil {
		err = in.batch.Commit(true)
	}
	err = errors.Join(err, in.batch.Close())
	in.batch = in.db.NewBatch()
	return err
}

// Cursor returns the argument of the last Commit, or nil.
func (in *Incoming) Cursor() ([]byte, error) {
	cursor, err := in.db.Get(keyCursor)
	if errors.Is(err, kv.ErrNotFound) {
		return nil, nil
	}
	return cursor, err
}

// Activate is Restore for an incoming state that is complete as of pos. Afterwards, only Close may
// be called.
func (in *Incoming) Activate(pos *storepb.LogPosition) error {
	if _, err := clusterVersion(in.db); err != nil {
		return err
	}
	if err := in.m.checkDescent(in.batch, pos); err != nil {
		return err
	}
	raw, err := marshal.Marshal(pos)
	if err != nil {
		return err
	}
	if err := errors.Join(in.batch.Set(keyPosition, raw), in.batch.Set(keyNeedsAll, nil), in.batch.Delete(keyCursor)); err != nil {
		return err
	}
	if err := in.batch.Commit(false); err != nil {
		return err
	}
	if err := in.db.Flush(); err != nil {
		return err
	}
	db := in.db
	_ = in.batch.Close() // it is committed
	in.db = nil
	defer in.m.replacing.Store(false)
	if err := in.m.swap(db, in.name, pos); err != nil || in.name == "" {
		return err
	}
	_ = in.m.unmarkIncoming(in.name) // the mark means nothing in the store that is in use
	return nil
}

// Close keeps what was committed for the next OpenIncoming.
func (in *Incoming) Close() error {
	if in.db == nil {
		return nil
	}
	defer in.m.replacing.Store(false)
	err := errors.Join(in.batch.Close(), in.db.Close())
	in.db = nil
	return err
}

// Scan calls f for the replicated keys in [from, to), in order, until f fails. An empty bound is no
// bound. Key and value are valid until f returns.
func (v *View) Scan(from, to []byte, f func(key, value []byte) error) error {
	return scanReplicated(v, from, to, f)
}

func scanReplicated(r kv.Reader, from, to []byte, f func(key, value []byte) error) (err error) {
	first := []byte{'R'}
	if bytes.Compare(from, first) < 0 {
		from = first
	}
	if end := after(first); len(to) == 0 || bytes.Compare(to, end) > 0 {
		to = end
	}
	for err == nil && from != nil && bytes.Compare(from, to) < 0 {
		from, err = scanSome(r, from, to, f)
	}
	return err
}

// scanSome returns the key at which to go on, or nil at the end.
func scanSome(r kv.Reader, from, to []byte, f func(key, value []byte) error) ([]byte, error) {
	it, err := r.Iter(from, to)
	if err != nil {
		return nil, err
	}
	defer it.Close()
	for ok, n := it.First(), 0; ok; ok, n = it.Next(), n+1 {
		if n == scanStep {
			return bytes.Clone(it.Key()), nil
		}
		if err := f(it.Key(), it.Value()); err != nil {
			return nil, err
		}
	}
	return nil, it.Err()
}
