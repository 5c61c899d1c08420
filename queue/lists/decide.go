package lists

import (
	"context"
	"errors"
	"io"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/protocol/smtp/smtpd"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// decision is what a list does with a message for one of its addresses.
type decision struct {
	list     List     // the zero value: there is no such list
	refusal  string   // why it is refused; "": it is not
	moderate bool     // a post needs an owner's approval
	member   memberID // who leaves or has bounced; the zero value: unknown
}

// identity is an authenticated sender. The zero value is a sender who has proven nothing.
type identity struct {
	account store.AccountID // 0 for an external sender
	address string
}

func (who identity) key() string { return keyOf(who.account, who.address) }

// decide is the one check of all mail to lists, during SMTP and in the queue.
func (s *Service) decide(ctx context.Context, address string, p *post) (d decision, err error) {
	list, service, token := store.CutListService(address)
	err = s.read(ctx, func(v *state.View) (err error) {
		d.list, err = Get(v, list)
		return err
	})
	switch {
	case errors.Is(err, store.ErrNotFound):
		return decision{refusal: i18n.Stored("mailing-list.gone", "the mailing list no longer exists")}, nil
	case err != nil || service == store.ListOwner || service == store.ListBounce && token == "":
		return d, err
	case token != "":
		var valid bool
		if d.member, valid, err = s.openToken(list, service, token); !valid {
			d.refusal = i18n.Stored("mailing-list.invalid-token", "this address of the mailing list is invalid or has expired")
		}
		return d, err
	case p.isAutoReply():
		d.refusal = i18n.Stored("mailing-list.automatic", "the mailing list does not accept bounces or automatic replies")
		return d, nil
	case p.loops(d.list):
		d.refusal = i18n.Stored("mailing-list.loop", "mail loop: the message has already passed through this mailing list, or through too many")
		return d, nil
	case p.Account == 0 && p.open == nil:
		return d, nil // the author is not known before DATA
	case service == store.ListLeave:
		return s.decideLeave(ctx, d, p)
	}
	if d, err = s.decidePost(ctx, d, p); err == nil && d.refusal == "" {
		d.refusal, err = s.whyUndeliverable(d.list, nil)
		d.moderate = d.moderate && d.refusal == ""
	}
	return d, err
}

// identify returns who sent a message: the account that submitted it, or else its DMARC-aligned
// author. Neither From nor the envelope sender counts by itself.
func (s *Service) identify(ctx context.Context, p *post) (identity, error) {
	if p.Account == 0 {
		if proof, err := p.authenticate(ctx); !proof.From {
			return identity{}, err
		}
	}
	v := s.cfg.Store.View()
	defer v.Close()
	if p.Account != 0 {
		return accountIdentity(v.Account(store.AccountID(p.Account)))
	}
	address, err := v.PrimaryAddress(p.author.Canonical())
	if err != nil {
		return identity{}, err
	}
	a, err := v.AccountByAddress(address)
	if errors.Is(err, store.ErrNotFound) {
		return identity{address: address}, nil
	} else if err != nil {
		return identity{}, err
	}
	if old, err := v.IsOnOldServer(a); err != nil || old && !a.Suspended { // such a member is a remote one
		return identity{address: address}, err
	}
	return accountIdentity(a, nil)
}

// accountIdentity gives a removed or suspended account no rights.
func accountIdentity(a *storepb.Account, err error) (identity, error) {
	if err != nil || a.Suspended {
		return identity{}, store.IgnoreNotFound(err)
	}
	return identity{store.AccountID(a.Id), a.Address}, nil
}

func (s *Service) decideLeave(ctx context.Context, d decision, p *post) (decision, error) {
	who, err := s.identify(ctx, p)
	if d.member = idOf(who.key()); who == (identity{}) || len(p.Via) > 0 { // a redirect is not the author's request
		d.refusal = i18n.Stored("mailing-list.leave-unproven", "the sender could not be authenticated: use the unsubscribe link of a post")
	}
	return d, err
}

// right is what a sender may do, from the least to the most.
type right int

const (
	mayNotPost right = iota
	mayPost
	skipsModeration
)

func (s *Service) decidePost(ctx context.Context, d decision, p *post) (decision, error) {
	if d.list.Posters == Anyone && d.list.Moderation != ModerateAll {
		return d, nil
	}
	who, unsure := s.identify(ctx, p)
	if unsure != nil && !errors.Is(unsure, errUnsure) {
		return d, unsure
	}
	r, err := s.rightOf(d.list, who, p.Via)
	switch {
	case err != nil:
		return d, err
	case r != mayNotPost:
		d.moderate = r == mayPost && d.list.Moderation == ModerateAll
	case d.list.Moderation == ModerateOthers:
		d.moderate = true
	case unsure != nil:
		return d, unsure
	case who == identity{}:
		d.refusal = i18n.Stored("mailing-list.unproven", "posting to %s is restricted, and the sender could not be authenticated by login or DMARC", d.list.Address)
	default:
		d.refusal = i18n.Stored("mailing-list.not-allowed", "%s is not allowed to post to %s", who.address, d.list.Address)
	}
	return d, nil
}

// rightOf returns the least right of the author and of the accounts that redirected the message.
// Otherwise any user could publish what a permitted sender has written to them.
func (s *Service) rightOf(l List, author identity, via []uint64) (right, error) {
	v := s.cfg.Store.View()
	defer v.Close()
	members, err := readersOf(v, l.Address)
	if err != nil {
		return mayNotPost, err
	}
	least := l.rightOf(author, members)
	for _, id := range via {
		forwarder, err := accountIdentity(v.Account(store.AccountID(id)))
		if err != nil {
			return mayNotPost, err
		}
		least = min(least, l.rightOf(forwarder, members))
	}
	return least, nil
}

func (l List) rightOf(who identity, members []Member) right {
	key := who.key()
	isMember := func(m Member) bool { return m.key == key && m.Status != Unsubscribed }
	isAddress := func(address string) bool { return strings.EqualFold(address, who.address) }
	switch {
	case slices.Contains(l.Owners, who.account), slices.Contains(l.SenderAccounts, who.account), slices.ContainsFunc(l.SenderAddresses, isAddress):
		return skipsModeration
	case l.Posters == Anyone,
		l.Posters == Domain && smtp.DomainOf(who.address) == smtp.DomainOf(l.Address),
		l.Posters != Senders && slices.ContainsFunc(members, isMember):
		return mayPost
	}
	return mayNotPost
}

// CheckEnvelope implements smtpd.Lists.
func (s *Service) CheckEnvelope(ctx context.Context, addresses []string, from smtp.Address, account store.AccountID) error {
	return s.checkAll(ctx, addresses, &post{QueueMessage: &storepb.QueueMessage{EnvelopeFrom: from.String(), Account: uint64(account)}})
}

// CheckMessage implements smtpd.Lists.
func (s *Service) CheckMessage(ctx context.Context, addresses []string, m *smtpd.CheckedMessage) error {
	p := &post{QueueMessage: &storepb.QueueMessage{QueueId: m.QueueID, EnvelopeFrom: m.From.String(), Client: m.Client.String(), Helo: m.Helo},
		site: s.cfg.Site, open: func(context.Context) (io.ReadCloser, error) { return m.Open() }}
	if err := p.readHeader(ctx); err != nil {
		return err
	}
	return s.checkAll(ctx, addresses, p)
}

func (s *Service) checkAll(ctx context.Context, addresses []string, p *post) (refusal error) {
	for _, address := range slices.Compact(slices.Sorted(slices.Values(addresses))) {
		d, err := s.decide(ctx, address, p)
		if err != nil || d.refusal == "" {
			return err
		}
		refusal = smtpd.ListRefusal(d.refusal)
	}
	return refusal
}
