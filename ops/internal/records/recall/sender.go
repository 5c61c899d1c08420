package recall

import (
	"context"
	"errors"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
)

// Module returns the JMAP method with which users recall their own messages. The account's capability
// has "messageRecall", which says whether the site allows that.
func (s *Service) Module() jmapd.Module {
	return jmapd.Module{Capability: jmap.Own, Shared: true, Methods: map[string]jmapd.Method{"MessageRecall/recall": jmapd.Handle(s.recallOwn)},
		ForAccount: func(context.Context, *jmapd.Call) (jmap.Object, error) {
			return jmap.Object{"messageRecall": s.cfg.BySenders()}, nil
		}}
}

type ownArgs struct {
	AccountID string `json:"accountId"`
	EmailID   string `json:"emailId"` // the copy in Sent
}

type ownResult struct {
	Recipients []outcome `json:"recipients"`
}

// outcome counts what became of the message behind one address that the sender named. It has counts
// instead of names, so that it does not disclose the members of a group.
type outcome struct {
	Address  string `json:"address"`
	Recalled int    `json:"recalled"`
	Read     int    `json:"read"`
	Gone     int    `json:"gone"`     // not in the mailbox: deleted, filtered out, or recalled before
	External int    `json:"external"` // at another site, or a mailing list
}

func (s *Service) recallOwn(ctx context.Context, c *jmapd.Call, args *ownArgs) (*ownResult, error) {
	if !s.cfg.BySenders() {
		return nil, jmap.Fail("forbidden", "this site does not allow users to recall messages")
	}
	release, ok := s.senders.Acquire(c.User.Account, s.cfg.Now())
	if !ok {
		return nil, jmap.Fail("rateLimit", "too many recalls: try again in a minute")
	}
	defer release()
	selected, err := s.selectedHeader(ctx, c, args.EmailID)
	if err != nil {
		return nil, err
	}
	caller := admin.Caller{Name: c.User.Address, Via: admin.ViaSession, Account: c.User.Account, From: c.User.Remote.String()}
	call := admin.Call{Caller: caller, Method: admin.Method{Name: "recall.own"}, Subject: c.User.Address, Details: map[string]any{"message_id": bareID(selected.Get("Message-ID"))}}
	result := &ownResult{}
	return result, s.server.Audit(ctx, call, func() (err error) {
		result.Recipients, err = s.recallSubmitted(ctx, c.User.Account, c.User.Address, selected)
		return err
	})
}

func (s *Service) selectedHeader(ctx context.Context, c *jmapd.Call, emailID string) (mime.Header, error) {
	id, valid := jmap.ParseID('E', emailID)
	if !valid {
		return nil, jmap.Fail("notFound", "email %.40q not found", emailID)
	}
	body, err := c.OpenBlob(ctx, jmap.BlobID{Email: id}.String()) // this checks the user's rights
	if errors.Is(err, store.ErrNotFound) {
		return nil, jmap.Fail("notFound", "email %.40q not found", emailID)
	} else if err != nil {
		return nil, err
	}
	body.Close()
	e, err := c.View().Email(store.EmailID(id))
	if err != nil {
		return nil, err
	}
	return s.headerOf(ctx, e, identifying...)
}

// recallSubmitted recalls the message that has the selected header.
func (s *Service) recallSubmitted(ctx context.Context, account store.AccountID, address string, selected mime.Header) (list []outcome, err error) {
	sub := &submission{account: uint64(account), address: address}
	var destinations []destination
	if err := s.read(ctx, func(v *state.View) error {
		if err := s.findSubmission(ctx, v, sub, selected); err != nil {
			return err
		}
		destinations, err = sub.destinations(v)
		return err
	}); err != nil {
		return nil, err
	}
	w := &withdrawal{s: s, submission: sub, emails: map[uint64]bool{}, results: map[store.AccountID]error{}}
	for _, d := range destinations {
		o, err := w.from(ctx, d)
		if err != nil {
			return nil, err
		}
		list = append(list, o)
	}
	return list, nil
}
