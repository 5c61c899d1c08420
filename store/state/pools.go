package state

import (
	"encoding/binary"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/kv"
	"github.com/quorumail/quorumail/store/storepb"
)

// Each queue entry is charged to one pool, named "kind/holder". The holder is an account's id, or the
// address of a group or alias, or "@" and a domain. A message counts once in a pool, however many of
// its entries are there. The kinds are separate so that filling one does not block another: an
// external sender who fills an account's quarantine does not keep it from sending.
const (
	poolOutgoing  = "outgoing/"  // submitted by the account: scheduled, held, or for remote recipients
	poolForwarded = "forwarded/" // sent on by the account's rules or by an alias; auto-replies
	poolWaiting   = "waiting/"   // for a mailbox that is suspended or full, or whose rules have to run
	poolHeld      = "held/"      // from outside: quarantined, held or not yet scanned
	poolBounces   = "bounces/"   // the site's bounces for remote senders; it has no holder
)

func accountPool(kind string, account uint64) string { return kind + strconv.FormatUint(account, 10) }

// readCount returns the number under a key, or 0.
func readCount(r kv.Reader, k []byte) (int64, error) {
	raw, err := r.Get(k)
	if errors.Is(err, kv.ErrNotFound) {
		return 0, nil
	}
	if err != nil {
		return 0, fmt.Errorf("read %q: %w", k, err)
	}
	if len(raw) != 8 {
		return 0, fmt.Errorf("the count %q has %d bytes: the state is damaged", k, len(raw))
	}
	return int64(binary.BigEndian.Uint64(raw)), nil
}

// addCount adds to the number under a key and returns the sum. A zero is not stored.
func (b *batch) addCount(k []byte, by int64) (int64, error) {
	n, err := readCount(b, k)
	switch n += by; {
	case err != nil:
		return 0, err
	case n < 0:
		return 0, fmt.Errorf("the count %q would be %d: the state is damaged", k, n)
	case n == 0:
		return 0, b.Delete(k)
	}
	return n, b.Set(k, binary.BigEndian.AppendUint64(nil, uint64(n)))
}

// addShared adds (by 1) or removes (by -1) a reference to a body, and returns the change of weight:
// the first reference brings the body's size, and the last takes it away.
func (b *batch) addShared(k []byte, by, rawBytes int64) (int64, error) {
	n, err := b.addCount(k, by)
	if n == 0 || n == 1 && by > 0 {
		return by * rawBytes, err
	}
	return 0, err
}

func poolMessageKey(pool string, message uint64) []byte {
	return key(tabPoolMessage, message, pool)
}

// chargeEntry adds (by 1) or removes (by -1) an entry from its pool.
func (b *batch) chargeEntry(m *storepb.QueueMessage, e *storepb.QueueEntry, by int64) error {
	if e.Pool == "" {
		return nil
	}
	body, err := b.addShared(poolMessageKey(e.Pool, m.Id), by, bodyWeight(m.RawBytes))
	if err != nil {
		return err
	}
	_, err = b.addCount(key(tabPool, e.Pool), body+by*recordWeight)
	return err
}

func bodyWeight(rawBytes int64) int64 { return max(rawBytes, minEntryWeight) }

// pool is the state of one pool.
type pool struct {
	name        string
	used, limit int64
	// free is what a suspended account's quota leaves for waiting mail; negative where that does
	// not apply. More could not be delivered after the suspension either.
	free int64
}

func readPool(r kv.Reader, l *limits, name string) (pool, error) {
	p := pool{name: name, limit: l.maxAllowanceBytes, free: -1}
	var err error
	if p.used, err = readCount(r, key(tabPool, name)); err != nil {
		return p, err
	}
	_, holder, _ := strings.Cut(name, "/")
	id, notAccount := strconv.ParseUint(holder, 10, 64)
	if notAccount != nil {
		return p, nil
	}
	a := &storepb.Account{}
	if found, err := load(r, key(tabAccount, id), a); err != nil || !found {
		return p, err
	}
	if l, err = l.of(r, a); err != nil {
		return p, err
	}
	if p.limit = l.allowance(a); p.is(poolWaiting) || p.is(poolHeld) {
		p.limit = l.backlogLimit(a)
	}
	if quota, _ := l.quota(a); p.is(poolWaiting) && a.Suspended && quota > 0 {
		u := &storepb.Usage{}
		_, err = load(r, key(tabUsage, id), u)
		p.free = max(0, quota-u.Bytes-p.used)
	}
	return p, err
}

func (p pool) is(kind string) bool { return strings.HasPrefix(p.name, kind) }

// full reports whether the pool has reached its limit. It can exceed that by one message.
func (p pool) full() bool { return p.used >= p.limit }

// takes reports whether a new message is accepted, where its sender can still be told otherwise.
func (p pool) takes(rawBytes int64) bool {
	return !p.full() && (p.free < 0 || p.free > 0 && rawBytes <= p.free)
}

func (v *View) poolTakes(name string, sizeBytes int64, refusal error) error {
	l, err := readLimits(v)
	if err != nil {
		return err
	}
	p, err := readPool(v, l, name)
	if err == nil && !p.takes(sizeBytes) {
		return refusal
	}
	return err
}

// RoomToWait returns store.ErrBacklogFull if a message of that size could not wait for the account's
// mailbox. Asking first spares the transfer of a message that Apply would refuse.
func (v *View) RoomToWait(a store.AccountID, sizeBytes int64) error {
	return v.poolTakes(accountPool(poolWaiting, uint64(a)), sizeBytes, store.ErrBacklogFull)
}
