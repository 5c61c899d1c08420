package main

import (
	"fmt"
	"net"
	"strings"
	"sync/atomic"
	"testing"

	miekg "github.com/miekg/dns"

	"github.com/quorumail/quorumail/queue/route/routetest"
)

// officeRouter forwards to the server that it is given, and fails until then.
func officeRouter(t *testing.T, to *atomic.Pointer[string]) (address string) {
	socket, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { socket.Close() })
	go miekg.ActivateAndServe(nil, socket, miekg.HandlerFunc(func(w miekg.ResponseWriter, query *miekg.Msg) {
		reply := new(miekg.Msg).SetRcode(query, miekg.RcodeServerFailure)
		if server := to.Load(); server != nil {
			if m, err := miekg.Exchange(query, *server); err == nil {
				reply = m
			}
		}
		_ = w.WriteMsg(reply) // the node asks again
	}))
	return socket.LocalAddr().String()
}

func TestNodeResolvesForTheOffice(t *testing.T) {
	needTool(t, "dig")
	world := routetest.New("www.world.test A 192.0.2.3", "nas.office.test A 192.0.2.66", "in.world.test CNAME nas.office.test",
		"office.test DS 4711 13 2 "+strings.Repeat("AB", 32))
	var forwardsTo atomic.Pointer[string]
	router := officeRouter(t, &forwardsTo)
	c := startClusterWith(t, 1, 0, fmt.Sprintf("[dns]\nservers = \"%s, %s\"\n", router, routetest.Serve(t, world)))
	host, port, _ := net.SplitHostPort(c.Nodes[0].DNS)
	answers := func(want string, args ...string) {
		t.Helper()
		c.until(fmt.Sprint(args, " is answered with ", want), func() bool {
			return strings.Contains(runTool(t, nil, "dig", append(args, "-p", port, "@"+host, "+time=30")...), want)
		})
	}
	c.command(0, "dns", "zone", "add", "office.test")
	c.command(0, "dns", "record", "add", "nas.office.test", "A", "192.0.2.1")
	c.command(0, "dns", "record", "add", "out.office.test", "CNAME", "www.world.test.")
	answers("192.0.2.1", "nas.office.test")
	answers("status: REFUSED", "www.world.test")
	if said := c.fails(0, "set", "resolver.networks", "0.0.0.0/0"); !strings.Contains(said, "an open resolver") {
		t.Errorf("an open resolver: %s", said)
	}

	c.command(0, "set", "resolver.networks", "127.0.0.1")
	answers("192.0.2.3", "www.world.test")
	answers("192.0.2.3", "out.office.test", "+tcp")
	answers("192.0.2.1", "in.world.test")
	answers("4711 13 2", "office.test", "DS") // it stands in the zone above
	answers("status: NXDOMAIN", "none.world.test")
	answers("status: REFUSED", "www.world.test", "-b", "127.0.0.2")
	answers("192.0.2.1", "nas.office.test", "-b", "127.0.0.2")
	if asked := world.Asked("A", "nas.office.test"); asked > 0 {
		t.Errorf("the world was asked %d times for a name of ours", asked)
	}

	forwardsTo.Store(&c.Nodes[0].DNS)
	c.command(0, "set", "resolver.networks", "127.0.0.0/8")
	c.until("status names the loop", func() bool { return c.warnsOf(0, router+", which sends them back") })
}
