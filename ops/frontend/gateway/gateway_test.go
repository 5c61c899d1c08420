package gateway

import (
	"encoding/json"
	"log/slog"
	"net"
	"net/netip"
	"reflect"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorumail/quorumail/cluster/transport"
	"github.com/quorumail/quorumail/ops/admin"
)

var testFace = admin.Face{Addresses: []netip.Addr{netip.MustParseAddr("192.0.2.80")}, Ports: map[string]uint16{"smtp": 25}}

func keyOf(name string) string { return strings.Repeat(name, 32) }

// gatewayOf knows front ends of these names, which have once been ready.
func gatewayOf(names ...string) *Gateway {
	g := New(Config{NameFree: func(string) error { return nil }, Now: time.Now, Logger: slog.New(slog.DiscardHandler)})
	for _, name := range names {
		g.fronts[keyOf(name)] = &front{registration: registration{Name: name, Hostname: name + ".example.test", Face: testFace}, conns: map[net.Conn]struct{}{}}
	}
	return g
}

// Without a face the cluster would have no front end for a while, and MX would lead to the store nodes.
func TestASuccessorKeepsThePlaceInTheDNS(t *testing.T) {
	changes, err := gatewayOf("f1").makePlace(keyOf("xx"), JoinRequest{Name: "f1", Hostname: "f1.example.test"})
	if err != nil || len(changes) != 2 {
		t.Fatal(changes, err)
	}
	var r registration
	stored, _ := changes[1].Memo()
	if err := json.Unmarshal(stored.Value, &r); err != nil || !reflect.DeepEqual(r.Face, testFace) {
		t.Errorf("the successor's record is %s, %v", stored.Value, err)
	}
}

func TestTheLossOfTheLastFrontEndIsNoticed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		none, g := gatewayOf(), gatewayOf("f1", "f2")
		if g.Deserted() {
			t.Error("a node that has just started misses its front ends")
		}
		time.Sleep(2 * goneAfter) // on the clock of synctest
		g.fronts[keyOf("f2")].served = time.Now()
		if g.Deserted() || none.Deserted() {
			t.Error("mail comes in, and that is denied")
		}
		if time.Sleep(2 * goneAfter); !g.Deserted() { // on the clock of synctest
			t.Error("no mail comes in, and nobody is told")
		}
	})
}

func TestFewConnectionsMayWaitWithoutASession(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := gatewayOf("f1")
		var held atomic.Int64
		for range 2 { // the places come back
			for range 1000 {
				line, _ := net.Pipe()
				held.Add(1)
				go func() { g.serveSession(t.Context(), transport.Conn{Conn: line, From: keyOf("f1")}); held.Add(-1) }()
			}
			if synctest.Wait(); held.Load() < 100 || held.Load() > 300 {
				t.Errorf("%d connections that say nothing are held", held.Load())
			}
			time.Sleep(2 * openTime) // on the clock of synctest
		}
	})
}
