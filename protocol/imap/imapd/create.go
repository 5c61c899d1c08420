package imapd

import (
	"context"
	"errors"
	"strings"

	"github.com/quorumail/quorumail/protocol/imap"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/replica"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// specialUses are those that CREATE may give (RFC 6154 §2). All and Flagged would be views of other mailboxes' messages.
var specialUses = map[imap.MailboxAttr]bool{
	imap.AttrArchive: true, imap.AttrDrafts: true, imap.AttrJunk: true, imap.AttrSent: true, imap.AttrTrash: true, imap.AttrImportant: true,
}

// create: RFC 9051 §6.3.4, RFC 6154 §3.
func (s *session) create(ctx context.Context, cmd *imap.Command) (answer, error) {
	args := cmd.Args.(*imap.CreateArgs)
	name, err := newName(args.Mailbox)
	if err != nil {
		return answer{}, err
	}
	use := ""
	switch {
	case len(args.SpecialUse) > 1, len(args.SpecialUse) == 1 && !specialUses[args.SpecialUse[0]]:
		return answer{}, no(imap.CodeUseAttr, "Special use not supported")
	case len(args.SpecialUse) == 1:
		use = string(args.SpecialUse[0])
	}
	if err := s.createOne(ctx, name, use); err != nil {
		return answer{}, err
	}
	return answer{}, s.createAbove(ctx, name)
}

// newName is the name that a client gives to a mailbox, or says why none can be named so. A delimiter at the end declares that children will follow,
// and is no part of the name (RFC 9051 §6.3.4).
func newName(asked string) (string, error) {
	name := mailboxName(strings.TrimSuffix(asked, string(delimiter)))
	if fault := state.NameFault(name); fault != "" {
		return "", no(imap.CodeCannot, "Invalid mailbox name: "+fault)
	}
	return name, nil
}

// createAbove makes the superiors of a mailbox that are missing (RFC 9051 §6.3.4, §6.3.6). The store has made them with it, unless the cluster is being
// upgraded. They come last, so that a command that is refused leaves nothing behind. One that another client makes meanwhile is as good.
func (s *session) createAbove(ctx context.Context, name string) error {
	if isShared(name) {
		return nil // the store has made them
	}
	for i, c := range name {
		if c != delimiter {
			continue
		}
		if _, err := s.mailboxHere(name[:i], 0); err == nil {
			continue
		}
		if err := s.createOne(ctx, name[:i], ""); err != nil && !errors.Is(err, store.ErrExists) {
			return err
		}
	}
	return nil
}

func (s *session) createOne(ctx context.Context, name, use string) error {
	if err := s.free(ctx, name); err != nil {
		return err // spares the log an entry
	}
	p, err := s.newPlace(ctx, name)
	if err != nil {
		return err
	}
	if use != "" && p.owner != s.account() { // else a guest could have the owner's programs keep sent mail where he reads it
		return no(imap.CodeUseAttr, "Only the owner can set the special use of a mailbox")
	}
	_, err = s.propose(ctx, "create mailbox", func(c *storepb.Command) {
		c.Op = &storepb.Command_CreateMailbox{CreateMailbox: &storepb.CreateMailbox{Account: uint64(p.owner), Name: p.name, SpecialUse: use}}
	})
	if errors.Is(err, store.ErrTooLarge) {
		return no(imap.CodeLimit, "Mailbox limit reached")
	}
	return err
}

// delete: RFC 9051 §6.3.5. Children stay; their parent is then shown as \NonExistent. A mailbox of very
// many messages is emptied in parts first; where that ends early, DELETE again goes on.
func (s *session) delete(ctx context.Context, cmd *imap.Command) (answer, error) {
	p, err := s.mailboxNow(ctx, cmd.Args.(*imap.MailboxArgs).Mailbox, store.RightDeleteMailbox)
	if err != nil {
		return answer{}, err
	}
	end := func(c *storepb.Command) {
		c.Op = &storepb.Command_DeleteMailbox{DeleteMailbox: &storepb.DeleteMailbox{Account: uint64(p.owner), Mailbox: uint64(p.id())}}
	}
	err = replica.RemoveWhole(ctx, s.proposer("delete mailbox"), end, func(ctx context.Context) error {
		read := func(f func(replica.MailboxReader) error) error { return s.view(func(v View) error { return f(v) }) }
		return replica.Empty(ctx, s.proposer("empty the mailbox"), read, p.owner, p.id())
	})
	if err == nil && s.sel != nil && s.sel.id == p.id() {
		s.sel = nil // the client knows what it did
	}
	return answer{}, err
}

// rename: RFC 9051 §6.3.6. The store renames the children too, and empties INBOX into the new mailbox.
func (s *session) rename(ctx context.Context, cmd *imap.Command) (answer, error) {
	args := cmd.Args.(*imap.RenameArgs)
	to, err := newName(args.To)
	if err != nil {
		return answer{}, err
	}
	p, err := s.mailboxNow(ctx, args.From, store.RightDeleteMailbox)
	if errors.Is(err, store.ErrNotFound) {
		p, err = s.fillGap(ctx, args.From, to)
	}
	if err != nil {
		return answer{}, err
	}
	if err := s.free(ctx, to); err != nil {
		return answer{}, err
	}
	q, err := s.renamed(ctx, p, to)
	if err != nil {
		return answer{}, err
	}
	if strings.HasPrefix(q.name, p.name+string(delimiter)) && p.name != "INBOX" {
		return answer{}, no(imap.CodeCannot, "A mailbox cannot be moved into itself")
	}
	_, err = s.propose(ctx, "rename mailbox", func(c *storepb.Command) {
		c.Op = &storepb.Command_RenameMailbox{RenameMailbox: &storepb.RenameMailbox{Account: uint64(p.owner), Mailbox: uint64(p.id()), Name: q.name}}
	})
	if err != nil {
		return answer{}, err
	}
	return answer{}, s.createAbove(ctx, to)
}

// fillGap makes a mailbox of a name that is only above others, so that these can be renamed with it: clients see it in LIST, and let their users do that.
func (s *session) fillGap(ctx context.Context, name, to string) (*place, error) {
	name = mailboxName(name)
	if err := s.view(func(v View) error { return mayMoveBelow(v, s.account(), name, to) }); err != nil {
		return nil, err // before anything is made
	}
	if err := s.free(ctx, to); err != nil {
		return nil, err
	}
	if err := s.createOne(ctx, name, ""); err != nil {
		return nil, err
	}
	return s.mailboxHere(name, store.RightDeleteMailbox)
}

// mayMoveBelow is an error where the mailboxes below a name cannot go with it to another one.
func mayMoveBelow(v View, account store.AccountID, name, to string) error {
	below := name + string(delimiter)
	if to == name || strings.HasPrefix(to, below) {
		return no(imap.CodeCannot, "A mailbox cannot be moved into itself")
	}
	boxes, err := v.Mailboxes(account)
	if err != nil {
		return err
	}
	taken := map[string]bool{}
	for _, mb := range boxes {
		taken[mb.GetName()] = !strings.HasPrefix(mb.GetName(), below)
	}
	err = store.ErrNotFound
	for _, mb := range boxes {
		if rest, ok := strings.CutPrefix(mb.GetName(), name); ok && rest != "" && rest[0] == delimiter {
			if err = nil; taken[to+rest] {
				return store.ErrExists
			}
		}
	}
	return err
}

// subscribe is SUBSCRIBE and UNSUBSCRIBE (RFC 9051 §6.3.7, §6.3.8). A name may be subscribed to before and after its mailbox exists.
func (s *session) subscribe(ctx context.Context, cmd *imap.Command) (answer, error) {
	name := mailboxName(cmd.Args.(*imap.MailboxArgs).Mailbox)
	_, err := s.propose(ctx, "subscribe", func(c *storepb.Command) {
		c.Op = &storepb.Command_SetSubscribed{SetSubscribed: &storepb.SetSubscribed{Account: uint64(s.account()), Name: name,
			Subscribed: cmd.Name == "SUBSCRIBE"}}
	})
	return answer{}, err
}
