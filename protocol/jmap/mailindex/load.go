package mailindex

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// current is the index of a view's moment. old is an earlier one or nil, and must not be given again once a newer one
// was returned. If the index takes more than room bytes to build, the error is a shortage.
func current(v *state.View, reader, owner store.AccountID, old *Index, room int) (*Index, error) {
	scope, err := NewScope(v, reader, owner)
	if err != nil {
		return nil, err
	}
	j, err := v.Journal(owner)
	if err != nil {
		return nil, err
	}
	l := &loader{v: v, room: room, x: &Index{Scope: scope, Journal: j}}
	switch {
	case old == nil || old.era != scope.era || !maps.Equal(old.rights, scope.rights) || !old.worthFollowing(j): // an era is too short to guard rights
		old, err = &Index{}, l.readAll()
	case old.Journal.Last == j.Last:
		return old, nil
	default:
		err = l.readChanged(old)
	}
	if err != nil {
		return nil, err
	}
	l.x.merge(old, l.changed, l.copies)
	return l.x, nil
}

// worthFollowing: to look for one entry costs as much as to go past eight, and only a new index is rid of keywords that no message has any more.
func (x *Index) worthFollowing(j *storepb.Journal) bool {
	const few = 500
	return x.Journal.Last >= j.Forgotten && j.Last-x.Journal.Last <= uint64(few+len(x.copies)/8) && len(x.keywords.list) <= few+len(x.copies) &&
		x.keywords.sizeBytes <= maxKeywordBytes
}

// shortage is the error of a load that needs so many bytes.
type shortage int

func (s shortage) Error() string { return fmt.Sprintf("the index needs %d bytes", int(s)) }

const (
	// loadBytes is the memory for each message while an index is built: two copies, and its ids.
	loadBytes = 150
	// maxKeywordBytes bounds the distinct combinations of keywords in an index. That is enough for
	// some 200,000 ordinary combinations.
	maxKeywordBytes = 64 << 20
)

// loader reads what a new index lacks.
type loader struct {
	v       *state.View
	room    int // bytes that are reserved
	x       *Index
	changed []store.EmailID // of which the old index is out of date, ascending
	copies  []Copy          // all that they have now
}

func (l *loader) readAll() error {
	boxes, err := l.v.Mailboxes(l.x.Owner)
	if err != nil {
		return err
	}
	l.x.keywords.places = map[string]uint32{}
	boxes = slices.DeleteFunc(slices.Clone(boxes), func(mb *storepb.Mailbox) bool { return !l.x.Rights(store.MailboxID(mb.Id)).Has(store.RightRead) })
	messages := 0
	for _, mb := range boxes {
		messages += int(mb.Messages)
	}
	if err := l.fits(messages * loadBytes); err != nil {
		return err
	}
	l.copies = make([]Copy, 0, messages)
	for _, mb := range boxes {
		m := store.MailboxID(mb.Id)
		var full error
		err := l.v.ScanEntries(l.x.Owner, m, func(uid store.UID, e *storepb.Entry) bool {
			l.add(m, uid, e)
			full = l.fits(messages * loadBytes)
			return full == nil
		})
		if err := cmp.Or(err, full); err != nil {
			return err
		}
	}
	return l.complete()
}

// fits returns an error unless there is room for so many bytes and the keywords so far.
func (l *loader) fits(bytes int) error {
	switch keywords := l.x.keywords.sizeBytes; {
	case keywords > maxKeywordBytes:
		return store.Errorf(store.ErrTooLarge, "the account's messages have too many different combinations of keywords")
	case bytes+keywords > l.room:
		return shortage(bytes + 4*keywords) // there may be more of them
	}
	return nil
}

// readChanged reads every copy of the emails that events are about.
func (l *loader) readChanged(old *Index) error {
	// A shortage must come before the keywords, which old shares, are added to.
	if need := old.sizeBytes() + 2*loadBytes*int(l.x.Journal.Last-old.Journal.Last); need > l.room {
		return shortage(need)
	}
	events, err := l.v.EventsSince(l.x.Owner, old.Journal.Last)
	if err != nil {
		return err
	}
	l.x.keywords = old.keywords
	var places []Copy
	for _, e := range events {
		if e.Email != 0 && l.x.sees(e) {
			l.changed = append(l.changed, e.Email)
			places = append(places, Copy{Email: e.Email, Mailbox: e.Mailbox, UID: e.UID})
		}
	}
	slices.Sort(l.changed)
	l.changed = slices.Compact(l.changed)
	for _, id := range l.changed {
		places = append(places, old.Email(id)...)
	}
	slices.SortFunc(places, byPlace)
	for _, p := range slices.CompactFunc(places, func(a, b Copy) bool { return byPlace(a, b) == 0 }) {
		if e, err := l.v.Entry(l.x.Owner, p.Mailbox, p.UID); err == nil {
			l.add(p.Mailbox, p.UID, e)
		} else if !errors.Is(err, store.ErrNotFound) {
			return err
		}
	}
	return l.complete()
}

func byPlace(a, b Copy) int {
	return cmp.Or(cmp.Compare(a.Email, b.Email), cmp.Compare(a.Mailbox, b.Mailbox), cmp.Compare(a.UID, b.UID))
}

func (l *loader) add(m store.MailboxID, uid store.UID, e *storepb.Entry) {
	if flags := store.Flags(e.Flags); !flags.Has(store.FlagDeleted) {
		l.copies = append(l.copies, Copy{Email: store.EmailID(e.Email), Mailbox: m, UID: uid, ReceivedUnix: e.InternalDateUnix,
			SizeBytes: uint32(min(e.RawBytes, math.MaxUint32)), Flags: flags, keywords: l.x.keywords.place(e.Keywords)})
	}
}

// complete sorts the copies, and adds what their entries do not say.
func (l *loader) complete() error {
	slices.SortFunc(l.copies, byPlace)
	ids := make([]store.EmailID, len(l.copies))
	for i := range ids {
		ids[i] = l.copies[i].Email
	}
	threads, err := l.v.Threads(ids)
	for i, t := range threads {
		l.copies[i].Thread = t
	}
	if err != nil || l.x.Reader == l.x.Owner {
		return err
	}
	return l.readSeen()
}

// readSeen puts the reader's \Seen into the place of the owner's.
func (l *loader) readSeen() (err error) {
	seen := map[store.MailboxID]func(store.UID) bool{}
	for i := range l.copies {
		c := &l.copies[i]
		if seen[c.Mailbox] == nil {
			if seen[c.Mailbox], err = l.v.Seen(l.x.Reader, l.x.Owner, c.Mailbox); err != nil {
				return err
			}
		}
		if c.Flags &^= store.FlagSeen; seen[c.Mailbox](c.UID) {
			c.Flags |= store.FlagSeen
		}
	}
	return nil
}
