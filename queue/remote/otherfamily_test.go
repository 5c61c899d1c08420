package remote

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"net/netip"
	"sync/atomic"
	"syscall"
	"testing"
)

// Each family is a server on loopback, which Dial chooses, so the test needs no IPv6.
func TestRefusalOfOurAddressIsRetriedOverTheOtherFamily(t *testing.T) {
	const ptr = "550 5.7.25 The IP address sending this message does not have a PTR record"
	six, four := netip.MustParseAddrPort("[2001:db8::25]:25"), netip.MustParseAddrPort("192.0.2.25:25")
	type answers = map[string]string
	for name, tt := range map[string]struct {
		first, second answers
		dialError     error
		want          Status
		code, dials   int
	}{
		"after the message":       {first: answers{".": ptr}, want: Delivered, code: 250, dials: 1},
		"at RCPT, by its text":    {first: answers{"RCPT": "554 5.7.1 Client host [2001:db8::1] blocked using zen.example"}, want: Delivered, code: 250, dials: 1},
		"at MAIL, without a code": {first: answers{"MAIL": "550 No reverse DNS"}, want: Delivered, code: 250, dials: 1},
		"temporary":               {first: answers{"RCPT": "450 4.7.25 Service unavailable"}, want: Delivered, code: 250, dials: 1},
		"an unknown user":         {first: answers{"RCPT": "550 5.1.1 No such user at this IP"}, want: Failed, code: 550},
		"the content":             {first: answers{".": "552 5.7.0 The zip file is blocked"}, want: Failed, code: 552},
		"both are refused":        {first: answers{".": ptr}, second: answers{".": "554 5.7.606 Access denied, banned"}, want: Failed, code: 550, dials: 1},
		"the second may recover":  {first: answers{".": ptr}, second: answers{"RCPT": "451 4.7.1 Greylisted"}, want: Deferred, code: 451, dials: 1},
		"the first may recover":   {first: answers{".": "451 4.7.28 Unusual rate"}, second: answers{".": ptr}, want: Deferred, code: 451, dials: 1},
		"the second knows more":   {first: answers{"RCPT": "450 4.7.25 No PTR"}, second: answers{"RCPT": "550 5.1.1 No such user"}, want: Failed, code: 550, dials: 1},
		"no route":                {first: answers{".": ptr}, dialError: syscall.ENETUNREACH, want: Failed, code: 550, dials: 1},
		"the second is down":      {first: answers{".": ptr}, dialError: syscall.ECONNREFUSED, want: Deferred, dials: 1},
	} {
		for _, order := range [][]netip.AddrPort{{six, four}, {four, six}} {
			t.Run(fmt.Sprint(name, " ", order[0]), func(t *testing.T) {
				first := serve(t, func(conn net.Conn, br *bufio.Reader) { talk(conn, br, tt.first) })
				second := serve(t, func(conn net.Conn, br *bufio.Reader) { talk(conn, br, tt.second) })
				var dials atomic.Int32
				c := newClient(t, Config{Hostname: "client.example", Dial: func(ctx context.Context, _ netip.Addr, to netip.AddrPort) (net.Conn, error) {
					if to == order[0] {
						return dial(ctx, netip.Addr{}, first)
					}
					if dials.Add(1); tt.dialError != nil {
						return nil, tt.dialError
					}
					return dial(ctx, netip.Addr{}, second)
				}})
				msg, rcpts := simple(t, "x\r\n")
				r := c.Deliver(t.Context(), oneHost(order...), msg, rcpts)[0]
				if r.Status != tt.want || r.Code != tt.code || r.Unreachable || int(dials.Load()) != tt.dials {
					t.Errorf("%s after %d connections over the other family", shownResult(r), dials.Load())
				}
			})
		}
	}
}
