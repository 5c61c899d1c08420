package imapd

import (
	"cmp"
	"context"
	"errors"

	"github.com/quorumail/quorumail/protocol/connection"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// commandWrites is what the command in progress has asked of the store.
type commandWrites struct {
	applied bool
	// rights are the user's in other accounts' mailboxes, from when the command first changed each.
	rights map[state.MailboxRef]store.Rights
}

// bulkMailboxes returns the mailboxes of a change that may have to wait for admission.
func bulkMailboxes(c *storepb.Command) []state.MailboxRef {
	ref := func(account, mailbox uint64) state.MailboxRef {
		return state.MailboxRef{Account: store.AccountID(account), Mailbox: store.MailboxID(mailbox)}
	}
	switch op := c.Op.(type) {
	case *storepb.Command_StoreFlags:
		return []state.MailboxRef{ref(op.StoreFlags.Account, op.StoreFlags.Mailbox)}
	case *storepb.Command_Expunge:
		return []state.MailboxRef{ref(op.Expunge.Account, op.Expunge.Mailbox)}
	case *storepb.Command_DeleteMailbox:
		return []state.MailboxRef{ref(op.DeleteMailbox.Account, op.DeleteMailbox.Mailbox)}
	case *storepb.Command_CopyMessages:
		m := op.CopyMessages
		return []state.MailboxRef{ref(m.Account, m.Mailbox), ref(cmp.Or(m.DestAccount, m.Account), m.DestMailbox)}
	}
	return nil
}

// noteRights remembers the rights that c relies on.
func (s *session) noteRights(c *storepb.Command) {
	for _, m := range bulkMailboxes(c) {
		if _, noted := s.writes.rights[m]; noted || m.Account == s.account() {
			continue
		}
		if s.writes.rights == nil {
			s.writes.rights = map[state.MailboxRef]store.Rights{}
		}
		s.writes.rights[m] = s.rightsIn(m)
	}
}

// rightsIn returns no rights if they cannot be read.
func (s *session) rightsIn(m state.MailboxRef) store.Rights {
	v := s.cfg.Store.View()
	defer v.Close()
	rights, err := v.Rights(s.account(), m.Account, m.Mailbox)
	if err != nil {
		return 0
	}
	return rights
}

// recheck refuses a change whose user lost access while it waited for admission, which can take minutes.
func (s *session) recheck() error {
	if errors.Is(context.Cause(s.draining), connection.ErrRevoked) {
		return store.ErrDenied
	}
	for m, had := range s.writes.rights {
		if !s.rightsIn(m).Has(had) {
			return store.ErrDenied
		}
	}
	return nil
}
