package mail

import (
	"context"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/delegation"
)

// sharing returns the methods for shared mailboxes that no standard has.
func (s *service) sharing() jmapd.Module {
	return jmapd.Module{Capability: jmap.Own, Shared: true, Methods: map[string]jmapd.Method{
		"Email/move":       method(s, (*account).moveEmails),
		"EmailAnswer/get":  method(s, (*account).getAnswers),
		"EmailAnswer/set":  method(s, (*account).setAnswer),
		"MailboxShare/get": method(s, (*account).getShares),
		"MailboxShare/set": method(s, (*account).setShare),
		"Delegation/get":   jmapd.Handle(getDelegations),
	}}
}

type accountArgs struct {
	AccountID string `json:"accountId"`
}

// getDelegations lists the shared accounts from whose address the user may send.
func getDelegations(_ context.Context, c *jmapd.Call, args *accountArgs) (jmap.Object, error) {
	grants, err := delegation.List(c.View(), c.User.Account)
	list := make([]jmap.Object, len(grants))
	for i, g := range grants {
		list[i] = jmap.Object{"id": jmapd.AccountID(store.AccountID(g.Mailbox.Id)), "email": g.Mailbox.Address, "onBehalf": g.Mode == delegation.OnBehalf}
	}
	return jmap.Object{"accountId": args.AccountID, "list": list}, err
}
