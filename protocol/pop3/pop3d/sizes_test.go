package pop3d

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/bodywait/bodytest"
	"github.com/quorumail/quorumail/store/storepb"
)

// tieredNode has all bodies in an object store.
type tieredNode struct {
	*testNode
	remote bodytest.Remote
}

func (n *tieredNode) OpenBody(ctx context.Context, id store.BodyID) (BodyReader, error) {
	if err := n.remote.Fetch(ctx); err != nil {
		return nil, err
	}
	return n.testNode.OpenBody(ctx, id)
}

func TestListingOpensNoBody(t *testing.T) {
	n := &tieredNode{testNode: newTestCluster(t).start("a")}
	an := n.account()
	n.deliver(an, "Subject: by SMTP\r\n\r\na\r\n", "Q")
	n.deliver(an, "Subject: by IMAP\r\n\r\nb\r\n", "")
	n.deliver(an, "Subject: no last line end\r\n\r\nc", "")
	c := n.serve(an, func(c *Config) { c.Store = n }).login()
	c.do("STAT", "+OK 3 ...")
	list := c.lines("LIST")
	if c.lines("UIDL"); n.remote.Requests.Load() > 0 {
		t.Errorf("listing opened %d bodies", n.remote.Requests.Load())
	}
	n.remote.Down.Store(true)
	c.do("RETR 1", "-ERR [SYS/TEMP]...")
	c.do("TOP 1 0", "-ERR [SYS/TEMP]...")
	n.remote.Down.Store(false)
	for _, number := range []string{"1", "2", "3"} {
		if sent := fmt.Sprint(number, " ", len(c.retrieve(number))); !slices.Contains(list, sent) {
			t.Errorf("sent %q, but LIST said %q", sent, list)
		}
	}
}

func TestMeasuringWaitsForFewTimeouts(t *testing.T) {
	n := &tieredNode{testNode: newTestCluster(t).start("a")}
	an := n.account()
	for i := range 20 {
		n.deliver(an, fmt.Sprintf("Subject: bare line feeds %d\n\n", i), "")
	}
	inbox := store.MailboxID(n.inbox(an).GetId())
	var list []message
	v := n.c.machine.View()
	err := v.Entries(an, inbox, 0, func(uid store.UID, e *storepb.Entry) bool {
		list = append(list, message{uid: uid, email: store.EmailID(e.Email)})
		return true
	})
	if v.Close(); err != nil {
		t.Fatal(err)
	}
	n.remote.Hanging.Store(true)
	synctest.Test(t, func(t *testing.T) {
		s, began := sizes{of: map[store.MailboxID]*measured{}}, time.Now()
		err := s.complete(t.Context(), n, inbox, list)
		if unknown := len(s.known(inbox).unknown); err != nil || time.Since(began) > 2*bodytest.Timeout || unknown != 20 {
			t.Errorf("after %v, %d sizes are left to measure: %v", time.Since(began), unknown, err)
		}
	})
}
