package remote

import (
	"context"
	"net/netip"
	"strings"
)

// Watch knows of addresses what other attempts met there.
type Watch interface {
	// Ask is called before a connection to an address is made. An error says why it is passed over, as one that cannot be reached.
	Ask(netip.AddrPort) error
	// Heard tells what came of the connection: nil, or that nobody answers there. Whatever a server says is an answer.
	Heard(netip.AddrPort, error)
}

// passesOver tells whether an address is not worth a connection now. It counts among those that failed, so that what the others say is not taken for
// the word of all.
func (d *delivery) passesOver(host Host, addr netip.AddrPort) bool {
	if d.route.Watch == nil {
		return false
	}
	err := d.route.Watch.Ask(addr)
	if err != nil {
		d.lost = append(d.lost, hostFailure{failure: *deferred(0, "4.4.1", err.Error()), host: host, addr: addr})
	}
	return err != nil
}

// heard tells what came of a connection, unless the attempt was ended meanwhile. RFC 3463 §3.5: X.4.z is of the network.
func (d *delivery) heard(ctx context.Context, addr netip.AddrPort, err error) {
	if d.route.Watch == nil || ctx.Err() != nil {
		return
	}
	if err != nil {
		// A retry must see for itself that its IP version has no route, or a refusal would be deferred.
		if f := broken("session", err); !f.local || !strings.HasPrefix(f.enhanced, "4.4.") || f.noWay && d.retrying {
			err = nil
		}
	}
	d.route.Watch.Heard(addr, err)
}
