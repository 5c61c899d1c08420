package serving

import (
	"crypto/tls"
	"net"
	"testing"

	"github.com/quorumail/quorumail/internal/porttest"
	"github.com/quorumail/quorumail/ops/config"
)

// A client that connected to an open port would hang until the process ends.
func TestAllPortsAreClosedWhenOneIsTaken(t *testing.T) {
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	p := &Ports{Node: &config.Config{Listeners: config.Listeners{SMTP: porttest.Reserve(t).String(), LMTP: taken.Addr().String()}}}
	server := func(*tls.Config) (Server, error) { return nil, nil }
	if _, err := p.openAll([]Listener{{Name: "smtp", Server: server}, {Name: "lmtp", Server: server}}, nil); err == nil {
		t.Fatal("two programs listen at one port")
	}
	address := p.Addresses()["smtp"]
	if address == "" {
		t.Fatal("the first port was never opened")
	}
	again, err := net.Listen("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	_ = again.Close()
}
