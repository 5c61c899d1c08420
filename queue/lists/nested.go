package lists

import (
	"context"
	"errors"
	"slices"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/plaintext"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/queue/letter"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// A list that is a member of another list applies its own rules to that list's posts. Otherwise
// anybody who can create a list could get past the restrictions and the moderation of any other.

// maxSubjectBytes bounds the subject of a post in a notification.
const maxSubjectBytes = 200

// readersOf returns the members of a list and of the subscribed lists among them, at any depth.
func readersOf(v *state.View, list string) (readers []Member, _ error) {
	for found, i := []string{list}, 0; i < len(found); i++ {
		members, err := MembersOf(v, found[i])
		if store.IgnoreNotFound(err) != nil { // not found: a service address, such as LIST+owner
			return nil, err
		}
		for _, m := range members {
			if m.List && m.Status == Subscribed && !slices.Contains(found, m.Address) {
				found = append(found, m.Address)
			}
		}
		readers = append(readers, members...)
	}
	return readers, nil
}

// reportNested sends one notification if a refused post is the copy of an outer list. Such a copy
// causes no DSN, so nobody would learn that the members of the inner list have missed the post.
func (s *Service) reportNested(ctx context.Context, e *storepb.QueueEntry, p *post, inner List, reason string) error {
	outer := e.Original
	if outer == "" || p.EnvelopeFrom != (List{Address: outer}).address(store.ListBounce) {
		return nil
	}
	subject := i18n.New("mailing-list.nested-subject", "A post to %s did not reach %s", outer, inner.Address)
	body := i18n.New("mailing-list.nested-body", "The mailing list %s is a member of %s, but has refused a post, so its members did not get it.\n\n"+
		"From: %s\nSubject: %s\nReason: %s\n\nAn administrator can change who may post to that list, or add its members to the outer list.\n",
		inner.Address, outer, p.author.String(), plaintext.Truncate(oneLine(mime.DecodeHeader(p.header.Get("Subject"))), maxSubjectBytes), i18n.Recognize(reason))
	return s.reportOnce(ctx, outer, p, "refused "+acceptedKey(p, inner), letter.Letter{Text: letter.Localized(subject, body)})
}

// reportOnce notifies those who are responsible for a list, once for each key.
func (s *Service) reportOnce(ctx context.Context, list string, p *post, key string, l letter.Letter) (err error) {
	if l.To, err = s.responsibleFor(ctx, list, p); err != nil || len(l.To) == 0 {
		return err
	}
	err = s.cfg.Letters.SendWith(ctx, l, accepted.Put(record.Site, key, "").IfRevision(0))
	if errors.Is(err, store.ErrConflict) { // an earlier attempt has sent it
		return nil
	}
	return err
}

// responsibleFor returns a list's owners, or else the account that submitted the post, or else the postmaster.
func (s *Service) responsibleFor(ctx context.Context, list string, p *post) (to []state.Recipient, err error) {
	err = s.read(ctx, func(v *state.View) error {
		l, err := Get(v, list)
		if store.IgnoreNotFound(err) != nil {
			return err
		}
		if to, err = l.owners(v); err != nil || len(to) > 0 || p.Account == 0 {
			return err
		}
		author, err := accountIdentity(v.Account(store.AccountID(p.Account)))
		if author.account != 0 {
			to = []state.Recipient{{Account: author.account, Address: author.address}}
		}
		return err
	})
	if err != nil || len(to) > 0 {
		return to, err
	}
	to, err = s.cfg.Postmaster(ctx)
	return to, store.IgnoreNotFound(err)
}
