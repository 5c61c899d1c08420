package main

import (
	"slices"
	"strings"
	"testing"
)

func TestSplitDeliveryPassesOnMailThatHasNotMoved(t *testing.T) {
	t.Parallel()
	s := newGuardSite(t)
	old := newSink(t)
	s.must("domain.add", fields{"name": "moving.test"})
	s.must("dkim.create", fields{"domain": "moving.test"})
	moved, pending := s.account("moved@moving.test", nil), s.account("pending@moving.test", nil)
	s.must("domain.set", fields{"name": "moving.test", "catch_all": moved.Address})
	s.must("route.set", fields{"domain": "moving.test", "kind": "smarthost", "hosts": old.l.Addr().String(), "split_delivery": true})
	s.must("route.moved", fields{"names": []string{"Moving.test"}, "pending": true})
	s.must("route.moved", fields{"names": []string{moved.Address}})
	s.must("group.add", fields{"address": "all@moving.test", "targets": []string{moved.Address, "member@moving.test"}})

	send := func(to, subject string) {
		t.Helper()
		if err := s.receive(to, subject, "", "text"); err != nil {
			t.Fatal(err)
		}
	}
	arrival := func(at *sink, to string) (a arrived) {
		t.Helper()
		await(t, "mail for "+to, func() bool {
			all := at.all()
			i := slices.IndexFunc(all, func(a arrived) bool { return slices.Equal(a.to, []string{to}) })
			if i >= 0 {
				a = all[i]
			}
			return i >= 0
		})
		return a
	}
	inbox := func(address string) string {
		return s.must("account.show", fields{"address": address}).At("messages").String()
	}

	send("unknown@moving.test", "unknown")
	send("pending+x@moving.test", "pending")
	send("all@moving.test", "group")
	send("victim%far.test@moving.test", "a source route is left to the catch-all")
	first := arrival(old, "unknown@moving.test")
	if first.from != "sender@far.test" || !strings.Contains(first.header.Get("ARC-Seal"), "d=moving.test") || first.header.Get("Delivered-To") != "" {
		t.Errorf("the old server got the sender %q and the header %v", first.from, first.header)
	}
	arrival(old, "pending+x@moving.test")
	arrival(old, "member@moving.test")
	if got := inbox(moved.Address) + " " + inbox(pending.Address); got != "2 0" {
		t.Errorf("the moved and the pending account have %s messages, want 2 0", got)
	}

	// The old server does not know the address either, and relays the message back.
	if err := deliver(s.node.SMTP, first.from, "Unknown@moving.test", []byte("Received: by old.moving.test\r\n"+first.raw)); err != nil {
		t.Fatal(err)
	}
	if bounce := arrival(s.far, "sender@far.test"); !strings.Contains(bounce.raw, "5.1.1") || len(old.all()) != 3 {
		t.Errorf("the old server has %d messages, and the sender got:\n%s", len(old.all()), bounce.raw)
	}

	s.must("route.pending", fields{}).Is("", `["member@moving.test", "pending@moving.test"]`)
	s.must("account.show", fields{"address": pending.Address}).Is("on_old_server", "true")
	s.must("route.remove", fields{"domain": "moving.test"})
	send("unknown@moving.test", "for the catch-all")
	s.must("route.set", fields{"domain": "moving.test", "kind": "smarthost", "hosts": old.l.Addr().String(), "split_delivery": true})
	send(pending.Address, "no longer pending")
	if got := inbox(moved.Address) + " " + inbox(pending.Address); got != "3 1" {
		t.Errorf("after the migration the accounts have %s messages, want 3 1", got)
	}
}
