package rates

import (
	"errors"
	"testing"

	"github.com/quorumail/quorumail/protocol/sharedcount"
)

func newTestRates(t *testing.T) *Counters {
	t.Helper()
	r, err := New(nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// What one node counts, the others count.
func TestRatesCountAtAllNodes(t *testing.T) {
	here, there := newTestRates(t), newTestRates(t)
	limit := func() int { return 5 }
	if r := (limited{here.accounts, limit}); !r.Take("1", 4) || r.Room("1", 2) || !r.Room("1", 1) {
		t.Error("not 5 at this node")
	}
	if r := (limited{here.addresses, limit}); !r.Take("192.0.2.1/32", 5) {
		t.Error("accounts and addresses are counted together")
	}
	for _, batch := range [][]byte{here.accounts.Export(batchBytes), here.addresses.Export(batchBytes)} {
		if err := there.Receive(batch); err != nil {
			t.Fatal(err)
		}
	}
	if r := (limited{there.accounts, limit}); r.Take("1", 2) || !r.Take("1", 1) || r.Take("1", 1) {
		t.Error("the account has not 5 at both nodes")
	}
	if r := (limited{there.addresses, limit}); r.Take("192.0.2.1/32", 1) {
		t.Error("the address has not 5 at both nodes")
	}
}

func TestNoLimitCountsNothing(t *testing.T) {
	rates := newTestRates(t)
	r := limited{rates.accounts, func() int { return 0 }}
	if !r.Room("1", 1_000_000) || !r.Take("1", 1_000_000) || rates.accounts.Count("1") != 0 {
		t.Error("0 is a limit, or is counted")
	}
}

// A newer version may send more kinds.
func TestUnknownCountsAreLeft(t *testing.T) {
	if err := newTestRates(t).Receive(sharedcount.NewExchange(200, 4).Begin(0)); !errors.Is(err, sharedcount.ErrBatch) {
		t.Error(err)
	}
}
