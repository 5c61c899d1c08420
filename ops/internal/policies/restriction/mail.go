package restriction

import (
	"errors"
	"net/netip"
	"slices"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/protocol/smtp/smtpd"
	"github.com/quorumail/quorumail/queue/approval"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// sendsInternalOnly returns a text that the webmail recognizes (write/submit.ts).
func sendsInternalOnly() string {
	return i18n.Stored("restriction.send-internal", "Your administrator allows this account to send only to internal addresses")
}

func receivesInternalOnly() string {
	return i18n.Stored("restriction.receive-internal", "This recipient accepts mail only from internal senders")
}

// isExternal reports whether an address is at a domain that this site does not host. So the old
// server of a split domain is internal.
func isExternal(v *state.View, address string) (bool, error) {
	if approval.IsDecisionAddress(address) {
		return false, nil
	}
	domain, err := smtp.ParseDomain(smtp.DomainOf(address))
	if err != nil { // such as an address literal
		return true, nil
	}
	_, err = v.Domain(domain)
	return errors.Is(err, store.ErrNotFound), store.IgnoreNotFound(err)
}

// senderPolicies returns the policy of a sender, and then those of the mailboxes that the sender
// writes as or on behalf of.
func senderPolicies(v *state.View, sender store.AccountID, authors ...string) ([]Policy, error) {
	accounts, err := senderAccounts(v, sender, authors...)
	if err != nil {
		return nil, err
	}
	return policiesOf(v, accounts)
}

// senderAccounts returns a sender, and then the mailboxes that the authors' addresses belong to.
func senderAccounts(v *state.View, sender store.AccountID, authors ...string) ([]store.AccountID, error) {
	account, err := subjectOf(v, sender)
	if err != nil {
		return nil, err
	}
	accounts := []store.AccountID{sender}
	for _, author := range authors {
		address, err := smtp.ParseAddress(author)
		if err != nil { // such as the null sender
			continue
		}
		id, err := account.writesAs(v, address)
		if err != nil {
			return nil, err
		}
		if id != 0 && !slices.Contains(accounts, id) {
			accounts = append(accounts, id)
		}
	}
	return accounts, nil
}

func policiesOf(v *state.View, accounts []store.AccountID) ([]Policy, error) {
	policies := make([]Policy, len(accounts))
	for i, id := range accounts {
		var err error
		if policies[i], err = PolicyOf(v, id); err != nil {
			return nil, err
		}
	}
	return policies, nil
}

// FilterRecipients implements smtpd.Config.Restrict.
func (s *Service) FilterRecipients(from smtpd.Sender, boxes []state.Recipient) ([]state.Recipient, error) {
	v := s.Store.View()
	defer v.Close()
	switch used, err := everUsed(v); {
	case err != nil || !used:
		return boxes, err
	case from.Account != 0:
		return boxes, checkSender(v, from, boxes)
	case s.isExternalClient(from.Client):
		return acceptingExternalMail(v, boxes)
	}
	return boxes, nil
}

// checkSender refuses a recipient that leads only to addresses which the sender may not write to. A
// group with internal members is accepted, and Screen then bounces the copies for the external ones.
func checkSender(v *state.View, from smtpd.Sender, boxes []state.Recipient) error {
	for _, b := range boxes {
		if external, err := isExternal(v, b.Address); err != nil || !external {
			return err
		}
	}
	policies, err := senderPolicies(v, from.Account, from.Address.String())
	if slices.ContainsFunc(policies, Policy.SendsInternalOnly) {
		return smtpd.Forbid(sendsInternalOnly())
	}
	return err
}

func acceptingExternalMail(v *state.View, boxes []state.Recipient) (accepting []state.Recipient, _ error) {
	for _, b := range boxes {
		if !b.Remote {
			if p, err := PolicyOf(v, b.Account); err != nil {
				return nil, err
			} else if p.ReceivesInternalOnly() {
				continue
			}
		}
		accepting = append(accepting, b)
	}
	if len(accepting) == 0 {
		return nil, smtpd.Forbid(receivesInternalOnly())
	}
	return accepting, nil
}

// isExternalClient reports whether mail from a client without a login is external. What this site
// writes itself has no client.
func (s *Service) isExternalClient(client netip.Addr) bool {
	return client.IsValid() && !inNetworks(s.TrustedNetworks(), client)
}

// Refuses implements queue.Gate.
func (s *Service) Refuses(m *storepb.QueueMessage, recipient store.AccountID) (reason string, err error) {
	if m.Account != 0 {
		return "", nil
	}
	p, err := s.policy(recipient)
	if client, _ := netip.ParseAddr(m.Client); p.ReceivesInternalOnly() && s.isExternalClient(client) {
		return receivesInternalOnly(), nil
	}
	return "", err
}

// MayWriteTo implements rules.Restrictions.
func (s *Service) MayWriteTo(account store.AccountID, address string) (allowed, needsApproval bool, err error) {
	p, err := s.policy(account)
	if err != nil || len(p) == 0 {
		return err == nil, false, err
	}
	v := s.Store.View()
	defer v.Close()
	if leaves, err := isListWithExternalMembers(v, address); err != nil || leaves {
		// A list's copy does not record who forwarded the post, so Screen could not hold it.
		return !p.SendsInternalOnly() && len(p.Approvers()) == 0, false, err
	}
	external, err := isExternal(v, address)
	return !external || !p.SendsInternalOnly(), external && len(p.Approvers()) > 0, err
}

// isListWithExternalMembers counts a nested list as external, without looking into it.
func isListWithExternalMembers(v *state.View, address string) (bool, error) {
	if isList, err := v.IsList(address); err != nil || !isList {
		return false, err
	}
	members, err := v.ListMembers(address)
	return slices.ContainsFunc(members, func(m state.Recipient) bool { return m.Remote }), err
}
