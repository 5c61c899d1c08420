package state

import (
	"encoding/binary"
	"fmt"
	"math"
	"time"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// LedgerPosition is the key of a ledger record. Records are ordered by these fields.
type LedgerPosition struct {
	Day        uint32 // of replicated time
	Generation uint32 // see storepb.LedgerHead
	Index      uint64 // of the command in the log
}

func (p LedgerPosition) key() []byte { return ledgerKey(p.Day, p.Generation, p.Index) }

func ledgerPosition(k []byte) (LedgerPosition, error) {
	rest := k[len(ledgerKey()):]
	if len(rest) != 16 {
		return LedgerPosition{}, fmt.Errorf("the ledger key %q is invalid", k)
	}
	return LedgerPosition{binary.BigEndian.Uint32(rest), binary.BigEndian.Uint32(rest[4:]), binary.BigEndian.Uint64(rest[8:])}, nil
}

// LedgerHead returns the period that the ledger covers, or nil if the ledger has not been started.
func (v *View) LedgerHead() (*storepb.LedgerHead, error) {
	head := &storepb.LedgerHead{}
	if found, err := load(v, keyLedgerHead, head); err != nil || !found {
		return nil, err
	}
	return head, nil
}

// LedgerStart returns a position before every record that is at most that old.
func (v *View) LedgerStart(age time.Duration) (LedgerPosition, error) {
	cr, err := v.Cluster()
	if err != nil {
		return LedgerPosition{}, err
	}
	back := uint64(max(0, age.Milliseconds())) + hourMs
	return LedgerPosition{Day: uint32((cr.TicksMs - min(back, cr.TicksMs)) / dayMs)}, nil
}

// Ledger calls f for the records from a position on, until f returns false. f may keep the record.
func (v *View) Ledger(from LedgerPosition, f func(LedgerPosition, *storepb.LedgerRecord) bool) error {
	it, err := v.Iter(from.key(), after(ledgerKey()))
	if err != nil {
		return err
	}
	defer it.Close()
	for ok := it.First(); ok; ok = it.Next() {
		at, err := ledgerPosition(it.Key())
		if err != nil {
			return err
		}
		record := &storepb.LedgerRecord{}
		if err := unmarshal(it.Value(), record); err != nil {
			return err
		}
		if !f(at, record) {
			return nil
		}
	}
	return it.Err()
}

// LedgerRecord returns the record at a position, or nil if there is none.
func (v *View) LedgerRecord(at LedgerPosition) (*storepb.LedgerRecord, error) {
	record := &storepb.LedgerRecord{}
	if found, err := load(v, at.key(), record); err != nil || !found {
		return nil, err
	}
	return record, nil
}

// LedgerSegments returns the first position of each day and generation that has records.
func (v *View) LedgerSegments() (list []LedgerPosition, err error) {
	for from := ledgerKey(); ; {
		first, err := keysOf(v, from, after(ledgerKey()), 1)
		if err != nil || len(first) == 0 {
			return list, err
		}
		at, err := ledgerPosition(first[0])
		if err != nil {
			return nil, err
		}
		list = append(list, at)
		from = after(ledgerKey(at.Day, at.Generation, uint64(math.MaxUint64)))
	}
}

// LiveEmails calls f for the emails from an id on that a mailbox, the queue or undelete refers to,
// until f returns false.
func (v *View) LiveEmails(from store.EmailID, f func(store.EmailID, *storepb.Email) bool) error {
	return eachNumbered(v, key(tabEmail), uint64(from), func(id uint64, e *storepb.Email) (bool, error) {
		live, err := v.IsLive(store.EmailID(id))
		return !live || f(store.EmailID(id), e), err
	})
}

// IsLive reports whether a mailbox, the queue or undelete refers to an email.
func (v *View) IsLive(id store.EmailID) (bool, error) {
	r := &storepb.EmailRefs{}
	_, err := load(v, key(tabRefs, uint64(id)), r)
	return r.Refs > 0, err
}

// Invariant: every ledger record and budget decodes.
func (c *checker) ledger() error {
	if err := c.v.Ledger(LedgerPosition{}, func(LedgerPosition, *storepb.LedgerRecord) bool { return true }); err != nil {
		c.broken("the delivery ledger is unreadable: %v", err)
	}
	if _, err := c.v.LedgerOverruns(0); err != nil {
		c.broken("the delivery ledger's budgets are unreadable: %v", err)
	}
	return nil
}
