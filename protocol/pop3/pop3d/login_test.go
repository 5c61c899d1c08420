package pop3d

import (
	"context"
	"errors"
	"net/netip"
	"testing"

	"github.com/quorumail/quorumail/store"
)

// throttledAuth looks at no password, for too many have failed.
type throttledAuth struct{ testAuth }

func (throttledAuth) Authenticate(context.Context, netip.Addr, string, string) (Identity, error) {
	return Identity{}, errors.Join(store.ErrTooMany, store.ErrUnavailable)
}

// RFC 3206 §4: a client that has to wait must not ask its user for another password.
func TestWhoHasToWaitIsNotToldOfAWrongPassword(t *testing.T) {
	n := newTestCluster(t).start("a")
	c := n.serve(n.account(), func(c *Config) { c.Auth = throttledAuth{} }).dial()
	c.do("USER "+testUser, "+OK...")
	c.do("PASS "+testPassword, "-ERR [SYS/TEMP] Too many failed logins from your IP address, try again in a few minutes")
}
