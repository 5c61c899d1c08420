package restriction

import (
	"slices"

	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/scope"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// demand is what the rules of a message's sender and mailboxes require of its external recipients.
type demand struct {
	internalOnly bool
	approval     bool
	approvers    []store.AccountID // can be empty although approval is needed
	domain       string            // whose administrators may decide
	// undetermined says that the sender is no longer retained, and that a rule may have covered it.
	undetermined bool
}

func demandOf(v *state.View, m *storepb.QueueMessage, rawSummary []byte, protects protection) (d demand, err error) {
	ids, err := messageAccounts(v, m, rawSummary)
	if err != nil {
		return d, err
	}
	policies, err := policiesOf(v, ids)
	if err != nil {
		return d, err
	}
	accounts := make([]*storepb.Account, len(ids))
	for i, id := range ids {
		account, err := subjectOf(v, id)
		if err == nil && account.forgotten() {
			d.undetermined, err = limitsSomeSenders(v)
		}
		if err != nil {
			return d, err
		}
		accounts[i] = account.Account
	}
	d.internalOnly, d.domain = slices.ContainsFunc(policies, Policy.SendsInternalOnly), smtp.DomainOf(accounts[0].GetAddress())
	for i, p := range slices.Backward(policies) { // the mailboxes go before the sender
		if !d.approval && len(p.Approvers()) > 0 {
			d.approval, d.domain = true, smtp.DomainOf(accounts[i].GetAddress())
		}
		if p, err = p.entitledTo(v, accounts[min(i, 1):], protects); err != nil { // a mailbox's approvers may read whoever writes as it
			return d, err
		}
		if approvers := p.Approvers(); len(approvers) > 0 && (d.approvers == nil || p.hasSiteApprovers()) {
			d.approvers, d.domain = approvers, smtp.DomainOf(accounts[i].GetAddress())
		}
	}
	return d, nil
}

func (p Policy) hasSiteApprovers() bool {
	return slices.ContainsFunc(p, func(a Applied) bool { return a.Scope == scope.Site && len(a.Approvers) > 0 })
}
