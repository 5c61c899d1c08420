package state

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// A thread is named by the key of the message that began it, so a message that answers nothing costs no read and no write. An answer leaves a link from
// its own key to its thread, for clients that name only the last messages of a conversation. Threads are never joined afterwards (ADR 0103).

// joinThread notes in r the thread of an email that has these keys (storepb.ThreadKeys).
func (b *batch) joinThread(r *storepb.EmailRefs, keys []uint64) error {
	keys = keys[:min(len(keys), MaxThreadKeys)]
	if len(keys) == 0 {
		return nil
	}
	if r.Thread = keys[len(keys)-1]; len(keys) == 1 {
		return nil
	}
	own := keys[0]
	at, link, err := b.firstLink(keys)
	if err != nil {
		return err
	}
	if r.Thread, r.Link = cmp.Or(link.Thread, r.Thread), own; own == 0 {
		return nil
	}
	if at != own {
		link = &storepb.ThreadLink{Thread: r.Thread}
	}
	link.Emails++
	return b.save(key(tabThreadLink, own), link)
}

// firstLink finds the first of some keys that has a link; the link is empty where none has.
func (b *batch) firstLink(keys []uint64) (uint64, *storepb.ThreadLink, error) {
	link := &storepb.ThreadLink{}
	for _, k := range keys {
		found, err := b.Has(key(tabThreadLink, k)) // says no from memory
		if err != nil {
			return 0, nil, fmt.Errorf("look for a thread: %w", err)
		}
		if found {
			return k, link, must(b, key(tabThreadLink, k), link)
		}
	}
	return 0, link, nil
}

// leaveThread takes the link of an email along that is swept, unless others have it too.
func (b *batch) leaveThread(r *storepb.EmailRefs) error {
	if r.Link == 0 {
		return nil
	}
	k, link := key(tabThreadLink, r.Link), &storepb.ThreadLink{}
	if _, err := load(b, k, link); err != nil {
		return err
	}
	if link.Emails <= 1 {
		return b.Delete(k)
	}
	link.Emails--
	return b.save(k, link)
}

func threadOf(email uint64, r *storepb.EmailRefs) store.ThreadID {
	return store.ThreadID(cmp.Or(r.Thread, email))
}

// threadEmails gives threads to the next emails from before version 7.
func (b *batch) threadEmails(op *storepb.ThreadEmails) (*storepb.Result, error) {
	if len(op.Emails) > MaxThreaded {
		return refuse(store.ErrTooLarge, "threads for more than %d emails", MaxThreaded), nil
	}
	res, err := b.changeCluster(func(cr *storepb.ClusterRecord) bool {
		ok := op.After == cr.Threaded && op.After < op.UpTo && op.UpTo <= cr.ToThread
		cr.Threaded = op.UpTo
		return ok
	})
	if err != nil || res.Code != 0 {
		return res, err
	}
	for _, e := range op.Emails {
		r := &storepb.EmailRefs{}
		found, err := load(b, key(tabRefs, e.Email), r)
		if err != nil {
			return nil, err
		}
		if !found || r.Thread != 0 || r.Link != 0 || e.Email <= op.After || e.Email > op.UpTo {
			continue
		}
		if err := b.joinThread(r, e.Keys); err != nil {
			return nil, err
		}
		if err := b.save(key(tabRefs, e.Email), r); err != nil {
			return nil, err
		}
	}
	return res, nil
}

// NextToThread is the command for the next emails that lack a thread; nil where none does. keys are those of a summary.
func (v *View) NextToThread(keys func(summary []byte) []uint64) (*storepb.ThreadEmails, error) {
	cr, err := v.Cluster()
	if err != nil || cr.Threaded >= cr.ToThread {
		return nil, err
	}
	it, err := v.Iter(key(tabEmail, cr.Threaded+1), key(tabEmail, cr.ToThread+1))
	if err != nil {
		return nil, err
	}
	defer it.Close()
	op, e := &storepb.ThreadEmails{After: cr.Threaded, UpTo: cr.ToThread}, &storepb.Email{}
	for ok := it.First(); ok; ok = it.Next() {
		if err := unmarshal(it.Value(), e); err != nil {
			return nil, err
		}
		id := lastNumber(it.Key())
		if op.Emails = append(op.Emails, &storepb.ThreadKeys{Email: id, Keys: keys(e.Summary)}); len(op.Emails) == MaxThreaded {
			op.UpTo = id
			break
		}
	}
	return op, it.Err()
}

// lastNumber is the number with which a key ends.
func lastNumber(k []byte) uint64 { return binary.BigEndian.Uint64(k[len(k)-8:]) }

// Threaded tells whether a cluster keeps journals, and all its mail has threads.
func Threaded(cr *storepb.ClusterRecord) bool {
	return cr.Version >= store.FormatJMAP && cr.Threaded >= cr.ToThread
}

// Threads are those of some emails, in the same order: 0 for one that does not exist, and for all until the cluster is Threaded. Ascending ids are read fastest.
func (v *View) Threads(ids []store.EmailID) ([]store.ThreadID, error) {
	threads := make([]store.ThreadID, len(ids))
	if cr, err := v.Cluster(); err != nil || !Threaded(cr) {
		return threads, err
	}
	table := key(tabRefs)
	it, err := v.Iter(table, after(table))
	if err != nil {
		return nil, err
	}
	defer it.Close()
	r := &storepb.EmailRefs{}
	for i, id := range ids {
		if k := binary.BigEndian.AppendUint64(table, uint64(id)); it.SeekGE(k) && bytes.Equal(it.Key(), k) {
			if err := unmarshal(it.Value(), r); err != nil {
				return nil, err
			}
			threads[i] = threadOf(uint64(id), r)
		} else if err := it.Err(); err != nil {
			return nil, fmt.Errorf("read the thread of %s: %w", id, err)
		}
	}
	return threads, nil
}
