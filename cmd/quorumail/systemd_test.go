package main

import (
	"crypto/rand"
	"net"
	"strings"
	"testing"
)

// systemdSocket stands in for where a service tells systemd how it is (sd_notify(3)).
type systemdSocket struct {
	t    *testing.T
	conn net.PacketConn
}

func newSystemd(t *testing.T) systemdSocket {
	t.Helper()
	conn, err := net.ListenPacket("unixgram", "@quorumail-test-"+rand.Text())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	_ = conn.SetReadDeadline(givesUp(t))
	return systemdSocket{t, conn}
}

// variable is for the environment of the service.
func (s systemdSocket) variable() string { return "NOTIFY_SOCKET=" + s.conn.LocalAddr().String() }

// hear reads until a notification has that text in it.
func (s systemdSocket) hear(text string) {
	s.t.Helper()
	buf := make([]byte, 4096)
	for {
		n, _, err := s.conn.ReadFrom(buf)
		if err != nil {
			s.t.Fatalf("waiting for %q: %v", text, err)
		}
		if strings.Contains(string(buf[:n]), text) {
			return
		}
	}
}
