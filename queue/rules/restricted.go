package rules

import (
	"fmt"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/sieve"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// Restrictions knows which accounts may not write to external addresses freely.
type Restrictions interface {
	// MayWriteTo reports whether an account may write to an address, and whether the queue will then
	// hold the message for approval. The empty address counts as external.
	MayWriteTo(account store.AccountID, address string) (allowed, needsApproval bool, err error)
}

// unrestricted returns the entries of an action that the account may write to. The queue would
// refuse the others too, but then the author of a forwarded message would get a bounce.
func (r *run) unrestricted(a sieve.Action, entries []*storepb.QueueEntry) (kept []*storepb.QueueEntry, _ error) {
	if r.Restrictions == nil || a.Kind == sieve.Redirect && r.isSiteCopy(a) {
		return entries, nil
	}
	for _, e := range entries {
		allowed, needsApproval, err := r.Restrictions.MayWriteTo(r.account, e.Address)
		if err != nil {
			return nil, err
		}
		if allowed {
			kept = append(kept, e)
		}
		if a.Kind == sieve.Redirect && (!allowed || needsApproval) {
			r.keepInstead(a)
		}
	}
	// A notification names all its recipients, in its header and in the trace.
	if len(kept) < len(entries) && (len(kept) == 0 || a.Kind == sieve.Notify && len(a.Notice.To)+len(a.Notice.Cc) > 1) {
		return nil, withheld(i18n.Stored("restriction.rules-internal", "the account may send only to internal addresses"))
	}
	return kept, nil
}

// takeRate counts one external recipient, and reports whether it is within the account's rate limit.
// Rules have their own count, or anybody could keep a user from sending by writing to them.
func (r *run) takeRate(a sieve.Action) bool {
	return r.Rate == nil || a.Kind == sieve.Redirect && r.isSiteCopy(a) || r.Rate.Take(fmt.Sprint("rules ", r.owner.Id), 1)
}

// mayTellSender reports whether text from the account's script may go to the message's sender
// without passing the queue's checks, as the reason of a reject action does.
func (r *run) mayTellSender() (bool, error) {
	if r.Restrictions == nil {
		return true, nil
	}
	sender := r.message.EnvelopeFrom
	if r.message.Account == 0 { // the client can claim an internal address, and read the reason in the reply
		sender = ""
	}
	allowed, needsApproval, err := r.Restrictions.MayWriteTo(r.account, sender)
	return allowed && !needsApproval, err
}
