package mail

import (
	"context"
	"encoding/json"
	"errors"
	"io"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/mailindex"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/bodywait"
)

type copyArgs struct {
	FromAccountID, AccountID                       string
	IfFromInState, IfInState, DestroyFromIfInState *string
	Create                                         map[string]json.RawMessage
	OnSuccessDestroyOriginal                       bool
}

// copyEmails is RFC 8621 §4.7. A copy is a new email, for it can have another date than its original.
func (a *account) copyEmails(ctx context.Context, args *copyArgs) (jmap.Object, error) {
	from, err := a.openOther(ctx, args.FromAccountID)
	if err != nil {
		return nil, err
	}
	defer from.close()
	if err := (&jmap.SetArgs{IfInState: args.IfFromInState}).CheckState(from.emailState()); err != nil {
		return nil, err
	}
	var copied []string
	res, err := a.addEach(args.IfInState, args.Create, func(s *setter, creationID string) (jmap.Object, error) {
		given, err := readProperties(args.Create[creationID])
		if err != nil {
			return nil, err
		}
		if err := given.only("id", "mailboxIds", "keywords", "receivedAt"); err != nil {
			return nil, s.withFilingErrors(given, err)
		}
		id, _ := given.value("id", nil).(string)
		e := from.email(id)
		if e == nil {
			return nil, store.ErrNotFound
		}
		object, err := s.addEmail(ctx, given, from.metadata(e, "keywords", "receivedAt"), func(w io.Writer) error { return from.writeMessage(ctx, w, e) })
		if err == nil {
			copied = append(copied, e.ID().String())
		}
		return object, err
	})
	if err != nil {
		return nil, err
	}
	if res["fromAccountId"] = from.id(); args.OnSuccessDestroyOriginal {
		a.call.Then("Email/set", jmap.SetArgs{AccountID: from.id(), IfInState: args.DestroyFromIfInState, Destroy: copied})
	}
	return res, nil
}

func (a *account) openOther(ctx context.Context, id string) (*account, error) {
	if id == a.id() {
		return nil, jmap.InvalidArguments("to copy an email within an account, add to its mailboxIds")
	}
	owner, err := a.call.FindAccount(ctx, id)
	if e, ok := errors.AsType[*jmap.MethodError](err); ok {
		return nil, jmap.Fail("fromAccountNotFound", "%s", e.Description)
	} else if err != nil {
		return nil, err
	}
	return a.service.open(a.call, owner)
}

func (a *account) writeMessage(ctx context.Context, w io.Writer, e mailindex.Email) error {
	record, err := a.view.Email(e.ID())
	if err != nil {
		return err
	}
	body, err := bodywait.Open(ctx, nil, a.call.Store.OpenBody, store.BodyID(record.BodyId))
	if err != nil {
		return err
	}
	defer body.Close()
	_, err = io.Copy(w, body)
	return err
}
