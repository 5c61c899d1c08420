package pipeline

import (
	"slices"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// Junk says for which accounts a message is spam.
type Junk struct {
	Verdict bool                     // of the filters
	Except  map[store.AccountID]bool // by the accounts' allowed and blocked senders
}

// For reports whether an account gets the message in its Junk folder.
func (j Junk) For(account store.AccountID) bool {
	junk, decided := j.Except[account]
	return junk || !decided && j.Verdict
}

// File returns the recipients with their Junk folders where those are due. folder may be nil.
func (j Junk) File(recipients []state.Recipient, folder func(store.AccountID) store.MailboxID) []state.Recipient {
	if folder == nil || !j.Verdict && len(j.Except) == 0 {
		return recipients
	}
	recipients = slices.Clone(recipients)
	for i, r := range recipients {
		if !r.Remote && j.For(r.Account) {
			recipients[i].Mailbox = folder(r.Account)
		}
	}
	return recipients
}

// QuarantineForwards keeps aliases and lists from passing on spam from outside. A bounce still
// reaches a list's bounce processing, which no person reads.
func QuarantineForwards(entries []*storepb.QueueEntry, isBounce bool) {
	for _, e := range entries {
		_, service, _ := store.CutListService(e.Address)
		isPost := e.ListStage != 0 && !(isBounce && service == store.ListBounce)
		if store.Queue(e.Queue) == store.QueueRemote && (e.Original != "" || isPost) {
			e.Held, e.Quarantined, e.Reason = true, true, store.ReasonJunkForward
		}
	}
}
