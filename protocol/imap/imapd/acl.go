package imapd

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/quorumail/quorumail/protocol/imap"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// wireRights are rights with those of old clients, who know fewer letters (RFC 4314 §2.1.1).
func wireRights(r store.Rights) string {
	letters := r.String()
	if r&(store.RightCreate|store.RightDeleteMailbox) != 0 {
		letters += "c"
	}
	if r&(store.RightDeleteMessages|store.RightExpunge) != 0 {
		letters += "d"
	}
	return letters
}

// identifier is who rights are for.
type identifier struct {
	who      string // as the store knows it
	negative bool   // RFC 4314 §2: "-" before it takes rights away
}

// identifierOf reads an identifier: "anyone", or an address, of which the domain may be left out where it is the client's own.
func (s *session) identifierOf(text string) (id identifier, err error) {
	text, id.negative = strings.CutPrefix(text, "-")
	if id.who = text; strings.EqualFold(text, state.Anyone) {
		id.who = state.Anyone
		return id, nil
	}
	if !strings.Contains(text, "@") {
		text += s.user.Address[strings.LastIndexByte(s.user.Address, '@'):]
	}
	a, err := smtp.ParseAddress(text)
	if err != nil {
		return id, bad("Identifier must be the address of an account or group, or anyone")
	}
	id.who = a.Canonical()
	return id, nil
}

func (i identifier) String() string {
	if i.negative {
		return "-" + i.who
	}
	return i.who
}

// aclModes are the store's, by SETACL's prefix.
var aclModes = map[byte]uint32{0: state.RightsReplace, '+': state.RightsAdd, '-': state.RightsRemove}

// setACL is SETACL and DELETEACL (RFC 4314 §3.1, §3.2).
func (s *session) setACL(ctx context.Context, cmd *imap.Command) (answer, error) {
	args := cmd.Args.(*imap.ACLArgs)
	id, err := s.identifierOf(args.Identifier)
	if err != nil {
		return answer{}, err
	}
	rights, ok := store.ParseRights(args.Rights)
	if !ok { // RFC 4314 §3.1: "an unrecognized right MUST cause the command to return the BAD response"
		return answer{}, bad("Unknown right")
	}
	p, err := s.mailbox(ctx, args.Mailbox, store.RightAdminister)
	if err != nil {
		return answer{}, err
	}
	op := &storepb.SetRights{Account: uint64(p.owner), Mailbox: uint64(p.id()), Who: id.who, Mode: aclModes[args.Mode], Rights: uint32(rights), Negative: id.negative}
	if err := s.announceShare(ctx, op); err != nil {
		return answer{}, fmt.Errorf("notify the owner of a share: %w", err)
	}
	_, err = s.propose(ctx, "set rights", func(c *storepb.Command) { c.Op = &storepb.Command_SetRights{SetRights: op} })
	return answer{}, identifierRefused(id, err)
}

func (s *session) announceShare(ctx context.Context, op *storepb.SetRights) error {
	if s.cfg.AnnounceShare == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, s.cfg.Limits.Propose)
	defer cancel()
	return s.cfg.AnnounceShare(ctx, s.account(), op)
}

// getACL: RFC 4314 §3.3.
func (s *session) getACL(ctx context.Context, cmd *imap.Command) (answer, error) {
	name := cmd.Args.(*imap.MailboxArgs).Mailbox
	p, owner, err := s.administered(ctx, name)
	if err != nil {
		return answer{}, err
	}
	return answer{}, s.tellView(func(v View) error {
		entries, err := v.MailboxRights(p.owner, p.id())
		if err != nil {
			return err
		}
		list := [][2]string{{owner, wireRights(store.AllRights)}}
		for _, e := range entries {
			if e.Granted != 0 {
				list = append(list, [2]string{e.Who, wireRights(e.Granted)})
			}
			if e.Denied != 0 {
				list = append(list, [2]string{"-" + e.Who, wireRights(e.Denied)})
			}
		}
		s.w.ACL(name, list)
		return nil
	})
}

// administered finds a mailbox whose rights the client may see, as they are known anywhere, and its owner's address.
func (s *session) administered(ctx context.Context, name string) (p *place, owner string, err error) {
	if err := s.barrier(ctx); err != nil {
		return nil, "", err
	}
	err = s.view(func(v View) error {
		if p, err = s.find(v, name, store.RightAdminister); err != nil {
			return err
		}
		a, err := v.Account(p.owner)
		owner = a.GetAddress()
		return err
	})
	return p, owner, err
}

// listRights: RFC 4314 §3.4. Any right can be given or not, whatever the others; the owner has all.
func (s *session) listRights(ctx context.Context, cmd *imap.Command) (answer, error) {
	args := cmd.Args.(*imap.ACLArgs)
	id, err := s.identifierOf(args.Identifier)
	if err != nil {
		return answer{}, err
	}
	_, owner, err := s.administered(ctx, args.Mailbox)
	if err != nil {
		return answer{}, err
	}
	if id.who == owner {
		s.w.ListRights(args.Mailbox, args.Identifier, wireRights(store.AllRights), nil)
	} else {
		s.w.ListRights(args.Mailbox, args.Identifier, "", strings.Split(wireRights(store.AllRights), ""))
	}
	return answer{}, nil
}

// myRights: RFC 4314 §3.5. Any right with the mailbox is enough to ask.
func (s *session) myRights(ctx context.Context, cmd *imap.Command) (answer, error) {
	name := cmd.Args.(*imap.MailboxArgs).Mailbox
	p, err := s.mailbox(ctx, name, 0)
	if err == nil && p.rights&^(store.RightSeen|store.RightWrite|store.RightPost) == 0 {
		err = store.ErrNotFound
	}
	if err == nil {
		s.w.MyRights(name, wireRights(p.rights))
	}
	return answer{}, err
}

// identifierRefused explains what the store says of whom rights were for.
func identifierRefused(id identifier, err error) error {
	for _, r := range []struct {
		is   error
		code imap.Code
		text string
	}{
		{store.ErrNotFound, imap.CodeNonExistent, "No such account or group: %s"},
		{store.ErrInvalid, imap.CodeCannot, "The mailbox belongs to %s, who has all rights"},
		{store.ErrTooLarge, imap.CodeLimit, "Too many ACL entries, cannot add one for %s"},
	} {
		if errors.Is(err, r.is) {
			return no(r.code, fmt.Sprintf(r.text, id.who))
		}
	}
	return err
}
