package frontend

import (
	"context"
	"net"

	"github.com/quorumail/quorumail/ops/frontend/gateway"
	"github.com/quorumail/quorumail/protocol/carry"
)

// Sendmail calls use with a connection on which a store node takes this machine's own mail.
func (f *FrontEnd) Sendmail(ctx context.Context, use func(net.Conn) error) error {
	l, err := f.open(ctx, carry.Open{Listener: gateway.Sendmail}, 0)
	if err != nil {
		return err
	}
	defer l.release()
	defer context.AfterFunc(ctx, l.release)()
	return use(carry.NewConn(l, carry.Open{}, nil))
}
