package frontend

import (
	"net"
	"slices"
	"strings"
	"sync"

	"github.com/quorumail/quorumail/internal/ratelimit"
	"github.com/quorumail/quorumail/ops/frontend/gateway"
)

// unreported holds the SMTP clients that this front end rejected, until a hello tells a store node
// of them. It has one entry per client network, so that a flood leaves room for other clients.
type unreported struct {
	mu   sync.Mutex
	list []gateway.Rejection // at most gateway.MaxRejections; guarded by mu
}

func (u *unreported) add(rejections ...gateway.Rejection) {
	u.mu.Lock()
	defer u.mu.Unlock()
	for _, r := range rejections {
		sameClient := func(other gateway.Rejection) bool {
			return ratelimit.Network(other.Client) == ratelimit.Network(r.Client)
		}
		if len(u.list) < gateway.MaxRejections && !slices.ContainsFunc(u.list, sameClient) {
			u.list = append(u.list, r)
		}
	}
}

func (u *unreported) take() (list []gateway.Rejection) {
	u.mu.Lock()
	defer u.mu.Unlock()
	list, u.list = u.list, nil
	return list
}

// noteRejection keeps a rejection for the message trace, if the client speaks SMTP.
func (f *FrontEnd) noteRejection(d *dialect, c net.Conn, text string) {
	if d == smtpDialect {
		f.rejected.add(gateway.Rejection{Client: addressOf(c).Addr(), Reply: strings.Replace(text, "%s", f.cfg.Hostname, 1)})
	}
}
