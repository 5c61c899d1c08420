package reputation

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/queue/filter/score"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
)

const (
	// saveAfter is how long deliveries are collected in memory.
	saveAfter = 10 * time.Minute
	// maxPending bounds the subjects, and the cached addresses, of one such period.
	maxPending = 10_000
	// maxRecipients bounds the recipients of a message that are looked up.
	maxRecipients = 20
	// bucketsPerSave bounds a command to about 100 KiB.
	bucketsPerSave = 256
)

// deliveries are those that a node has not saved yet.
type deliveries struct {
	since     time.Time
	bySubject map[subject]recipients
	accounts  map[smtp.Address]uint64 // a cache; 0: the address has no account
}

// Delivered implements score.Reputation.
func (t *Table) Delivered(id score.Identity, addresses []smtp.Address) {
	var to recipients
	groups := state.Groups{}
	for _, a := range addresses[:min(len(addresses), maxRecipients)] {
		if account := t.accountOf(a, groups); account != 0 {
			to.add(account)
		}
	}
	if to.count() == 0 {
		return
	}
	subjects := subjectsOf(id, false)
	t.mu.Lock()
	defer t.mu.Unlock()
	p := &t.pending
	if p.bySubject == nil {
		p.since, p.bySubject = time.Now(), map[subject]recipients{}
	}
	for _, s := range subjects {
		if all, known := p.bySubject[s]; known || len(p.bySubject) < maxPending {
			all.merge(to)
			p.bySubject[s] = all
		}
	}
}

// accountOf returns the account that gets an address's mail, so that a user with many addresses
// counts once. A group counts as its first member, because one user can subscribe it to anything.
func (t *Table) accountOf(a smtp.Address, groups state.Groups) uint64 {
	t.mu.Lock()
	account, cached := t.pending.accounts[a]
	t.mu.Unlock()
	if cached {
		return account
	}
	v := t.store.View()
	x, _ := v.Expand(a.Canonical(), groups) // after an error, the delivery is not counted
	v.Close()
	if len(x.To) > 0 && !x.To[0].Remote {
		account = uint64(x.To[0].Account)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.pending.accounts == nil || len(t.pending.accounts) >= maxPending {
		t.pending.accounts = map[smtp.Address]uint64{}
	}
	t.pending.accounts[a] = account
	return account
}

// Save writes some of the collected deliveries to the log, if they are due. After a failure, the
// next call tries again. Only one goroutine may call Save.
func (t *Table) Save(ctx context.Context) error {
	if len(t.saving) == 0 {
		if t.saving = t.takeDue(); len(t.saving) == 0 {
			return nil
		}
	}
	changes, merged, err := t.bucketChanges()
	if err == nil {
		err = commitAll(ctx, t.store, changes)
	}
	if errors.Is(err, store.ErrConflict) { // another node saved first
		return nil
	} else if err != nil {
		return fmt.Errorf("store the reputation of senders: %w", err)
	}
	for _, s := range merged {
		delete(t.saving, s)
	}
	return nil
}

func (t *Table) takeDue() map[subject]recipients {
	t.mu.Lock()
	defer t.mu.Unlock()
	due := t.pending.bySubject
	if due == nil || time.Since(t.pending.since) < saveAfter {
		return nil
	}
	t.pending = deliveries{}
	return due
}

// bucketChanges merges some of t.saving into the stored buckets. Most mail changes nothing, because
// its day and its recipients are known.
func (t *Table) bucketChanges() (changes []record.Change, merged []subject, err error) {
	v := t.store.View()
	defer v.Close()
	cluster, err := v.Cluster()
	if err != nil {
		return nil, nil, err
	}
	byBucket := map[string][]subject{}
	for s := range t.saving {
		if key := s.bucket(); len(byBucket) < bucketsPerSave || byBucket[key] != nil {
			byBucket[key], merged = append(byBucket[key], s), append(merged, s)
		}
	}
	for key, subjects := range byBucket {
		row, err := storedBuckets.Get(v, record.Site, key)
		if err != nil {
			return nil, nil, err
		}
		bucket := unmarshalBucket(row.Value)
		for _, s := range subjects {
			bucket = addToBucket(bucket, dayOf(cluster.TicksMs), s, t.saving[s])
		}
		if value := marshalBucket(bucket); value != row.Value {
			row.Value = value
			changes = append(changes, storedBuckets.Save(row))
		}
	}
	return changes, merged, nil
}
