package pop3d

import (
	"crypto/sha256"
	"fmt"
	"testing"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

func TestImportedUIDLsAreKeptAndUnique(t *testing.T) {
	c := newTestCluster(t)
	a, b := c.start("a"), c.start("b")
	account := a.account()
	id := func(n int) string { return store.EmailID(n).String() }
	for i, uidl := range []string{"UID7-1600", "", "UID7-1600", id(5), ""} {
		a.setFault(func(c *storepb.Command) fault {
			key := sha256.Sum256([]byte{byte(i)})
			c.GetAddMessage().ImportKey, c.GetAddMessage().Pop3Uidl = key[:], uidl
			return none
		})
		a.deliver(account, fmt.Sprintf("Subject: %d\r\n\r\n", i), "")
	}
	a.setFault(nil)
	first := a.serve(account)
	// The second session on a node reads the ids from its cache.
	for _, server := range []*testServer{first, first, b.serve(account)} {
		client := server.dial()
		client.do("USER "+testUser, "+OK...")
		client.do("PASS "+testPassword, "+OK...")
		for i, want := range []string{"UID7-1600", id(2), id(3) + ".1", id(5), id(5) + ".1"} {
			client.do(fmt.Sprint("UIDL ", i+1), fmt.Sprint("+OK ", i+1, " ", want))
		}
		client.do("QUIT", "+OK...")
	}
}
