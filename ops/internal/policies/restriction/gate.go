package restriction

import (
	"context"
	"slices"
	"strconv"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/queue"
	"github.com/quorumail/quorumail/queue/approval"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// Screen implements queue.Gate. It also carries out the decisions that approvers send by mail.
func (s *Service) Screen(ctx context.Context, m *queue.Message, entries []*storepb.QueueEntry) ([]queue.Screening, error) {
	c, err := s.examine(m, entries)
	if err != nil {
		return nil, err
	}
	verdict, err := s.decide(ctx, m, c)
	if err != nil {
		return nil, err
	}
	out := make([]queue.Screening, len(entries))
	for i, e := range entries {
		if slices.Contains(c.external, e) {
			out[i] = verdict
		} else if approval.IsDecisionAddress(e.Address) {
			outcome, err := s.Approvals.DecideByMail(ctx, m, e)
			if err != nil {
				return nil, err
			}
			out[i].Outcome = &outcome
		}
	}
	return out, nil
}

// constraint is what restricts the external recipients of a message.
type constraint struct {
	external     []*storepb.QueueEntry
	internalOnly bool
	question     *approval.Question // nil: no approval is needed
}

// responsible returns the account that makes a message leave: the last one that forwarded it, or
// else its sender. It is 0 for what an external sender or the site itself sends.
func responsible(m *storepb.QueueMessage) store.AccountID {
	if len(m.Via) > 0 {
		return store.AccountID(m.Via[len(m.Via)-1])
	}
	return store.AccountID(m.Account)
}

func (s *Service) examine(m *queue.Message, entries []*storepb.QueueEntry) (c constraint, err error) {
	sender := responsible(m.QueueMessage)
	if sender == 0 {
		return c, nil
	}
	v := s.Store.View()
	defer v.Close()
	if used, err := everUsed(v); err != nil || !used {
		return c, err
	}
	for _, e := range entries {
		if external, err := isExternal(v, e.Address); err != nil {
			return c, err
		} else if external && !e.SiteCopy { // the site, not the account, chose the recipient of its copy
			c.external = append(c.external, e)
		}
	}
	if len(c.external) == 0 {
		return c, nil
	}
	d, err := demandOf(v, m.QueueMessage, m.Summary, s.Protects)
	if err != nil {
		return c, err
	}
	c.internalOnly = d.internalOnly
	c.question, err = questionAbout(v, m.QueueMessage, d)
	return c, err
}

// questionAbout returns nil if a message needs no approval. A request that exists stays binding
// after its rule is removed, or a rejected message would be sent.
func questionAbout(v *state.View, m *storepb.QueueMessage, d demand) (*approval.Question, error) {
	sender := responsible(m)
	q := &approval.Question{Kind: approval.ExternalMail, Topic: strconv.FormatUint(uint64(sender), 10), Sender: sender,
		Domain: d.domain, Approvers: d.approvers}
	if d.approval || d.undetermined { // without approvers, a site administrator decides
		return q, nil
	}
	if asked, err := q.WasAsked(v, m.Id); err != nil || !asked {
		return nil, err
	}
	return q, nil
}

// messageAccounts returns the responsible account, and then the mailboxes that it writes as.
func messageAccounts(v *state.View, m *storepb.QueueMessage, rawSummary []byte) ([]store.AccountID, error) {
	if len(m.Via) > 0 {
		return senderAccounts(v, responsible(m))
	}
	authors := []string{m.EnvelopeFrom}
	if summary, err := mime.UnmarshalSummary(rawSummary); err == nil {
		from, _, _ := summary.Field("From")
		for _, a := range mime.ParseAddressList(from) {
			authors = append(authors, smtp.Quote(a.Mailbox)+"@"+a.Host)
		}
	}
	return senderAccounts(v, responsible(m), authors...)
}

// decide returns what becomes of the external recipients.
func (s *Service) decide(ctx context.Context, m *queue.Message, c constraint) (queue.Screening, error) {
	refusal := queue.Outcome{Result: store.AttemptFailed, Code: 550, Status: "5.7.1", Reason: sendsInternalOnly()}
	if !c.internalOnly {
		if c.question == nil {
			return queue.Screening{}, nil
		}
		request, err := s.Approvals.Await(ctx, *c.question, c.external)
		if err != nil || request.State == approval.Pending || request.State == approval.Approved {
			return queue.Screening{Held: request.State == approval.Pending}, err
		}
		refusal = request.Refusal()
	}
	if slices.ContainsFunc(c.external, func(e *storepb.QueueEntry) bool { return store.ListStage(e.ListStage) == store.ListCopy }) {
		if err := s.Approvals.TellRefusal(ctx, responsible(m.QueueMessage), m.Id, refusal.Reason); err != nil {
			return queue.Screening{}, err
		}
	}
	if len(m.Via) > 0 { // the bounce goes to the author, who must not read a manager's note to the forwarder
		refusal.Reason = i18n.Stored("restriction.not-forwarded", "forwarding to this external address was not allowed or not approved")
	}
	return queue.Screening{Outcome: &refusal}, nil
}

// CurrentApprovers is the approval.ApproverFunc for external mail. A request whose rule was removed
// keeps its approvers.
func (s *Service) CurrentApprovers(v *state.View, r approval.Request) ([]store.AccountID, error) {
	m, err := v.QueueMessage(r.Message)
	if err != nil {
		return nil, err
	}
	email, err := v.Email(store.EmailID(m.Email))
	if err != nil {
		return nil, err
	}
	d, err := demandOf(v, m, email.Summary, nil)
	if err == nil && !d.approval {
		return r.Approvers, nil
	}
	// Protects is too slow to ask at every sweep about approvers who were sent the message already.
	if slices.ContainsFunc(d.approvers, func(id store.AccountID) bool { return id != r.Sender && !slices.Contains(r.Approvers, id) }) {
		d, err = demandOf(v, m, email.Summary, s.stillProtects)
	}
	return d.approvers, err
}
