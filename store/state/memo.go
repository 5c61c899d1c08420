package state

import (
	"bytes"
	"encoding/binary"
	"errors"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/kv"
	"github.com/quorumail/quorumail/store/storepb"
)

// Memos are what parts of the program above the state have all nodes remember: what a spam filter has learned, which report was sent. The state knows
// nothing of their meaning, so a new kind needs no new version of commands. A memo has a value and counts, which nodes can add to without knowing of
// each other; a change can depend on the memo's being as it was read. One that has expired is not there, whenever its key is dropped.
//
// Whoever has a kind bounds how many there can be of it: no quota counts them, except for the kinds in memocharge.go.

func memoKey(account uint64, kind string, k []byte) []byte {
	return key(tabMemo, account, kind, []byte{0}, k)
}

func expired(m *storepb.Memo, cr *storepb.ClusterRecord) bool {
	return m.UntilTick != 0 && m.UntilTick <= cr.TicksMs
}

// loadMemo is nil where there is none.
func loadMemo(r kv.Reader, cr *storepb.ClusterRecord, k []byte) (*storepb.Memo, error) {
	m := &storepb.Memo{}
	if found, err := load(r, k, m); err != nil || !found {
		return nil, err
	}
	if gone, err := memoExpired(r, cr, k, m); err != nil || gone {
		return nil, err
	}
	return m, nil
}

func (b *batch) changeMemos(op *storepb.ChangeMemos) (*storepb.Result, error) {
	cr, err := b.cluster()
	if err != nil {
		return nil, err
	}
	changes, most, res := unpackMemos(op)
	if res != nil {
		return res, nil
	}
	if res, err := b.checkMemosUpTo(most, cr, changes); res != nil || err != nil {
		return res, err
	}
	if err := b.writeMemos(cr, changes); err != nil {
		return nil, err
	}
	if op.Revoke != 0 {
		b.applied.Revoked = append(b.applied.Revoked, store.AccountID(op.Revoke))
	}
	return &storepb.Result{Id: cr.MemoRevision}, b.saveCluster(cr)
}

// checkMemos refuses changes of which one cannot be made.
func (b *batch) checkMemos(cr *storepb.ClusterRecord, changes []*storepb.MemoChange) (*storepb.Result, error) {
	return b.checkMemosUpTo(MaxMemoChanges, cr, changes)
}

func (b *batch) checkMemosUpTo(most int, cr *storepb.ClusterRecord, changes []*storepb.MemoChange) (*storepb.Result, error) {
	if len(changes) > most {
		return refuse(store.ErrTooLarge, "cannot change %d records at once; the limit is %d", len(changes), most), nil
	}
	seen := map[string]bool{}
	for _, c := range changes {
		k := memoKey(c.Account, c.Kind, c.Key)
		if !validMemoChange(c) || seen[string(k)] {
			return refuse(store.ErrInvalid, "invalid or duplicate change of a record"), nil
		}
		seen[string(k)] = true
		if c.Account != 0 {
			if found, err := has(b, key(tabAccount, c.Account)); err != nil || !found {
				return refuse(store.ErrNotFound, "there is no such account"), err
			}
		}
		if c.IfRevision == nil {
			continue
		}
		if m, err := loadMemo(b, cr, k); err != nil || m.GetRevision() != *c.IfRevision {
			return refuse(store.ErrConflict, "a record (%s) was changed concurrently; try again", c.Kind), err
		}
	}
	return nil, nil
}

func validMemoChange(c *storepb.MemoChange) bool {
	for _, n := range c.Add {
		if n > maxMemoAmount || n < -maxMemoAmount {
			return false
		}
	}
	if isCharged(c.Kind) && (c.Account == 0 || c.KeepMs != 0) {
		return false
	}
	return validMemoKind(c.Kind) && len(c.Key) <= MaxMemoKeyBytes && len(c.Value) <= maxValueBytes(c.Kind) && len(c.Add) <= maxMemoCounts && c.KeepMs <= maxMemoAmount
}

func validMemoKind(kind string) bool {
	return kind != "" && len(kind) <= maxMemoKindBytes && strings.Trim(kind, "abcdefghijklmnopqrstuvwxyz0123456789-") == ""
}

// writeMemos makes changes that checkMemos let pass. The caller saves cr.
func (b *batch) writeMemos(cr *storepb.ClusterRecord, changes []*storepb.MemoChange) error {
	if len(changes) > 0 {
		cr.MemoRevision++
	}
	for _, c := range changes {
		if err := b.writeMemo(cr, c); err != nil {
			return err
		}
	}
	return nil
}

func (b *batch) writeMemo(cr *storepb.ClusterRecord, c *storepb.MemoChange) error {
	if c.OnlyCheck {
		return nil
	}
	k := memoKey(c.Account, c.Kind, c.Key)
	if c.Account != 0 {
		b.touch(c.Account, uint64(store.Memos))
	}
	if c.Account != 0 && len(c.Key) == 0 {
		b.m.db.acls.changed(kindOwner(c.Kind), b.pos.GetIndex())
	}
	if c.Kind == HashRequestMemo {
		b.applied.HashRequested = true
	}
	if err := errors.Join(b.noteMemo(cr, k, c), b.chargeMemo(cr, k, c)); err != nil {
		return err
	}
	if c.Remove {
		return b.Delete(k)
	}
	old, err := loadMemo(b, cr, k)
	if err != nil {
		return err
	}
	m := &storepb.Memo{Value: c.Value, Counts: old.GetCounts(), Revision: cr.MemoRevision}
	for i, n := range c.Add {
		if i == len(m.Counts) {
			m.Counts = append(m.Counts, 0)
		}
		m.Counts[i] = uint64(min(max(int64(m.Counts[i])+n, 0), 1<<62))
	}
	if c.KeepMs != 0 {
		m.UntilTick = cr.TicksMs + c.KeepMs
	}
	return b.save(k, m)
}

// forgetMemos drops the expired ones among the next memos. Each tick goes on where the last one ended, which spares every memo a second key.
func (b *batch) forgetMemos() error {
	cr, err := b.cluster()
	if err != nil {
		return err
	}
	gone, next, err := b.expiredMemos(cr)
	if err != nil {
		return err
	}
	for _, k := range gone {
		if err := b.Delete(k); err != nil {
			return err
		}
	}
	cr.MemoCursor = next
	return b.saveCluster(cr)
}

// expiredMemos looks from the cursor on; next is empty at the table's end.
func (b *batch) expiredMemos(cr *storepb.ClusterRecord) (gone [][]byte, next []byte, err error) {
	table := key(tabMemo)
	it, err := b.Iter(key(tabMemo, cr.MemoCursor), after(table))
	if err != nil {
		return nil, nil, err
	}
	defer it.Close()
	m, n, size := &storepb.Memo{}, 0, 0
	for ok := it.First(); ok; ok = nextExpiring(it) {
		if n >= memosPerTick || size >= memoBytesPerTick {
			return gone, bytes.Clone(it.Key()[len(table):]), nil
		}
		n, size = n+1, size+len(it.Value())
		if err := unmarshal(it.Value(), m); err != nil {
			return nil, nil, err
		}
		if isGone, err := memoExpired(b, cr, it.Key(), m); err != nil {
			return nil, nil, err
		} else if isGone {
			gone = append(gone, bytes.Clone(it.Key()))
		}
	}
	return gone, nil, it.Err()
}

// Memo reads a memo of an account, or of the site (0); nil where there is none.
func (v *View) Memo(a store.AccountID, kind string, k []byte) (*storepb.Memo, error) {
	list, err := v.Memos(a, kind, [][]byte{k})
	if err != nil {
		return nil, err
	}
	return list[0], nil
}

// Memos reads one for each key.
func (v *View) Memos(a store.AccountID, kind string, keys [][]byte) ([]*storepb.Memo, error) {
	// Every message changes the cluster's record, so it is not cached. Only memos that expire need it.
	var cr *storepb.ClusterRecord
	out := make([]*storepb.Memo, len(keys))
	for i, name := range keys {
		if len(name) > MaxMemoKeyBytes {
			continue
		}
		k, m := memoKey(uint64(a), kind, name), &storepb.Memo{}
		found, err := load(v, k, m)
		if err == nil && m.UntilTick != 0 && cr == nil {
			cr, err = v.Cluster()
		}
		if err != nil {
			return nil, err
		}
		if gone, err := memoExpired(v, cr, k, m); err != nil {
			return nil, err
		} else if found && !gone {
			out[i] = m
		}
	}
	return out, nil
}

// EachMemo calls f for the memos of a kind whose keys begin with prefix, in the order of keys, until it says false. f may keep what it gets.
func (v *View) EachMemo(a store.AccountID, kind string, prefix []byte, f func(key []byte, m *storepb.Memo) bool) error {
	cr, err := v.Cluster()
	if err != nil {
		return err
	}
	first := memoKey(uint64(a), kind, prefix)
	return each(v, first, func(rest, raw []byte) (bool, error) {
		m := &storepb.Memo{}
		if err := unmarshal(raw, m); err != nil {
			return false, err
		}
		if expired(m, cr) {
			if gone, err := memoExpired(v, cr, slices.Concat(first, rest), m); err != nil || gone {
				return true, err
			}
		}
		return f(append(bytes.Clone(prefix), rest...), m), nil
	})
}

// AllMemos calls f for the memos of all kinds and accounts, including expired ones that are still stored.
func (v *View) AllMemos(f func(a store.AccountID, kind, key string, m *storepb.Memo)) error {
	return each(v, key(tabMemo), func(rest, raw []byte) (bool, error) {
		kind, k, _ := strings.Cut(string(rest[8:]), "\x00")
		m := &storepb.Memo{}
		err := unmarshal(raw, m)
		f(store.AccountID(binary.BigEndian.Uint64(rest)), kind, k, m)
		return true, err
	})
}

// Invariant: a memo has a kind and a revision that was given out, and is the site's or of an account that exists, or is of a lasting kind and of one that can come back.
func (c *checker) memos() error {
	m, of := &storepb.Memo{}, uint64(0)
	return c.walk(tabMemo, m, func(rest []byte) error {
		kind, _, ok := bytes.Cut(rest[min(8, len(rest)):], []byte{0})
		if !ok || !validMemoKind(string(kind)) || m.Revision == 0 || m.Revision > c.cr.MemoRevision {
			c.broken("the record %q with revision %d is invalid", rest, m.Revision)
			return nil
		}
		account := binary.BigEndian.Uint64(rest)
		if account == of {
			return nil
		}
		if removed, err := has(c.v, key(tabRemoved, account)); err != nil || removed && slices.Contains(lastingMemos, string(kind)) {
			return err
		}
		of = account
		return c.exists(key(tabAccount, account), "a record belongs to account %d, which does not exist", account)
	})
}
