package remotetest

import "testing"

func TestFreePortNeverRepeatsWithinATest(t *testing.T) {
	seen := map[uint16]bool{}
	for range 500 {
		port := FreePort(t, "127.0.0.2").Port() // other tests are about to listen on 127.0.0.1
		if seen[port] {
			t.Fatalf("port %d was returned twice", port)
		}
		seen[port] = true
	}
}
