package submission

import (
	"context"
	"errors"
	"time"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/email"
	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/replica"
	"github.com/quorumail/quorumail/store/state"
)

// This file lists and ends, outside a JMAP request, what lets mail leave an account later.

// Pending is a scheduled message that can still be cancelled.
type Pending struct {
	ID         string
	SendAt     time.Time
	Recipients []string
}

// ListPending lists an account's scheduled messages.
func ListPending(v *state.View, account store.AccountID) (list []Pending, err error) {
	all, err := newSubmissions().All(v, account)
	if err != nil {
		return nil, err
	}
	for _, stored := range all {
		if stored["undoStatus"] != pending {
			continue
		}
		r, err := convert[*record](stored)
		if err == nil {
			_, err = r.catchUp(v, account)
		}
		if err != nil {
			return nil, err
		}
		if r.UndoStatus != pending {
			continue
		}
		p := Pending{ID: r.ID, SendAt: r.SendAt}
		for _, to := range r.Envelope.RcptTo {
			p.Recipients = append(p.Recipients, to.Email)
		}
		list = append(list, p)
	}
	return list, nil
}

// CancelPending cancels a scheduled message as its sender could. It is no error if the message has
// left meanwhile.
func CancelPending(ctx context.Context, r *replica.Replica, account store.AccountID, id string) error {
	x := &setter{Service: New(Config{Store: r}), call: &jmapd.Call{Account: account}, res: &jmap.SetResult{}, emails: map[string]string{}}
	err := x.update(ctx, id, jmap.Patch{"undoStatus": []byte(`"` + canceled + `"`)})
	if _, tooLate := errors.AsType[*jmap.SetError](err); tooLate {
		return nil
	}
	return err
}

// CopyingIdentity is an identity that makes clients add Bcc or Reply-To addresses to new mail.
type CopyingIdentity struct {
	ID, Email string
	Addresses []string
}

// ListCopyingIdentities lists those of an account.
func ListCopyingIdentities(v *state.View, account store.AccountID) (list []CopyingIdentity, err error) {
	all, err := newIdentities(Config{}).All(v, account)
	for _, identity := range all {
		c := CopyingIdentity{ID: text(identity, "id"), Email: text(identity, "email")}
		for _, name := range []string{"bcc", "replyTo"} {
			addresses, _ := convert[[]email.Address](identity[name]) // checked when it was stored
			for _, a := range addresses {
				c.Addresses = append(c.Addresses, a.Email)
			}
		}
		if len(c.Addresses) > 0 {
			list = append(list, c)
		}
	}
	return list, err
}

// ClearIdentityCopies removes the Bcc and Reply-To addresses of an identity, if it exists.
func ClearIdentityCopies(ctx context.Context, r *replica.Replica, account store.AccountID, id string) error {
	v := r.View()
	defer v.Close()
	tx, err := newIdentities(Config{}).Begin(v, account)
	if err != nil {
		return err
	}
	identity, err := tx.Read(id)
	if identity == nil || err != nil {
		return err
	}
	identity["bcc"], identity["replyTo"] = nil, nil
	if err = tx.Put(id, identity); err == nil {
		_, err = tx.Commit(ctx, r)
	}
	return err
}
