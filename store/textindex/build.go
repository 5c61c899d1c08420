package textindex

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/kv"
	"github.com/quorumail/quorumail/store/storepb"
)

// worker does the jobs of Run. It keeps its memory from one block to the next.
type worker struct {
	*Index
	db          kv.Store
	reader      *reader
	block       block
	raw, packed []byte // of one section
	// late says, by job.bulk, that such mail of this node's own accounts has waited for takeOverAfter.
	late map[bool]bool
	// askedFor is how long the requests to each node have taken in this round.
	askedFor map[store.ServerID]time.Duration
}

// newEntry is a message that the index does not have yet.
type newEntry struct {
	uid   store.UID
	email store.EmailID
	bytes int64
	date  int64 // the internal date, in seconds
}

// oldMail is the age from which a message that appears in a mailbox was not just delivered.
const oldMail = time.Hour

// addBlock indexes the next waiting messages of a mailbox.
func (w *worker) addBlock(ctx context.Context, j job) error {
	box := j.key()
	m, err := readMeta(w.db, box)
	if err != nil {
		return w.unreadable(err)
	}
	list, err := w.nextEntries(j, m.below)
	if err != nil || len(list) == 0 {
		w.recount(j) // the messages were expunged
		w.postpone(j, quietTime)
		return err
	}
	old := w.cfg.Now().Sub(time.Unix(list[len(list)-1].date, 0)) > oldMail
	if bulk := old && (j.bulk || len(list) == maxMessages); bulk != j.bulk {
		w.changeJob(j, func(now *job) { now.bulk = bulk })
		return nil // it gets its turn among its kind
	}
	readBelow, err := w.copyFromIndexer(ctx, j, m, list[0].uid)
	if err != nil || readBelow == 0 {
		return err
	}
	return w.buildBlock(ctx, j, m, slices.DeleteFunc(list, func(e newEntry) bool { return e.uid >= readBelow }))
}

// buildBlock reads messages into a block.
func (w *worker) buildBlock(ctx context.Context, j job, m meta, list []newEntry) error {
	box := j.key()
	w.block.reset()
	merged, err := w.mergeTail(box, len(list))
	if err != nil {
		return w.unreadable(err)
	}
	b := &w.block
	before, deferredBefore := len(b.uids), b.deferred.len()
	if err := w.addMessages(ctx, list); errors.Is(err, errExtracting) {
		w.postpone(j, extractionWait)
	} else if err != nil {
		return err
	}
	if len(b.uids) == before {
		return nil
	}
	batch := w.db.NewBatch()
	defer batch.Close()
	if err := w.replace(batch, box, merged); err != nil {
		return err
	}
	return w.commitBlock(j, batch, m, listed{uids: b.uids[before:], bytes: b.bytes[before:]}, b.deferred.len()-deferredBefore)
}

// nextEntries lists the messages for one block. It stops at the last one that the job has counted.
func (w *worker) nextEntries(j job, from store.UID) (list []newEntry, err error) {
	err = w.view(func(v View) error {
		return v.Entries(j.account, j.mailbox, from, func(uid store.UID, e *storepb.Entry) bool {
			if uid >= j.uidNext {
				return false
			}
			list = append(list, newEntry{uid, store.EmailID(e.Email), e.RawBytes, e.InternalDateUnix})
			return len(list) < maxMessages
		})
	})
	return list, err
}

// emailsTogether is how many messages' records are read from one View.
const emailsTogether = 32

// addMessages adds messages to w.block until it is full, or one must wait (errExtracting).
func (w *worker) addMessages(ctx context.Context, list []newEntry) error {
	for chunk := range slices.Chunk(list, emailsTogether) {
		emails, err := w.emails(chunk)
		if err != nil {
			return err
		}
		for i, msg := range chunk {
			err := w.reader.add(ctx, &w.block, msg, emails[i])
			if errors.Is(err, errExtracting) {
				return err
			}
			if err != nil && ctx.Err() == nil && !errors.Is(err, store.ErrUnavailable) {
				w.cfg.Logger.Debug("failed to read a message for the search index", "pkg", "textindex", "email", msg.email, "err", err)
			}
			if err := w.pace.step(ctx); err != nil || w.block.full() {
				return err
			}
		}
	}
	return nil
}

// emails reads the records of messages. The record of a message that is gone is nil.
func (w *worker) emails(list []newEntry) ([]*storepb.Email, error) {
	ids, emails := make([]store.EmailID, len(list)), make([]*storepb.Email, len(list))
	for i, msg := range list {
		ids[i] = msg.email
	}
	return emails, w.view(func(v View) error {
		return v.Emails(ids, func(i int, e *storepb.Email) bool { emails[i] = e; return true })
	})
}

// replace writes w.block, unless it is empty, in the place of the blocks that begin at former.
func (w *worker) replace(to kv.Batch, box []byte, former []store.UID) error {
	b := &w.block
	for _, sec := range allSections {
		for _, first := range former {
			if err := to.Delete(blockKey(box, sec, first)); err != nil {
				return err
			}
		}
		if len(b.uids) == 0 {
			continue
		}
		w.raw = b.appendSection(w.raw[:0], sec)
		w.packed = w.codec.compress(w.packed[:0], w.raw)
		if err := to.Set(blockKey(box, sec, b.uids[0]), w.packed); err != nil {
			return err
		}
	}
	return nil
}

func (x *Index) view(f func(View) error) error {
	v := x.cfg.Mail.View()
	defer v.Close()
	return f(v)
}
