package textindex

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/kv"
	"github.com/quorumail/quorumail/store/storepb"
)

// A message whose body is unavailable gets its place in a block, without words, and is marked as
// deferred. Searches read it meanwhile, and the mailbox's newer mail is indexed as usual. Later the
// block is built again. An outage cannot be told from a damaged body, so the attempts never end.

// maxRevisitPause bounds the time between attempts at a mailbox that keep failing.
const maxRevisitPause = 15 * time.Minute

// revisit is how far the attempts at a mailbox's deferred messages are. An attempt goes on until a
// message fails, and wraps around at the end of the mailbox.
//
// A damaged object holds many neighbouring messages. Every other attempt therefore begins at a random
// UID, which soon finds the intact messages behind them. The others advance by one message, so that
// each message gets its turn.
type revisit struct {
	from     store.UID // the attempt goes on here
	at       time.Time // and not before this time
	failures int       // in a row
	resume   store.UID // after an attempt that began at random; 0: this is not one
}

// failedAt ends an attempt at a message that is still unavailable.
func (r revisit) failedAt(uid, uidNext store.UID) revisit {
	next := revisit{from: r.resume, at: time.Now().Add(min(outagePause<<min(r.failures, 8), maxRevisitPause)), failures: r.failures + 1}
	if r.resume == 0 {
		next.from, next.resume = rand.N(max(uidNext, 1)), uid+1
	}
	return next
}

// revisit builds the next block with deferred messages again.
func (w *worker) revisit(ctx context.Context, j job) error {
	if w.outage.active() { // it began after the job was found due
		return nil
	}
	box := j.key()
	m, err := readMeta(w.db, box)
	if err != nil {
		return w.unreadable(err)
	}
	list, found, err := w.nextDeferred(box, j.revisit.from)
	if err != nil {
		return w.unreadable(err)
	}
	batch := w.db.NewBatch()
	defer batch.Close()
	r := &rebuilder{worker: w, job: j, batch: batch, list: list, next: j.revisit}
	switch {
	case found:
		err = r.rebuild(ctx)
	case j.revisit.from > 0:
		r.next.from = 0
	default: // the count was wrong: a crash has interrupted a cleaning
		m.deferred = 0
	}
	if err != nil {
		return err
	}
	m.deferred -= r.resolved
	if err := batch.Set(metaKey(box), m.encode()); err != nil {
		return err
	}
	return r.commit()
}

// nextDeferred finds the first block with a deferred message whose UID is at least from.
func (w *worker) nextDeferred(box []byte, from store.UID) (list listed, found bool, err error) {
	it, err := w.db.Iter(blockKey(box, sectionMessages, 0), blockKey(box, sectionMessages+1, 0))
	if err != nil {
		return list, false, err
	}
	defer it.Close()
	for ok := it.SeekLT(blockKey(box, sectionMessages, from)) || it.First(); ok; ok = it.Next() {
		if w.raw, err = w.codec.dec.DecodeAll(it.Value(), w.raw[:0]); err != nil {
			return list, false, err
		}
		if list, err = readMessages(w.raw); err != nil {
			return list, false, err
		}
		for i, uid := range list.uids {
			if uid >= from && list.deferred.has(i) {
				return list, true, nil
			}
		}
	}
	return list, false, it.Err()
}

// rebuilder replaces one stored block. With more words, it may become several.
type rebuilder struct {
	*worker
	job   job
	batch kv.Batch
	list  listed

	copied   int     // messages of list that are in the new blocks
	resolved int     // deferred messages that no longer are
	next     revisit // for the job
}

// rebuild reads the deferred messages until one is unavailable, and copies the others.
func (r *rebuilder) rebuild(ctx context.Context) error {
	emails, err := r.emailIDs()
	if err != nil {
		return err
	}
	r.block.reset()
	for i, uid := range r.list.uids {
		if !r.list.deferred.has(i) || uid < r.job.revisit.from {
			continue
		}
		if err := r.copyUpTo(i); err != nil {
			return err
		}
		msg := newEntry{uid: uid, email: emails[uid], bytes: r.list.bytes[i]}
		if msg.email == 0 { // it was expunged, and the next cleaning removes it
			r.block.addMessage(msg.uid, msg.bytes)
		} else if err := r.addMessages(ctx, []newEntry{msg}); errors.Is(err, errExtracting) {
			r.next.from, r.next.at = uid, time.Now().Add(extractionWait)
			break
		} else if err != nil {
			return err
		}
		r.copied++
		if r.block.deferred.has(len(r.block.uids) - 1) {
			r.next = r.next.failedAt(uid, r.job.uidNext)
			break
		}
		r.resolved++
		r.next.from, r.next.failures = uid+1, 0
	}
	if r.resolved == 0 { // the stored block is as good, and nothing was written
		return nil
	}
	if err := r.copyUpTo(len(r.list.uids)); err != nil {
		return err
	}
	return r.replace(r.batch, r.job.key(), nil)
}

// emailIDs returns the emails of the block's messages. Expunged messages are missing.
func (r *rebuilder) emailIDs() (map[store.UID]store.EmailID, error) {
	emails, last := map[store.UID]store.EmailID{}, r.list.uids[len(r.list.uids)-1]
	return emails, r.view(func(v View) error {
		return v.Entries(r.job.account, r.job.mailbox, r.list.uids[0], func(uid store.UID, e *storepb.Entry) bool {
			emails[uid] = store.EmailID(e.Email)
			return uid < last
		})
	})
}

// copyUpTo copies the messages before a place of the stored block, and starts a new block if the
// present one is full. The first new block has the key of the stored one, and so replaces it.
func (r *rebuilder) copyUpTo(place int) error {
	if uids := r.list.uids[r.copied:place]; len(uids) > 0 {
		keep := func(uid store.UID) bool { _, ok := slices.BinarySearch(uids, uid); return ok }
		if err := r.copyBlock(r.job.key(), r.list, keep); err != nil {
			return r.unreadable(err)
		}
	}
	if r.copied = place; r.resolved == 0 || !r.block.full() {
		return nil
	}
	defer r.block.reset()
	return r.replace(r.batch, r.job.key(), nil)
}

// commit is commitBlock for a rebuilt block.
func (r *rebuilder) commit() error {
	r.backlog.mu.Lock()
	defer r.backlog.mu.Unlock()
	if err := r.batch.Commit(false); err != nil {
		return err
	}
	r.cfg.Metrics.Indexed.Add(float64(r.resolved))
	if now := r.backlog.jobs[r.job.account][r.job.mailbox]; now != nil {
		now.revisit = r.next
	}
	r.changes.add(r.job.account) // the next update reads the new count
	return nil
}
