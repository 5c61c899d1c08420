package textindex

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"slices"
	"time"

	"github.com/quorumail/quorumail/store"
)

// offer is another node's answer, after it was checked.
type offer struct {
	later    bool
	below    store.UID // the end of the block, whether it can be used or not
	list     listed
	sections [][]byte // allSections, compressed; nil: the block cannot be used
}

// copyFromIndexer gets the block with the next message from the account's indexer. It returns the
// UID below which this node must read the messages instead, or 0. Reading ends where the indexer's
// block does, so that its next block fits again.
func (w *worker) copyFromIndexer(ctx context.Context, j job, m meta, next store.UID) (readBelow store.UID, err error) {
	if j.indexer == "" || next < j.readBelow || w.avoids(j.indexer) {
		return j.uidNext, nil
	}
	o, err := w.ask(ctx, j, next)
	if err != nil {
		w.cfg.Logger.Debug("failed to copy from another node's search index", "pkg", "textindex", "node", j.indexer, "err", err)
		w.peerFailed[j.indexer] = time.Now()
		return j.uidNext, ctx.Err()
	}
	if o.later {
		waited := time.Since(j.since)
		if j.bulk { // it may take hours, as long as the indexer makes progress
			waited = min(waited, time.Since(j.copied))
		}
		// A node that is late with its own accounts would only fall further behind.
		if waited >= takeOverAfter && !w.late[j.bulk] {
			return j.uidNext, nil
		}
		w.postpone(j, min(max(waited/20, copyDelay), maxDelay))
		return 0, nil
	}
	if o.sections == nil {
		return o.below, nil
	}
	former, fits, err := w.fit(j, o.list, next)
	if err != nil || !fits {
		return o.below, err
	}
	return 0, w.storeOffer(j, m, o, former)
}

func (w *worker) ask(ctx context.Context, j job, uid store.UID) (o offer, err error) {
	request, err := json.Marshal(blockRequest{format, w.attachments.extractor != nil, j.account, j.mailbox, uid})
	if err != nil {
		return o, err
	}
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	asked := time.Now()
	answer, err := w.cfg.Peers.Ask(ctx, j.indexer, request)
	w.pace.waited(time.Since(asked) - askCost)
	if w.askedFor[j.indexer] += time.Since(asked); w.askedFor[j.indexer] >= maxAskTime {
		w.peerFailed[j.indexer] = time.Now()
	}
	switch {
	case err != nil:
	case len(answer) == 1 && answer[0] == answerLater:
		return offer{later: true}, nil
	case len(answer) == 5 && answer[0] == answerRefused:
		o.below = store.UID(binary.BigEndian.Uint32(answer[1:]))
	case len(answer) > 1 && answer[0] == answerBlock:
		o, err = w.checkBlock(answer[1:])
	}
	if err == nil && o.below <= uid {
		err = errDamaged
	}
	return o, err
}

// checkBlock parses all sections. Decompressing them verifies the checksums from when they were built.
func (w *worker) checkBlock(answer []byte) (o offer, err error) {
	complete := true
	for _, sec := range allSections {
		var value []byte
		if value, answer, err = cutWords(answer); err != nil {
			return o, err
		}
		if w.raw, err = w.codec.dec.DecodeAll(value, w.raw[:0]); err != nil {
			return o, err
		}
		switch raw := w.raw; sec {
		case sectionMessages:
			o.list, err = readMessages(raw)
		case sectionHeader, sectionBody, sectionAttachments:
			_, _, err = readVocabularies(func(section) ([]byte, error) { return raw, nil }, sec)
		default:
			for i := 0; i < len(o.list.uids) && err == nil; i++ {
				var known bool
				_, known, raw, err = cutValues(raw)
				complete = complete && (known || sec != sectionFields+section(attachmentField)) // see reader.add
			}
		}
		if err != nil {
			return o, err
		}
		o.sections = append(o.sections, value)
	}
	if o.below = o.list.below(); !complete || o.list.deferred != (places{}) {
		o.sections = nil // this node may be able to read what the other could not
	}
	return o, nil
}

// fit reports whether a block continues this node's index at the next message. If the block is the
// result of a merge, it must begin with exactly the last blocks here, whose first UIDs are returned.
func (w *worker) fit(j job, list listed, next store.UID) (former []store.UID, fits bool, err error) {
	n, fits := slices.BinarySearch(list.uids, next)
	err = w.blocksBefore(w.db, j.key(), next, func(own listed) bool {
		if own.below() <= list.uids[0] {
			return false
		}
		n -= len(own.uids)
		fits = fits && n >= 0 && slices.Equal(own.uids, list.uids[n:][:len(own.uids)]) && own.deferred == places{}
		former = append(former, own.uids[0])
		return fits
	})
	if err != nil {
		return nil, false, w.unreadable(err)
	}
	if !fits || n != 0 {
		return nil, false, nil
	}
	fits, err = w.isCurrent(j.account, j.mailbox, list)
	return former, fits, err
}

func (w *worker) storeOffer(j job, m meta, o offer, former []store.UID) error {
	batch := w.db.NewBatch()
	defer batch.Close()
	w.block.reset()
	err := w.replace(batch, j.key(), former)
	for i, sec := range allSections {
		err = errors.Join(err, batch.Set(blockKey(j.key(), sec, o.list.uids[0]), o.sections[i]))
	}
	if err != nil {
		return err
	}
	known, _ := slices.BinarySearch(o.list.uids, m.below)
	if err := w.commitBlock(j, batch, m, listed{uids: o.list.uids[known:], bytes: o.list.bytes[known:]}, 0); err != nil {
		return err
	}
	w.changeJob(j, func(now *job) { now.copied = time.Now() })
	w.cfg.Metrics.Copied.Add(float64(len(o.list.uids) - known))
	return nil
}
