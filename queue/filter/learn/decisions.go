package learn

import (
	"slices"

	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/queue/filter/bayes"
	"github.com/quorumail/quorumail/queue/filter/score"
	"github.com/quorumail/quorumail/queue/filter/senders"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
)

var _ score.DecisionSite = (*Site)(nil)

// Decisions implements score.DecisionSite.
func (s *Site) Decisions(recipients []smtp.Address, sender senders.Sender) senders.Outcome {
	v := s.store.View()
	defer v.Close()
	var all []state.Recipient
	groups, seen := state.Groups{}, map[string]bool{}
	for _, r := range recipients {
		x, err := v.Expand(r.Canonical(), groups)
		if err != nil { // it still counts as a recipient who has not allowed the sender
			x.To = []state.Recipient{{Remote: true}}
		}
		if x.Group == "" || !seen[x.Group] {
			all, seen[x.Group] = append(all, x.To...), true
		}
	}
	return senders.Lookup(v, sender, all)
}

// decisionEffect records a user's report as a decision about the message's sender.
func (s *Site) decisionEffect(l parsedLesson) ([]record.Change, error) {
	sender := l.sample.Sender()
	local := s.People().IsLocal(sender.Address)
	v := s.store.View()
	defer v.Close()
	return senders.Report(v, store.AccountID(l.account), sender, local, l.class == bayes.Spam)
}

// unblocks returns the changes that end the blocks of addresses that accounts have written to.
func (s *Site) unblocks(written []correspondent) (changes []record.Change, err error) {
	v := s.store.View()
	defer v.Close()
	for _, c := range written {
		more, err := senders.Unblock(v, c.account, senders.Key(slices.Concat(c.key[:], c.value[:])))
		if err != nil {
			return nil, err
		}
		changes = append(changes, more...)
	}
	return changes, nil
}
