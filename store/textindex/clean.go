package textindex

import (
	"context"
	"errors"
	"time"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// cleanEvery is how long words of expunged messages may stay.
const cleanEvery = 24 * time.Hour

// cleanIn returns how long a mailbox can wait before its expunged messages are taken out. Cleaning
// rewrites blocks, so it waits for a day unless a large part of the messages is gone.
func cleanIn(m meta, expunged int, now time.Time) time.Duration {
	if expunged == m.messages || expunged >= max(maxMessages, m.messages/4) {
		return 0
	}
	return min(time.Unix(m.at, 0).Add(cleanEvery).Sub(now), cleanEvery)
}

// clean takes out what was expunged from a mailbox. Small neighbours become one block.
func (w *worker) clean(ctx context.Context, j job) error {
	defer w.recount(j)
	c := &cleaner{worker: w, box: j.key(), live: map[store.UID]bool{}}
	m, err := readMeta(w.db, c.box)
	if err != nil {
		return w.unreadable(err)
	}
	err = w.view(func(v View) error {
		return v.Entries(j.account, j.mailbox, 0, func(uid store.UID, _ *storepb.Entry) bool {
			if uid < m.below {
				c.live[uid] = true
			}
			return uid < m.below
		})
	})
	if err != nil {
		return err
	}
	c.meta = meta{below: m.below, cleaned: j.modSeq, at: w.cfg.Now().Unix()}
	w.block.reset()
	err = w.eachSection(w.db, c.box, sectionMessages, func(_ store.UID, raw []byte) error {
		list, err := readMessages(raw)
		if err != nil {
			return err
		}
		if err := c.take(list); err != nil {
			return err
		}
		return w.pace.step(ctx)
	})
	if err == nil {
		err = c.flush()
	}
	if err != nil {
		if ctx.Err() != nil {
			return err
		}
		return w.unreadable(err)
	}
	b := w.db.NewBatch()
	defer b.Close()
	if err := b.Set(metaKey(c.box), c.meta.encode()); err != nil {
		return err
	}
	return b.Commit(false)
}

// cleaner goes through the blocks of a mailbox, and collects what is left of them in worker.block.
type cleaner struct {
	*worker
	box     []byte
	live    map[store.UID]bool
	meta    meta
	former  []store.UID // the blocks that worker.block replaces
	changed bool        // worker.block is not just a copy of one block
}

// take looks at one block: it stays as it is, or what is left of it goes into another one.
func (c *cleaner) take(list listed) error {
	left := 0
	for i, uid := range list.uids {
		if c.live[uid] {
			left++
			c.meta.bytes += list.bytes[i]
			if list.deferred.has(i) {
				c.meta.deferred++
			}
		}
	}
	c.meta.messages += left
	if len(c.block.uids)+left > maxMessages || c.block.full() {
		if err := c.flush(); err != nil {
			return err
		}
	}
	if left == len(list.uids) && (left > maxMessages/2 || list.wordBytes > maxBlockBytes/2) {
		return c.flush()
	}
	c.changed = c.changed || left < len(list.uids) || len(c.former) > 0
	c.former = append(c.former, list.uids[0])
	if left == 0 {
		return nil
	}
	return c.copyBlock(c.box, list, func(uid store.UID) bool { return c.live[uid] })
}

// flush writes the new block in the place of the former ones.
func (c *cleaner) flush() error {
	defer c.block.reset()
	former, changed := c.former, c.changed
	c.former, c.changed = nil, false
	if !changed {
		return nil
	}
	b := c.db.NewBatch()
	defer b.Close()
	if err := c.replace(b, c.box, former); err != nil {
		return err
	}
	return b.Commit(false)
}

// remove deletes the index of a mailbox that no longer exists.
func (w *worker) remove(j job) error {
	defer w.recount(j)
	w.clearCaches() // its account may have been erased
	b := w.db.NewBatch()
	defer b.Close()
	from, to := blockKey(j.key(), 0, 0), blockKey(boxKey(j.account, j.mailbox+1), 0, 0)
	if err := errors.Join(b.Delete(metaKey(j.key())), b.DeleteRange(from, to)); err != nil {
		return err
	}
	return b.Commit(false)
}
