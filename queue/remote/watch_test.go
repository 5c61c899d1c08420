package remote

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"testing"
)

// watcher passes over some addresses, and writes down what it hears.
type watcher struct {
	pass  []netip.AddrPort
	heard []string
}

func (w *watcher) Ask(a netip.AddrPort) error {
	if slices.Contains(w.pass, a) {
		return errors.New("it was dead a moment ago")
	}
	return nil
}

func (w *watcher) Heard(a netip.AddrPort, err error) {
	w.heard = append(w.heard, fmt.Sprint(a, " ", err != nil))
}

func TestWatchedAddresses(t *testing.T) {
	refuses := serve(t, func(conn net.Conn, br *bufio.Reader) {
		talk(conn, br, map[string]string{"EHLO": "550 5.7.1 not from you", "HELO": "550 5.7.1 not from you"})
	})
	takes := serve(t, func(conn net.Conn, br *bufio.Reader) { talk(conn, br, nil) })
	dead := closed(t)
	msg, rcpts := simple(t, "x\r\n")
	for name, tc := range map[string]struct {
		addrs, pass []netip.AddrPort
		status      Status
		text        string
		heard       []string
	}{
		"one is dead":               {[]netip.AddrPort{dead, takes}, nil, Delivered, "", []string{dead.String() + " true", takes.String() + " false"}},
		"one is passed over":        {[]netip.AddrPort{dead, takes}, []netip.AddrPort{dead}, Delivered, "", []string{takes.String() + " false"}},
		"a refusal is an answer":    {[]netip.AddrPort{refuses}, nil, Failed, "not from you", []string{refuses.String() + " false"}},
		"who is passed over may do": {[]netip.AddrPort{dead, refuses}, []netip.AddrPort{dead}, Deferred, "it was dead a moment ago", []string{refuses.String() + " false"}},
	} {
		t.Run(name, func(t *testing.T) {
			c := newClient(t, Config{Hostname: "client.example", Limits: Limits{IdleConnections: -1}})
			w := &watcher{pass: tc.pass}
			route := oneHost(tc.addrs...)
			route.Watch = w
			r := c.Deliver(context.Background(), route, msg, rcpts)[0]
			if r.Status != tc.status || !strings.Contains(r.Text, tc.text) || !slices.Equal(w.heard, tc.heard) {
				t.Errorf("%s; heard %q, want %q", shownResult(r), w.heard, tc.heard)
			}
		})
	}
}
