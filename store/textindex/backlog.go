package textindex

import (
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"sync"
	"time"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/kv"
	"github.com/quorumail/quorumail/store/storepb"
)

// changes are the accounts whose mailboxes have to be compared with the index again.
type changes struct {
	mu       sync.Mutex
	accounts map[store.AccountID]time.Time // of the first change
	all      bool
	last     time.Time // of the last call to Changed
}

// Changed tells the index that a mailbox of an account has changed, or was created or deleted.
// Call it after the change can be read in a View. It does not wait for the index.
func (x *Index) Changed(account store.AccountID) {
	x.changes.mu.Lock()
	x.changes.last = time.Now()
	x.changes.accounts[account] = earliest(x.changes.accounts[account], x.changes.last)
	x.changes.mu.Unlock()
	task.Wake(x.wake)
}

// ChangedAll tells the index that any mailbox may have changed, as after installing a snapshot.
func (x *Index) ChangedAll() {
	x.changes.mu.Lock()
	x.changes.all = true
	x.changes.mu.Unlock()
	task.Wake(x.wake)
}

func (c *changes) add(account store.AccountID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.accounts[account] = earliest(c.accounts[account], time.Now())
}

func (c *changes) take() (accounts map[store.AccountID]time.Time, all bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	accounts, all = c.accounts, c.all
	c.accounts, c.all = map[store.AccountID]time.Time{}, false
	return accounts, all
}

func (c *changes) putBack(accounts map[store.AccountID]time.Time, all bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	maps.Copy(c.accounts, accounts)
	c.all = c.all || all
}

func (c *changes) latest() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.last
}

// backlog has a job for each mailbox whose index is not up to date. It is derived from the mail
// and the stored index, by update.
type backlog struct {
	mu     sync.Mutex // taken before Index.mu
	jobs   map[store.AccountID]map[store.MailboxID]*job
	closed bool
}

// job is what remains to be done for a mailbox.
type job struct {
	account store.AccountID
	mailbox store.MailboxID

	// The mailbox as it was last counted.
	uidNext store.UID
	modSeq  uint64
	unused  int64 // UIDs below uidNext that have no message; grows with every expunge

	waiting  int       // messages below uidNext that are not indexed
	deferred int       // messages in blocks that are not indexed, because their bodies were unavailable
	revisit  revisit   // of these messages
	counted  bool      // waiting can be carried forward to the next count
	since    time.Time // no message has been seen waiting for longer
	cleanAt  time.Time // when to take out expunged messages; zero: there are none
	deleted  bool      // the mailbox no longer exists
	retryAt  time.Time // after a failure
	taken    time.Time // when Run took this copy

	arrivals      []arrival // of the waiting messages, ascending
	deferredSince time.Time // like since, for the deferred messages

	bulk   bool      // the next messages are many old ones, as of an import or a rebuild
	served time.Time // when it last had its turn
	copied time.Time // when it last got a block from another node
	// readBelow ends the messages that waited when the index was opened or rebuilt. They are never
	// copied, so that a rebuild depends on nothing but the mail.
	readBelow store.UID
	indexer   store.ServerID // of Run's copy: the node to copy from; "": none
}

func (j *job) key() []byte { return boxKey(j.account, j.mailbox) }

// update brings the backlog up to date with the changes. The caller holds x.backlog.mu.
func (x *Index) update() error {
	accounts, all := x.changes.take()
	if len(accounts) == 0 && !all {
		return nil
	}
	x.mu.RLock()
	defer x.mu.RUnlock()
	if all {
		if err := x.addAllAccounts(accounts); err != nil {
			x.changes.putBack(accounts, true)
			return fmt.Errorf("list the accounts: %w", err)
		}
	}
	var failure error
	for id, changed := range accounts {
		if err := x.view(func(v View) error { return x.survey(v, id, changed) }); err != nil {
			failure = fmt.Errorf("account %d: %w", id, err)
			x.changes.putBack(map[store.AccountID]time.Time{id: changed}, false)
		}
	}
	if all {
		for j := range x.backlog.all {
			j.readBelow, j.bulk = j.uidNext, true // until addBlock has seen the messages' dates
		}
	}
	return failure
}

// addAllAccounts adds the accounts that the mail, the index or the backlog knows.
func (x *Index) addAllAccounts(accounts map[store.AccountID]time.Time) error {
	add := func(id store.AccountID) { accounts[id] = earliest(accounts[id], time.Now()) }
	for id := range x.backlog.jobs {
		add(id)
	}
	x.eachMeta([]byte{tableMeta}, []byte{tableMeta + 1}, func(a store.AccountID, _ store.MailboxID, _ meta) { add(a) })
	return x.view(func(v View) error {
		return v.Accounts(0, func(a *storepb.Account) bool { add(store.AccountID(a.Id)); return true })
	})
}

// eachMeta calls f for the indexed mailboxes in a range of keys. If the index cannot be read, it
// will be rebuilt, so the mailboxes count as not indexed. The caller holds x.mu.
func (x *Index) eachMeta(from, to []byte, f func(store.AccountID, store.MailboxID, meta)) {
	if x.db == nil {
		return
	}
	it, err := x.db.Iter(from, to)
	if err != nil {
		x.failed(err)
		return
	}
	defer it.Close()
	for ok := it.First(); ok; ok = it.Next() {
		box := it.Key()[1:]
		m, err := decodeMeta(it.Value())
		if err != nil || len(box) != 16 {
			x.failed(errDamaged)
			return
		}
		f(store.AccountID(binary.BigEndian.Uint64(box)), store.MailboxID(binary.BigEndian.Uint64(box[8:])), m)
	}
	if err := it.Err(); err != nil {
		x.failed(err)
	}
}

// survey replaces the jobs of an account. Its new messages did not arrive before changed.
func (x *Index) survey(v View, account store.AccountID, changed time.Time) error {
	boxes, err := v.Mailboxes(account)
	if err != nil && !errors.Is(err, store.ErrNotFound) {
		return err
	}
	indexed := map[store.MailboxID]meta{}
	x.eachMeta(metaKey(boxKey(account, 0)), metaKey(boxKey(account+1, 0)), func(_ store.AccountID, id store.MailboxID, m meta) { indexed[id] = m })
	jobs := map[store.MailboxID]*job{}
	for _, mb := range boxes {
		id := store.MailboxID(mb.Id)
		j := job{account: account, mailbox: id}
		if old := x.backlog.jobs[account][id]; old != nil && !old.deleted {
			j = *old
		}
		if j.waiting == 0 || store.UID(mb.UidNext) > j.uidNext {
			j.arrived(changed)
		}
		if err := x.count(v, &j, mb, indexed[id]); err != nil {
			return err
		}
		if j.waiting > 0 || j.deferred > 0 || !j.cleanAt.IsZero() {
			jobs[id] = new(j)
		}
		delete(indexed, id)
	}
	for id := range indexed {
		jobs[id] = &job{account: account, mailbox: id, deleted: true}
		if old := x.backlog.jobs[account][id]; old != nil {
			jobs[id].retryAt = old.retryAt
		}
	}
	if x.backlog.jobs[account] = jobs; len(jobs) == 0 {
		delete(x.backlog.jobs, account)
	}
	return nil
}

// count brings a job up to date with its mailbox. It only walks the messages after an expunge.
func (x *Index) count(v View, j *job, mb *storepb.Mailbox, m meta) error {
	uidNext, messages := store.UID(mb.UidNext), int(mb.Messages)
	unused := int64(uidNext) - int64(messages)
	switch {
	case m.below == 0:
		j.waiting = messages
	case uidNext <= m.below:
		j.waiting = 0
	case messages == m.messages+int(uidNext-m.below): // every new UID has its message
		j.waiting = int(uidNext - m.below)
	case j.counted && j.unused == unused && j.uidNext >= m.below && j.uidNext <= uidNext:
		j.waiting += int(uidNext - j.uidNext)
	default:
		j.waiting = 0
		if err := v.Entries(j.account, j.mailbox, m.below, func(store.UID, *storepb.Entry) bool { j.waiting++; return true }); err != nil {
			return err
		}
	}
	j.deferred = m.deferred
	j.indexedBelow(m.below)
	j.uidNext, j.modSeq, j.unused, j.counted, j.cleanAt = uidNext, mb.HighestModseq, unused, true, time.Time{}
	// After a crash the index can be ahead of the mail until the log has been replayed. The
	// messages that are missing then were not expunged.
	if expunged := m.messages - (messages - j.waiting); expunged > 0 && uidNext >= m.below {
		j.cleanAt = time.Now().Add(cleanIn(m, expunged, x.cfg.Now()))
	}
	return nil
}

// commitBlock commits the batch that adds messages of a job to the index. The metrics see both
// effects at once: more messages are indexed, and fewer are waiting. Of the added messages, the
// deferred ones keep waiting.
func (x *Index) commitBlock(j job, batch kv.Batch, m meta, messages listed, deferred int) error {
	added := len(messages.uids)
	m.below, m.messages, m.deferred = messages.below(), m.messages+added, m.deferred+deferred
	for _, size := range messages.bytes {
		m.bytes += size
	}
	if m.at == 0 {
		m.at = x.cfg.Now().Unix()
	}
	if err := batch.Set(metaKey(j.key()), m.encode()); err != nil {
		return err
	}
	x.backlog.mu.Lock()
	defer x.backlog.mu.Unlock()
	if err := batch.Commit(false); err != nil { // what a crash takes is built again
		return err
	}
	x.cfg.Metrics.Indexed.Add(float64(added - deferred))
	now := x.backlog.jobs[j.account][j.mailbox]
	if now == nil || now.unused != j.unused || m.below > j.uidNext { // some of the messages may be expunged, or not counted
		x.recountLocked(j)
		return nil
	}
	now.deferred += deferred
	now.waiting -= added
	x.changes.add(j.account) // the next update moves since, or drops the job
	return nil
}

// recount makes the next update count a job's mailbox from the beginning.
func (x *Index) recount(j job) {
	x.backlog.mu.Lock()
	defer x.backlog.mu.Unlock()
	x.recountLocked(j)
}

func (x *Index) recountLocked(j job) {
	if now := x.backlog.jobs[j.account][j.mailbox]; now != nil {
		now.counted = false
	}
	x.changes.add(j.account)
}

// postpone keeps a job that failed from holding up the others.
func (x *Index) postpone(j job, d time.Duration) {
	x.changeJob(j, func(now *job) { now.retryAt = time.Now().Add(d) })
}

// changeJob changes the job of which j is a copy, if it still exists.
func (x *Index) changeJob(j job, change func(*job)) {
	x.backlog.mu.Lock()
	defer x.backlog.mu.Unlock()
	if now := x.backlog.jobs[j.account][j.mailbox]; now != nil {
		change(now)
	}
}

// all yields the jobs. The caller holds b.mu.
func (b *backlog) all(yield func(*job) bool) {
	for _, jobs := range b.jobs {
		for _, j := range jobs {
			if !yield(j) {
				return
			}
		}
	}
}
