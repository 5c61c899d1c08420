package smtpd

import (
	"context"

	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store/state"
)

// Expander is a Resolver that recognizes the spellings of a group or mailing list.
type Expander interface {
	// Expand is Resolve, with the result of state.View.Expand.
	Expand(ctx context.Context, address smtp.Address, known state.Groups) (state.Expansion, error)
}

// spelling is an accepted RCPT. Those that name the same group share one recipient, so that the
// group is checked, stored and queued once.
type spelling struct {
	name      string // as in recipient
	address   smtp.Address
	recipient int // index in transaction.recipients
}

// groupKey has NOTIFY, because a later spelling may ask for a DSN that the first did not.
type groupKey struct {
	group  string
	notify uint32
}

// groupAnswer is what became of the first spelling of a group.
type groupAnswer struct {
	recipient int
	refusal   error
}

func (s *intake) expand(ctx context.Context, address smtp.Address) (x state.Expansion, err error) {
	if e, ok := s.srv.cfg.Resolver.(Expander); ok {
		return e.Expand(ctx, address, s.mail.groups)
	}
	x.To, err = s.srv.cfg.Resolver.Resolve(ctx, address)
	return x, err
}

// addSpelling admits a recipient, unless the transaction has an answer for its group already.
func (s *intake) addSpelling(r recipient, group string) error {
	t, key := s.mail, groupKey{group, r.notify}
	answer, known := t.answers[key]
	switch traced := each + len(r.address.Canonical()); {
	case !known:
		answer.recipient = len(t.recipients)
		if answer.refusal = s.admit(r); group != "" {
			t.answers[key] = answer
		}
	case answer.refusal != nil:
	case t.carried+traced > maxCarriedBytes:
		return errNoMore
	default:
		t.carried += traced
	}
	if answer.refusal == nil {
		t.spellings = append(t.spellings, spelling{r.name, r.address, answer.recipient})
	}
	return answer.refusal
}

// spelled returns the recipient of a RCPT, under the address that the client gave.
func (t *transaction) spelled(s spelling) recipient {
	r := t.recipients[s.recipient]
	r.name, r.address = s.name, s.address
	return r
}
