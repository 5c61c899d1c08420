package imapd

import (
	"context"
	"encoding/binary"
	"slices"

	"github.com/quorumail/quorumail/protocol/imap"
	"github.com/quorumail/quorumail/protocol/membudget"
	"github.com/quorumail/quorumail/protocol/sortkey"
	"github.com/quorumail/quorumail/store"
)

// sort implements SORT (RFC 5256 §3, RFC 5957) with the return options of RFC 5267 §3.1.
func (s *session) sort(ctx context.Context, cmd *imap.Command) (answer, error) {
	args := cmd.Args.(*imap.SortArgs)
	updates, err := s.newContext(cmd, &args.Search, args.Criteria)
	if err != nil {
		return answer{}, err
	}
	found, err := s.findSortable(ctx, &args.Search.Key, args.Criteria)
	if err == nil && updates != nil {
		err = found.collect(ctx, updates)
	}
	if err != nil {
		found.release()
		if slices.Contains(args.Search.Return, imap.ReturnSave) {
			s.sel.saved = nil
		}
		return answer{}, err
	}
	result := found.sorted()
	found.release() // before the client is written to, which may be slow
	if slices.Contains(args.Search.Return, imap.ReturnSave) {
		s.sel.saved = saveable(&args.Search, result.uids)
	}
	s.found(cmd, &args.Search, result)
	s.keepContext(updates)
	return searchAnswer(cmd, found.missing), nil
}

// sortable is the result of a search with the values by which it is sorted.
type sortable struct {
	messages []sortedMessage // by ascending UID
	criteria []sortCriterion
	missing  bool // messages were expunged that the client still counts

	memory, keysMemory membudget.Scratch
	keyBuffer          []byte
}

// sortedMessage is what SORT needs of a message's entry.
type sortedMessage struct {
	seq, uid      uint32
	modSeq        uint64
	arrival, size int64
	gone          bool // it was expunged before its header was read
}

// sortCriterion has the value of each message for one criterion.
type sortCriterion struct {
	imap.SortCriterion
	sortkey.Keys
	text bool // the values are ranks of texts
}

// findSortable searches, and looks up the sort keys of the messages that match. The caller
// releases the result, also after an error.
func (s *session) findSortable(ctx context.Context, key *imap.SearchKey, criteria []imap.SortCriterion) (*sortable, error) {
	lease := membudget.From(ctx)
	found := &sortable{memory: lease.Scratch(), keysMemory: lease.Scratch()}
	for _, c := range criteria {
		// A repeated key decides nothing: it only compares messages for which it is equal.
		if !slices.ContainsFunc(found.criteria, func(earlier sortCriterion) bool { return earlier.Key == c.Key }) {
			found.criteria = append(found.criteria, sortCriterion{SortCriterion: c})
		}
	}
	var ids []store.EmailID
	var err error
	found.missing, err = s.eachMatch(ctx, key, func(it *item) error {
		if len(ids) == cap(ids) {
			// A sortedMessage, an id, a size, a date, and two places in orders.
			const messageBytes = 72
			room := max(len(ids)+1, min(8*len(ids)+512, len(s.sel.uids)))
			if err := found.memory.Need(messageBytes * int64(room)); err != nil {
				return err
			}
			ids, found.messages = slices.Grow(ids, room-len(ids)), slices.Grow(found.messages, room-len(ids))
		}
		ids = append(ids, store.EmailID(it.entry.GetEmail()))
		found.messages = append(found.messages, sortedMessage{seq: it.seq, uid: it.uid, modSeq: s.sel.modSeq(it.entry),
			arrival: it.entry.GetInternalDateUnix(), size: it.entry.GetRawBytes()})
		return nil
	})
	if err == nil {
		err = s.lookUpSortKeys(ctx, found, ids)
	}
	return found, err
}

func (f *sortable) release() {
	f.messages, f.criteria = nil, nil
	f.memory.Release()
	f.keysMemory.Release()
}

// sorted returns the messages in order. Equal ones stay in the order of the mailbox.
func (f *sortable) sorted() *searchResult {
	order := sortkey.Identity(len(f.messages))
	for _, c := range slices.Backward(f.criteria) {
		sortkey.Sort(order, c.Values, c.Reverse)
	}
	r := &searchResult{uids: make([]uint32, 0, len(order)), seqs: make([]uint32, 0, len(order))}
	for _, i := range order {
		m := &f.messages[i]
		if m.gone {
			continue
		}
		if len(r.uids) == 0 {
			r.first = m.modSeq
		}
		r.last, r.highest = m.modSeq, max(r.highest, m.modSeq)
		r.uids, r.seqs = append(r.uids, m.uid), append(r.seqs, m.seq)
	}
	return r
}

// collect adds the messages to a context.
func (f *sortable) collect(ctx context.Context, c *searchContext) error {
	scratch := membudget.From(ctx).Scratch()
	for i, m := range f.messages {
		if m.gone {
			continue
		}
		c.collect(m.uid, f.key(i))
		if err := needAhead(&scratch, c.size()); err != nil {
			return err
		}
	}
	return nil
}

// key returns bytes that sort as the ith message does. Unlike ranks, they can be compared with
// those of a later search, as a context must. They are valid until the next call.
func (f *sortable) key(i int) []byte {
	key := f.keyBuffer[:0]
	for _, c := range f.criteria {
		start := len(key)
		if c.text {
			key = append(append(key, c.Text(c.Values[i])...), 0) // no text contains a zero
		} else {
			key = binary.BigEndian.AppendUint64(key, uint64(c.Values[i])^1<<63)
		}
		for ; c.Reverse && start < len(key); start++ {
			key[start] = ^key[start]
		}
	}
	f.keyBuffer = key
	return key
}
