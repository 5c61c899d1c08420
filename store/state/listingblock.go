package state

import (
	"slices"
	"sync"
	"weak"

	"github.com/quorumail/quorumail/store/storepb"
)

// listingBlock is how many entries an entryBlock holds.
const listingBlock = 128

// entryBlock is a part of a listing. It keeps entries as rows without pointers: the garbage collector would go through each decoded entry at each collection,
// and so a message would cost the more, the more there are.
type entryBlock struct {
	rows     []entryRow
	keywords [][]string // of the first rows; the others have none

	mu      sync.Mutex
	decoded weak.Pointer[[]storepb.Entry] // of all rows, for the next reader, until the next collection; guarded by mu

	listsOnce sync.Once
	lists     [][]string // see keywordLists
}

// entryRow is an entry without its keywords.
type entryRow struct {
	email, modseq                    uint64
	internalDate, rawBytes, saveDate int64
	flags                            uint32
	zone                             int32
}

// set gives a row a value, or adds one behind the last. Nobody reads the block yet.
func (b *entryBlock) set(i int, e *storepb.Entry) {
	if i == len(b.rows) {
		b.rows = append(b.rows, entryRow{})
	}
	b.rows[i] = entryRow{e.Email, e.Modseq, e.InternalDateUnix, e.RawBytes, e.SaveDateUnixMs, e.Flags, e.InternalDateZone}
	for len(e.Keywords) > 0 && len(b.keywords) <= i {
		b.keywords = append(b.keywords, nil)
	}
	if i < len(b.keywords) {
		b.keywords[i] = e.Keywords
	}
}

// read fills e from a row.
func (b *entryBlock) read(i int, e *storepb.Entry) *storepb.Entry {
	r := &b.rows[i]
	e.Email, e.Modseq, e.InternalDateUnix, e.RawBytes, e.SaveDateUnixMs = r.email, r.modseq, r.internalDate, r.rawBytes, r.saveDate
	e.Flags, e.InternalDateZone, e.Keywords = r.flags, r.zone, nil
	if i < len(b.keywords) {
		e.Keywords = b.keywords[i]
	}
	return e
}

// all are its entries, which readers share.
func (b *entryBlock) all() []storepb.Entry {
	b.mu.Lock()
	defer b.mu.Unlock()
	if entries := b.decoded.Value(); entries != nil {
		return *entries
	}
	entries := make([]storepb.Entry, len(b.rows))
	for i := range entries {
		b.read(i, &entries[i])
	}
	b.decoded = weak.Make(&entries)
	return entries
}

// keywordLists returns the lists of keywords that are not empty, in order, without most repeats.
func (b *entryBlock) keywordLists() [][]string {
	const lookBack = 8
	b.listsOnce.Do(func() {
		for _, list := range b.keywords {
			recent := b.lists[max(0, len(b.lists)-lookBack):]
			if len(list) > 0 && !slices.ContainsFunc(recent, func(other []string) bool { return slices.Equal(other, list) }) {
				b.lists = append(b.lists, list)
			}
		}
	})
	return b.lists
}

// clone is a copy that can be changed.
func (b *entryBlock) clone() *entryBlock {
	return &entryBlock{rows: slices.Clone(b.rows), keywords: slices.Clone(b.keywords)}
}

// toExtend is a copy to which rows can be added, once: it shares those that are there.
func (b *entryBlock) toExtend() *entryBlock { return &entryBlock{rows: b.rows, keywords: b.keywords} }
