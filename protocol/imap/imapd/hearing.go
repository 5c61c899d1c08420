package imapd

import (
	"cmp"
	"maps"
	"slices"

	"github.com/quorumail/quorumail/protocol/imap"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// hearing is what there is to hear of at one moment: mailboxes of the account, and where the client asked for some of others also those that it may look
// up. News are found by comparing it with the one that the client was told last.
type hearing struct {
	boxes      map[store.MailboxID]heard
	subscribed map[string]bool
	refs       []state.MailboxRef // what to watch for others' mailboxes
}

// heard is a mailbox by the name that the client has for it.
type heard struct {
	place
	called string
}

// readable: RFC 5465 §5: "All event types described in this document require the 'l' and 'r' rights".
func (m *heard) readable() bool { return m.rights.Has(store.RightLookup | store.RightRead) }

// listen looks at what there is to hear of now.
func (s *session) listen(v View, w *wishes) (*hearing, error) {
	defer s.lockHierarchy()()
	if _, err := v.Account(s.account()); err != nil { // of one that was removed, it would seem that all mailboxes were
		return nil, err
	}
	list, err := v.Mailboxes(s.account())
	if err != nil {
		return nil, err
	}
	names, err := v.Subscriptions(s.account())
	if err != nil {
		return nil, err
	}
	now := &hearing{boxes: make(map[store.MailboxID]heard, len(list)), subscribed: make(map[string]bool, len(names))}
	own := map[string]bool{} // names that could be of others' mailboxes
	for _, mb := range list {
		now.boxes[store.MailboxID(mb.GetId())] = heard{place{owner: s.account(), name: mb.GetName(), mailbox: mb, rights: store.AllRights}, mb.GetName()}
		if isShared(mb.GetName()) {
			own[mb.GetName()] = true
		}
	}
	others := w.others
	for _, name := range names {
		now.subscribed[name] = true
		others = others || w.ofSubscribed != 0 && isShared(name)
	}
	if !others {
		return now, nil
	}
	if now.refs, err = shareWatches(v, s.account()); err != nil {
		return nil, err
	}
	return now, s.eachShared(v, func(name string, p *place) {
		if last := now.refs[len(now.refs)-1]; last.Account != p.owner {
			now.refs = append(now.refs, state.MailboxRef{Account: p.owner})
		}
		now.refs = append(now.refs, state.MailboxRef{Account: p.owner, Mailbox: p.id()})
		if !own[name] {
			now.boxes[p.id()] = heard{*p, name}
		}
	})
}

// shareWatches returns what changes with the shares that concern a reader. For a View without the
// method of state.View that is the zero MailboxRef, which changes with everybody's shares.
func shareWatches(v View, reader store.AccountID) ([]state.MailboxRef, error) {
	if v, ok := v.(interface {
		ShareWatches(store.AccountID) ([]state.MailboxRef, error)
	}); ok {
		return v.ShareWatches(reader)
	}
	return []state.MailboxRef{{}}, nil
}

func (h *hearing) byName() []heard {
	return slices.SortedFunc(maps.Values(h.boxes), func(a, b heard) int { return cmp.Compare(a.called, b.called) })
}

// wanted are the events of a mailbox that the client wants to hear of, and may.
func (s *session) wanted(w *wishes, m *heard, subscribed bool) events {
	wanted := w.of(m.called, m.owner == s.account(), subscribed)
	if !m.readable() {
		wanted &= nameChange | subscriptionChange
	}
	return wanted
}

// learnMailboxes notes the mailboxes as they are, and tells the client where it asked for that.
func (s *session) learnMailboxes(v View, n *notifier, tell bool) error {
	now, err := s.listen(v, &n.wishes)
	if err != nil {
		return err
	}
	if len(now.boxes) > maxNotified {
		return no(imap.CodeNotificationOverflow, "Too many mailboxes")
	}
	if n.notes != nil {
		if n.annotated, err = s.annotationsNow(v, &n.wishes, now); err != nil {
			return err
		}
	}
	n.stale = n.follow(now.refs)
	n.staleNotes = n.stale && n.notes != nil
	n.known = now
	hidden := map[string]string{}
	for _, m := range now.byName() {
		subscribed := now.subscribed[m.called]
		if !m.readable() && n.of(m.called, false, subscribed) != 0 {
			hidden[m.called] = "" // RFC 5465 §3.1: "the server MUST respond with an untagged extended LIST response containing the \NoAccess name attribute"
			continue
		}
		wanted := s.wanted(&n.wishes, &m, subscribed)
		if !tell || s.isSelected(&m) || wanted&messageNew == 0 {
			continue
		}
		items := []imap.StatusItem{imap.StatusMessages, imap.StatusUIDNext, imap.StatusUIDValidity}
		if wanted&flagChange != 0 {
			items = append(items, imap.StatusHighestModSeq)
		}
		if err := s.writeStatus(v, &m, items); err != nil {
			return err
		}
	}
	return s.tellNames(v, hidden)
}

func (s *session) isSelected(m *heard) bool { return s.sel != nil && s.sel.id == m.id() }

func (s *session) writeStatus(v View, m *heard, items []imap.StatusItem) error {
	values, err := s.statusValues(v, &m.place, items)
	if err == nil {
		s.w.MailboxStatus(m.called, values)
	}
	return err
}

// changedNames are the names that the client must hear of, with the former one of a mailbox that was renamed. Whoever may look a mailbox up, or may no
// longer, hears of it as of one that was made or deleted (RFC 5465 §5.4).
func (n *notifier) changedNames(now *hearing, own store.AccountID) map[string]string {
	changed := map[string]string{}
	hears := func(name string, mine bool, event events) bool {
		return name != "" && n.wishes.of(name, mine, now.subscribed[name] || n.known.subscribed[name])&event != 0
	}
	note := func(event events, mine bool, name, old string) {
		if (hears(name, mine, event) || hears(old, mine, event)) && name != "" && changed[name] == "" {
			changed[name] = old
		}
	}
	renamed := map[string]string{} // by the former name
	for id, was := range n.known.boxes {
		if m, there := now.boxes[id]; there && m.called != was.called {
			renamed[was.called] = m.called
		}
	}
	for id, m := range now.boxes {
		was, known := n.known.boxes[id]
		mine := m.owner == own
		switch {
		case !known: // "the mailbox itself and its direct parent ... are considered to be affected"
			note(nameChange, mine, m.called, "")
			note(nameChange, mine, superior(m.called), "")
		case was.called != m.called:
			// "When a mailbox is renamed, its children are renamed too. No additional MailboxName events are sent for children in this case."
			if to, moved := renamed[superior(was.called)]; !moved || to != superior(m.called) {
				note(nameChange, mine, m.called, was.called)
			}
		case was.readable() != m.readable(): // RFC 5465 §5.9
			note(nameChange, mine, m.called, "")
		}
	}
	for id, was := range n.known.boxes {
		if _, there := now.boxes[id]; !there {
			note(nameChange, was.owner == own, was.called, "")
			note(nameChange, was.owner == own, superior(was.called), "")
		}
	}
	for name := range now.subscribed {
		if !n.known.subscribed[name] {
			note(subscriptionChange, !isShared(name), name, "")
		}
	}
	for name := range n.known.subscribed {
		if !now.subscribed[name] {
			note(subscriptionChange, !isShared(name), name, "")
		}
	}
	return changed
}

// tellNames writes a LIST response for each name, with attributes as they are now (RFC 5465 §5.4, §5.5). Of a mailbox that the client may look up no longer
// it says no more than of one that was deleted (RFC 4314 §6).
func (s *session) tellNames(v View, names map[string]string) error {
	if len(names) == 0 {
		return nil
	}
	t, err := s.tree(v)
	if err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(names)) {
		attrs := []imap.MailboxAttr{imap.AttrNonExistent}
		if n := t.byName[name]; n != nil {
			attrs = n.attributes(&imap.ListArgs{Extended: true, ReturnSubscribed: true})
			if n.place != nil && !n.place.rights.Has(store.RightRead) {
				attrs = append(attrs, imap.AttrNoAccess)
			}
		}
		s.w.ListExtended("LIST", attrs, delimiter, name, names[name], false)
	}
	return nil
}

// statusNews is what STATUS says of a mailbox that changed; nil: nothing that the client wants to hear (RFC 5465 §5.1 to §5.3).
func (s *session) statusNews(wanted events, was, now *heard) (items []imap.StatusItem) {
	mb, old := now.mailbox, was.mailbox
	if !was.readable() { // it has just been made, or opened to the client
		old = &storepb.Mailbox{UidNext: 1, UidValidity: mb.GetUidValidity(), HighestModseq: 1}
	}
	unseen := old.GetUnseen() != mb.GetUnseen()
	if now.owner != s.account() { // what a reader has seen is counted for him alone, and takes a look at all messages
		unseen = old.GetHighestModseq() != mb.GetHighestModseq()
	}
	switch {
	case wanted&messageNew != 0 && (old.GetMessages() != mb.GetMessages() || old.GetUidNext() != mb.GetUidNext() || old.GetUidValidity() != mb.GetUidValidity()):
		items = []imap.StatusItem{imap.StatusMessages, imap.StatusUIDNext, imap.StatusUIDValidity}
	case wanted&flagChange != 0 && old.GetHighestModseq() != mb.GetHighestModseq() && (s.enabled.condStore || unseen):
		items = []imap.StatusItem{imap.StatusUIDValidity}
	default:
		return nil
	}
	if wanted&flagChange != 0 && unseen {
		items = append(items, imap.StatusUnseen)
	}
	if s.enabled.condStore { // "the HIGHESTMODSEQ status data item MUST be included"
		items = append(items, imap.StatusHighestModSeq)
	}
	return items
}
