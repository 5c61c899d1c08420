package smtpd

import (
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/delegation"
	"github.com/quorumail/quorumail/store/storepb"
)

// speaksFor refuses an address that the user may send neither as nor on behalf of. It returns the
// user's grant if the address is another account's.
func (s *intake) speaksFor(a smtp.Address, what string) (delegation.Grant, error) {
	refusal := s.owns(a, what)
	if s.srv.cfg.Delegation == nil {
		return delegation.Grant{}, refusal
	}
	grant, err := s.srv.cfg.Delegation(s.who.Account, a)
	switch {
	case err != nil:
		return grant, replyTo(err)
	case refusal != nil && grant.Mode != delegation.OnBehalf:
		return grant, refusal
	}
	return grant, nil
}

// nameDelegate makes the user the Sender of a message that is sent on behalf of another account
// (RFC 5322 §3.6.2). Only the account's own address will do: any other could hide who sent it.
func (s *intake) nameDelegate(h *head) error {
	user, err := smtp.ParseAddress(s.who.Address)
	if err != nil {
		return err
	}
	sender := author{address: user}
	if given, _ := readAuthors(firstOf(h.values("sender"))); len(given) == 1 && given[0].address.Canonical() == s.who.Address {
		sender.name = given[0].name
	}
	h.replace("sender", "")
	h.raw = append([]byte(writeAuthors("Sender", []author{sender})), h.raw...)
	return nil
}

// copyOwner returns the account whose Sent folder gets a copy of mail sent under a grant; 0: none.
// A mail client that uses a send-as address may be set up to file that copy itself.
func (s *intake) copyOwner(g delegation.Grant) store.AccountID {
	if g.Mode == "" || g.ByAddress && (s.srv.cfg.Mode != JMAP || g.Mailbox.Shared == "") {
		return 0
	}
	return store.AccountID(g.Mailbox.Id)
}

// orderSentCopy adds the record by which the queue files the sent copy to a message's command.
func (s *intake) orderSentCopy(m *incoming, msg *storepb.AddMessage) error {
	if m.copyOwner == 0 {
		return nil
	}
	memo, err := delegation.SentCopies.Put(s.who.Account, m.t.queueID, m.copyOwner).Memo()
	msg.Memos = append(msg.Memos, memo)
	return err
}
