package smtpd

import (
	"context"
	"errors"
	"strings"
	"unicode"
	"unicode/utf8"

	gosmtp "github.com/emersion/go-smtp"

	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
)

// Rcpt implements go-smtp's Session: RCPT.
func (s *session) Rcpt(name string, opts *gosmtp.RcptOptions) error {
	if err := s.addRecipient(name, s.w.path, opts); err != nil {
		return s.refuse(err)
	}
	s.w.instead("250 2.1.5 Recipient ok")
	return nil
}

// addRecipient is recipient, counted and logged.
func (s *intake) addRecipient(name string, path smtp.Address, opts *gosmtp.RcptOptions) error {
	if s.mail.isProbe() {
		return s.mail.probeRecipient(name, path)
	}
	err := s.recipient(name, path, opts)
	s.srv.cfg.Metrics.Recipients.WithLabelValues(s.srv.cfg.Mode.String(), result(err)).Inc()
	if err != nil {
		s.log.Info("recipient rejected", "msg", s.queueID(), "recipient", path, "err", err)
	}
	return err
}

func (s *intake) recipient(name string, path smtp.Address, opts *gosmtp.RcptOptions) error {
	t := s.mail
	if t == nil {
		return reply(503, 5, 5, 1, "Send MAIL first")
	}
	if len(t.spellings)+t.traps >= s.counts.Recipients {
		return errNoMore
	}
	if rate := s.srv.cfg.AccountRate; rate != nil && !s.isCounted && (s.authed || s.isLocal()) && !rate.Room(s.account(), len(t.recipients)+1) {
		return errRate
	}
	if err := s.ready(); err != nil {
		return err
	}
	x, err := s.resolve(path, t.utf8)
	if s.isTrap(path, err) {
		t.traps++
		return nil
	}
	if err != nil {
		return err
	}
	r := recipient{name: name, address: path, boxes: x.To, notify: notifyBits(opts.Notify), orcpt: originalRecipient(opts)}
	switch {
	case len(r.boxes) == 0:
		return store.ErrNotFound
	case len(r.orcpt) > maxORCPTBytes || !utf8.ValidString(r.orcpt) || strings.ContainsFunc(r.orcpt, unicode.IsControl):
		return reply(501, 5, 5, 4, "ORCPT is too long or not printable") // it goes on, into notices and onto screens
	}
	return s.addSpelling(r, x.Group)
}

// admit checks the final recipients behind an address, and adds them to the transaction.
func (s *intake) admit(r recipient) (err error) {
	t := s.mail
	if r.boxes, err = s.restrict(t, r.boxes); err != nil {
		return err
	}
	if err := s.checkListRecipient(r.boxes); err != nil {
		return err
	}
	if t.from.IsNull() && r.returns() {
		r.notify = notifyNever // RFC 5321 §6.1: a bounce that does not arrive is told to nobody; many are for senders who were made up
	}
	carried := r.carried()
	switch {
	case r.count() > state.MaxTargets || carried > maxCarriedBytes:
		return errGroupSize
	case t.boxes+r.count() > state.MaxTargets || t.carried+carried > maxCarriedBytes:
		return errNoMore
	}
	if err := s.room(r.boxes, t.size); err != nil && !s.isTrial {
		return err
	}
	t.boxes += r.count()
	t.carried += carried
	t.recipients = append(t.recipients, r)
	return nil
}

func (s *intake) resolve(path smtp.Address, utf8 bool) (x state.Expansion, err error) {
	if err := s.plain(utf8); err != nil {
		return x, err
	}
	ctx, cancel := s.lookup()
	defer cancel()
	switch {
	case path.IsNull():
		return x, reply(501, 5, 1, 3, "Recipient address required")
	case path.Domain == "":
		x.To, err = s.srv.cfg.Resolver.Postmaster(ctx)
		return x, err
	}
	x, err = s.expand(ctx, path)
	switch {
	case errors.Is(err, ErrNotLocal) && s.mayRelay():
		x.To, err = []state.Recipient{{Address: path.String(), Remote: true}}, nil
	case errors.Is(err, store.ErrTooLarge):
		return x, errGroupSize
	}
	if err == nil && len(x.To) == 1 && x.To[0].Remote && !x.To[0].List {
		err = s.elsewhere(ctx, x.To[0].Address)
	}
	return x, err
}

// mayRelay is whether this client's mail may go to other sites without an alias that says so.
func (s *intake) mayRelay() bool { return s.authed || s.trusted }

// elsewhere asks whether mail may go to an address of another site. One of many behind an alias is not asked for: the others get the message, and
// the sender hears of that one from the queue.
func (s *intake) elsewhere(ctx context.Context, address string) error {
	a, err := smtp.ParseAddress(address)
	if err != nil {
		return reply(550, 5, 1, 3, "Recipient expands to an invalid address")
	}
	err = s.srv.cfg.Resolver.Elsewhere(ctx, a)
	switch {
	case err == nil, errors.Is(err, store.ErrUnavailable), errors.Is(err, context.DeadlineExceeded), errors.Is(err, context.Canceled):
		return err
	}
	return reply(550, 5, 7, 1, oneLine(err.Error()))
}

// grace is whether mail for a full mailbox is taken, and waits.
func (s *intake) grace() bool { return s.srv.cfg.QuotaGrace != nil && s.srv.cfg.QuotaGrace() > 0 }

// room is nil when any of the recipient's accounts can take the message or have it wait, else
// store.ErrOverQuota: a full member of a group does not stop the others' mail.
func (s *intake) room(boxes []state.Recipient, size int64) error {
	var full error
	for _, b := range boxes {
		if b.Remote {
			return nil
		}
		err := s.roomOf(b.Account, size)
		if !errors.Is(err, store.ErrOverQuota) {
			return err
		}
		if waits := b.Suspended || s.grace(); waits && !errors.Is(err, store.ErrBacklogFull) {
			return nil
		}
		full = err
	}
	return full
}

func (s *intake) roomOf(account store.AccountID, size int64) error {
	ctx, cancel := s.lookup()
	defer cancel()
	return s.srv.cfg.Resolver.Room(ctx, account, size)
}

// findFull finds the accounts that have no room for the message, now that its size is known: SIZE need not be said, and need not be true.
func (s *intake) findFull(m *incoming) map[store.AccountID]bool {
	t := m.t
	if t.isProbe() || t.alone() && !s.grace() && t.recipients[0].notify&notifySuccess == 0 {
		return nil // it is refused when the message is placed: most messages are spared the question
	}
	full, seen := map[store.AccountID]bool{}, map[store.AccountID]bool{}
	spare := maxCarriedBytes - t.carried
	for _, r := range t.recipients {
		for _, b := range r.boxes {
			if b.Remote || b.Suspended || seen[b.Account] {
				continue
			}
			seen[b.Account] = true
			if !errors.Is(s.roomOf(b.Account, int64(m.size)), store.ErrOverQuota) {
				continue
			}
			if spare -= r.entryBytes(b); spare < 0 {
				return full // the command has no room for more who wait: a quota is exceeded sooner than a message lost
			}
			full[b.Account] = true
		}
	}
	return full
}
