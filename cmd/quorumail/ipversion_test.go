package main

import (
	"strings"
	"testing"
)

func TestMailWaitsForAnAllowedIPVersion(t *testing.T) {
	t.Parallel()
	s := newGuardSite(t)
	s.must("alias.add", fields{"address": "out@example.test", "targets": []string{"someone@far.test"}})
	s.set("delivery.ip_version", "ipv6")
	if err := s.receive("out@example.test", "waits", "", "text"); err != nil {
		t.Fatal(err)
	}
	await(t, "the message to be deferred", func() bool {
		return strings.Contains(s.must("queue.list", fields{}).String(), "delivery.ip_version")
	})
	s.set("delivery.ip_version", "prefer-ipv6")
	s.must("queue.act", fields{"action": "retry"})
	await(t, "delivery over IPv4", func() bool { return len(s.far.all()) == 1 })
}
