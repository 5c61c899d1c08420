package porttest

import (
	"errors"
	"net"
	"syscall"
	"testing"
)

// No other test uses this address, so the many listeners here disturb none.
const testIP = "127.0.3.90"

func listenAndClose(t *testing.T, address string) string {
	t.Helper()
	l, err := net.Listen("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	return l.Addr().String()
}

func TestPortStaysReservedAfterItsServerStops(t *testing.T) {
	reserved := map[string]bool{}
	for range 200 {
		reserved[listenAndClose(t, ReserveAt(t, testIP).String())] = true
	}
	if len(reserved) != 200 {
		t.Errorf("200 reservations have %d ports", len(reserved))
	}
	for range 2000 {
		if address := listenAndClose(t, testIP+":0"); reserved[address] {
			t.Fatalf("another listener got %s", address)
		}
	}
	for address := range reserved {
		if _, err := net.Dial("tcp", address); !errors.Is(err, syscall.ECONNREFUSED) {
			t.Fatalf("connect to %s without a server: %v", address, err)
		}
		listenAndClose(t, address)
	}
}
