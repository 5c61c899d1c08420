package node

import (
	"errors"
	"net/http"
	"net/netip"
	"time"

	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/protocol/jmap/push"
	"github.com/quorumail/quorumail/store"
)

// newPusher makes what tells devices of news through their push services.
func (n *node) newPusher() *push.Pusher {
	dialer := n.publicDialer(func() []netip.AddrPort { return config.WebPushServers.From(n.directory.Lookup) })
	return push.New(push.Config{Store: n.replica, Leads: standings{n.member}.IsLeader, Contact: "postmaster@" + n.cfg.Hostname, Logger: n.log,
		Transport: &http.Transport{DialContext: dialer.DialContext, ForceAttemptHTTP2: true, MaxIdleConns: 20, IdleConnTimeout: time.Minute,
			TLSHandshakeTimeout: 10 * time.Second, MaxResponseHeaderBytes: 16 << 10},
		Secret: func() ([]byte, error) { return n.keys.derive("quorumail vapid 1") },
		Revoked: func(account store.AccountID, credential string) bool {
			return errors.Is(n.access.Check(account, credential), store.ErrDenied)
		}})
}
