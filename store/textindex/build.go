package textindex

import (
	"context"
	"errors"
	"slices"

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
}

// newEntry is a message that the index does not have yet.
type newEntry struct {
	uid   store.UID
	email store.EmailID
	bytes int64
}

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
	w.block.reset()
	merged, err := w.mergeTail(box, len(list))
	if err != nil {
		return w.unreadable(err)
	}
	deferredBefore := w.block.deferred.len()
	added, err := w.addMessages(ctx, list)
	if err != nil {
		return err
	}
	deferred := w.block.deferred.len() - deferredBefore
	m.deferred += deferred
	for _, msg := range list[:added] {
		m.messages++
		m.bytes += msg.bytes
		m.below = msg.uid + 1
	}
	if m.at == 0 {
		m.at = w.cfg.Now().Unix()
	}
	batch := w.db.NewBatch()
	defer batch.Close()
	if err := errors.Join(w.replace(batch, box, merged), batch.Set(metaKey(box), m.encode())); err != nil {
		return err
	}
	return w.commitBlock(j, batch, added, deferred)
}

// nextEntries lists the messages for one block. It stops at the last one that the job has counted.
func (w *worker) nextEntries(j job, from store.UID) (list []newEntry, err error) {
	err = w.view(func(v View) error {
		return v.Entries(j.account, j.mailbox, from, func(uid store.UID, e *storepb.Entry) bool {
			if uid >= j.uidNext {
				return false
			}
			list = append(list, newEntry{uid, store.EmailID(e.Email), e.RawBytes})
			return len(list) < maxMessages
		})
	})
	return list, err
}

// emailsTogether is how many messages' records are read from one View.
const emailsTogether = 32

// addMessages adds messages to w.block until it is full, and returns their number: at least one.
func (w *worker) addMessages(ctx context.Context, list []newEntry) (added int, err error) {
	for chunk := range slices.Chunk(list, emailsTogether) {
		emails, err := w.emails(chunk)
		if err != nil {
			return 0, err
		}
		for i, msg := range chunk {
			if err := w.reader.add(ctx, &w.block, msg, emails[i]); err != nil && ctx.Err() == nil && !errors.Is(err, store.ErrUnavailable) {
				w.cfg.Logger.Debug("failed to read a message for the search index", "pkg", "textindex", "email", msg.email, "err", err)
			}
			added++
			if err := w.pace.step(ctx); err != nil || w.block.full() {
				return added, err
			}
		}
	}
	return added, nil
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
