package main

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/cluster/clustertest"
	"github.com/quorumail/quorumail/ops/admin"
)

// spaceSite has an account and a removed account, with about 1 MiB of mail each.
type spaceSite struct{ *guardSite }

func newSpaceSite(t *testing.T) spaceSite {
	s := spaceSite{newGuardSite(t)}
	for _, address := range []string{"stays@example.test", "gone@example.test"} {
		s.account(address, nil)
		var body strings.Builder
		for range 32 << 10 {
			fmt.Fprintf(&body, "%x%x%x%x\r\n", rand.Uint64(), rand.Uint64(), rand.Uint64(), rand.Uint64())
		}
		if err := s.receive(address, "large", "", body.String()); err != nil {
			t.Fatal(err)
		}
	}
	s.must("account.remove", fields{"address": "gone@example.test"})
	return s
}

func (s spaceSite) run(line string, status int, want string) []byte {
	s.t.Helper()
	r := s.cli(0, strings.Fields(line)...)
	if r.exit != status || !strings.Contains(r.output, want) {
		s.t.Fatalf("%s: exit status %d, want %d and %q:\n%s", line, r.exit, status, want, r.output)
	}
	return []byte(r.output)
}

func (s spaceSite) report() (report admin.Space) {
	s.t.Helper()
	if err := json.Unmarshal(s.run("space --json", 0, ""), &report); err != nil {
		s.t.Fatal(err)
	}
	return report
}

func TestSpacePurgesOnlyOnRequest(t *testing.T) {
	s := newSpaceSite(t)
	s.run("space", 0, "gone@example.test (removed)")
	s.run("space --purge --dry-run", 0, "1 removed account")
	s.run("space --purge", 2, "add --yes")
	s.run("space --free --until 1d", 2, "--until needs --purge")
	s.run("space --purge --until 1d --dry-run", 0, "no deleted mail to purge")
	if mail := s.report().Mail; mail.RemovedAccountsBytes < 1e6 || mail.MailboxesBytes < 1e6 {
		t.Errorf("got %+v", mail)
	}
}

func TestSpacePurgeFreesTheDisk(t *testing.T) {
	clustertest.OnlyLong(t, "waits for the grace period of a sweep")
	s := newSpaceSite(t)
	s.run("space --free", 0, "FREED") // and leaves the removed account
	before := s.report().Nodes[0]
	s.run("space --purge --yes", 0, "Permanently deleted 1 removed account")
	after := s.report()
	freed := before.BodiesBytes - after.Nodes[0].BodiesBytes - after.Nodes[0].UncompactedBytes
	if freed < 1e6 || after.Mail.RemovedAccountsBytes+after.Mail.UnreferencedBytes > 0 || after.Mail.MailboxesBytes < 1e6 {
		t.Errorf("freed %d bytes: %+v", freed, after)
	}
	s.run("audit", 0, "undelete.purge")
}
