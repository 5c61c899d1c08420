package ratelimit

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/netip"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

// script is a listener that yields a connection for each nil and fails with each other error. After
// the last, it is closed.
type script []error

func (s *script) Accept() (net.Conn, error) {
	if len(*s) == 0 {
		return nil, net.ErrClosed
	}
	err := (*s)[0]
	if *s = (*s)[1:]; err != nil {
		return nil, err
	}
	c, _ := net.Pipe()
	return c, nil
}

func (*script) Close() error   { return nil }
func (*script) Addr() net.Addr { return &net.TCPAddr{} }

var discard = slog.New(slog.DiscardHandler)

func TestAcceptBacksOffAfterErrors(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		var at []int64
		err := Accept(t.Context(), &script{io.EOF, io.EOF, nil, io.EOF, nil}, discard, func(net.Conn) {
			at = append(at, time.Since(began).Milliseconds())
		})
		if !errors.Is(err, net.ErrClosed) || !slices.Equal(at, []int64{15, 20}) {
			t.Errorf("accepted after %v ms, then: %v", at, err)
		}
	})
}

func TestAcceptEndsWithItsContext(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	go cancel()
	if err := Accept(ctx, l, discard, func(net.Conn) {}); err != nil {
		t.Error(err)
	}
	if _, err := l.Accept(); !errors.Is(err, net.ErrClosed) {
		t.Errorf("the listener is still open: %v", err)
	}
}

func TestListenerRejectsOverItsLimits(t *testing.T) {
	var rejected []string
	var open, left int
	source, verdicts := &script{nil, nil, nil}, []string{"address", "", ""}
	l := &Listener{Listener: source, Max: 1,
		Enter: func(netip.Addr) (Slot, string) {
			reason := verdicts[0]
			verdicts = verdicts[1:]
			return SlotFunc(func() { left++ }), reason
		},
		Reject: func(_ net.Conn, reason string) { rejected = append(rejected, reason) },
		Count:  func(delta int) { open += delta },
	}
	c, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	if _, err := l.Accept(); err == nil || open != 1 || !slices.Equal(rejected, []string{"address", TooManyConnections}) {
		t.Errorf("%d open, rejected %v, error %v", open, rejected, err)
	}
	c.Close()
	c.Close()
	if open != 0 || left != 1 {
		t.Errorf("after closing twice: %d open, %d slots released", open, left)
	}
	*source = script{nil}
	if _, err := l.Accept(); err != nil {
		t.Errorf("no room after a close: %v", err)
	}
}
