package state

import "github.com/quorumail/quorumail/store"

// Outline returns what SELECT needs of a mailbox: the position, from 1, of the first message that
// its owner has not seen, and the UID of the last that they have seen; 0 for none. It calls keywords
// with the entries' lists of keywords, in UID order, and may leave out a list that it has passed
// before. It loads the mailbox into the cache. ok is false if that is not possible.
func (v *View) Outline(a store.AccountID, m store.MailboxID, keywords func([]string)) (firstUnseen, lastSeen uint32, ok bool) {
	l, err := v.loadListing(MailboxRef{a, m})
	if err != nil || l == nil { // whoever needs the mailbox meets the error there
		return 0, 0, false
	}
	firstUnseen, lastSeen = l.outline(keywords)
	return firstUnseen, lastSeen, true
}

func (l *listing) outline(keywords func([]string)) (firstUnseen, lastSeen uint32) {
	for _, b := range l.entries {
		for _, list := range b.keywordLists() {
			keywords(list)
		}
	}
	for i := 0; i < len(l.uids) && firstUnseen == 0; i++ {
		if !l.seen(i) {
			firstUnseen = uint32(i) + 1
		}
	}
	for i := len(l.uids) - 1; i >= 0 && lastSeen == 0; i-- {
		if l.seen(i) {
			lastSeen = l.uids[i]
		}
	}
	return firstUnseen, lastSeen
}

func (l *listing) seen(i int) bool {
	return store.Flags(l.entries[i/listingBlock].rows[i%listingBlock].flags).Has(store.FlagSeen)
}
