package imapd

import (
	"context"

	"github.com/quorumail/quorumail/protocol/imap"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// eachShared calls f for the mailboxes of others that the client may look up, by owner, with the client's name for each. What they are for is their
// owners': no client must take another's Sent for its own.
func (s *session) eachShared(v View, f func(name string, p *place)) error {
	list, err := v.SharedWith(s.account())
	if err != nil {
		return err
	}
	var owner *storepb.Account
	for _, m := range list {
		if owner == nil || store.AccountID(owner.Id) != m.Owner { // they come by owner
			if owner, err = v.Account(m.Owner); err != nil {
				return err
			}
		}
		mb, err := v.Mailbox(m.Owner, m.Mailbox)
		if err != nil {
			return err
		}
		mb.SpecialUse = ""
		f(sharedName(owner, mb.GetName()), &place{owner: m.Owner, name: mb.GetName(), mailbox: mb, rights: m.Rights})
	}
	return nil
}

// addShared puts the mailboxes of others into the client's tree. An own one of the same name goes first.
func (s *session) addShared(v View, t *tree) error {
	return s.eachShared(v, func(name string, p *place) {
		n := t.at(name)
		if n.mailbox != nil {
			return
		}
		n.mailbox, n.place = p.mailbox, p
		t.above(name, func(n *node) { n.children = true })
	})
}

// placeIn is where the mailbox of a node is.
func (s *session) placeIn(n *node) *place {
	if n.place != nil {
		return n.place
	}
	return &place{owner: s.account(), name: n.name, mailbox: n.mailbox, rights: store.AllRights}
}

// renamed is where a mailbox goes with its new name: to its owner's others.
func (s *session) renamed(ctx context.Context, from *place, to string) (*place, error) {
	p, err := s.newPlace(ctx, to)
	switch {
	case err != nil:
		return nil, err
	case p.owner != from.owner:
		return nil, no(imap.CodeCannot, "A mailbox cannot be moved to another account, move its messages instead")
	case from.name == inbox && from.owner != s.account():
		return nil, no(imap.CodeCannot, "This mailbox is named after its account and cannot be renamed")
	}
	return p, nil
}
