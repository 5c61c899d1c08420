package main

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/adminapi"
)

func (c *adminLine) dkim(args ...string) []admin.DKIMKeys {
	c.t.Helper()
	return as[[]admin.DKIMKeys](c.t, c.good("", append(append([]string{"dkim"}, args...), "--json")...))
}

// states are those of a domain's pairs, by name.
func states(list []admin.DKIMKeys) string {
	var out []string
	for _, k := range list {
		out = append(out, k.Keys+" "+k.State)
	}
	return strings.Join(out, ", ")
}

// selectors are those that sign a message of a domain's.
func (c *adminLine) selectors(s *adminapi.DKIMSigners, domain string) (out []string) {
	c.t.Helper()
	signer, err := s.Of(domain)
	if err != nil {
		c.t.Fatal(err)
	}
	if signer == nil {
		return nil
	}
	fields, err := signer.Sign(c.t.Context(), func() (io.ReadCloser, error) {
		return io.NopCloser(strings.NewReader("From: an@" + domain + "\r\n\r\nx\r\n")), nil
	})
	if err != nil {
		c.t.Fatal(err)
	}
	for _, f := range strings.Split(string(fields), "s=")[1:] {
		selector, _, _ := strings.Cut(f, ";")
		out = append(out, strings.TrimSpace(selector))
	}
	return out
}

func TestDKIMKeysFromTheFirstToTheLast(t *testing.T) {
	c := newAdminLine(t)
	c.AddAccount("an@example.test")
	signers := adminapi.NewDKIMSigners(c.View, c.secrets)
	c.bad(exitFailed, "domain add", "", "dkim", "create", "elsewhere.test")
	c.bad(exitFailed, "dkim create example.test", "", "dkim", "show", "example.test")
	c.bad(exitFailed, "dkim create example.test", "", "dkim", "rotate", "example.test")
	if got := c.selectors(signers, "example.test"); got != nil {
		t.Errorf("without keys, %v sign", got)
	}
	made := c.dkim("create", "Example.TEST")
	if states(made) != "qm202611a signs" || len(made[0].Records) != 2 || made[0].Records[0].Name != "qm202611a-rsa._domainkey.example.test" || !strings.HasPrefix(made[0].Records[1].Value, "v=DKIM1; k=ed25519; p=") {
		t.Errorf("made %+v", made)
	}
	if got := fmt.Sprint(c.selectors(signers, "example.test")); got != "[qm202611a-rsa qm202611a-ed]" {
		t.Errorf("%s sign", got)
	}
	c.bad(exitFailed, "dkim rotate example.test", "", "dkim", "create", "example.test")

	if got := states(c.dkim("rotate", "example.test", "--wait")); got != "qm202611a signs, qm202611b waits" {
		t.Errorf("new keys that wait: %s", got)
	}
	if got := fmt.Sprint(c.selectors(signers, "example.test")); got != "[qm202611a-rsa qm202611a-ed]" {
		t.Errorf("%s sign while the new keys wait", got)
	}
	if got := states(c.dkim("activate", "example.test")); got != "qm202611a retired, qm202611b signs" {
		t.Errorf("activated: %s", got)
	}
	if got := fmt.Sprint(c.selectors(signers, "example.test")); got != "[qm202611b-rsa qm202611b-ed]" {
		t.Errorf("%s sign", got)
	}
	if got := states(c.dkim("rotate", "example.test")); got != "qm202611a retired, qm202611b retired, qm202611c signs" {
		t.Errorf("rotated: %s", got)
	}
	text := c.good("", "dkim", "show", "example.test")
	for _, want := range []string{"; example.test, keys qm202611a, created 2026-11-30: retired; ", "qm202611c-ed._domainkey.example.test. IN TXT ( \"v=DKIM1; k=ed25519; p=", ": active\n"} {
		if !strings.Contains(text, want) {
			t.Errorf("%q is not in\n%s", want, text)
		}
	}
	c.bad(exitUsage, "--yes", "", "dkim", "remove", "example.test")
	if out := c.good("", "dkim", "remove", "example.test", "--keys", "qm202611a", "--yes"); !strings.Contains(out, "keys qm202611a: removed") {
		t.Errorf("remove: %q", out)
	}
	c.bad(exitFailed, "quorumail dkim show", "", "dkim", "remove", "example.test", "--keys", "qm202611a", "--yes")
	c.good("", "dkim", "remove", "example.test", "--yes")
	if got := c.dkim("show"); len(got) != 0 {
		t.Errorf("left: %s", states(got))
	}
	if got := c.selectors(signers, "example.test"); got != nil {
		t.Errorf("after their removal, %v sign", got)
	}
	// Records of the first keys may still be remembered by others: no new keys have their name.
	if got := states(c.dkim("create", "example.test")); got != "qm202611d signs" {
		t.Errorf("made again: %s", got)
	}
}

// What is done with keys is written down at all nodes, with what it is about, and stays when they are removed.
func TestDKIMChangesAreInTheLog(t *testing.T) {
	c := newAdminLine(t)
	c.AddAccount("an@example.test")
	step := func(args ...string) {
		c.Now = c.Now.Add(time.Minute)
		c.good("", args...)
	}
	step("dkim", "create", "example.test")
	step("policy", "add", "--id", "r1", "--action", "block", "--sender", "x@y.test")
	step("dkim", "rotate", "example.test", "--wait")
	step("dkim", "activate", "example.test")
	step("dkim", "activate", "example.test") // nothing to do, nothing to tell
	step("dkim", "remove", "example.test", "--keys", "qm202611a", "--yes")
	var got []string
	for _, e := range as[[]admin.AuditEvent](t, c.good("", "policy", "log", "--json")) {
		if e.Node != "n1" || e.Who != who() {
			t.Errorf("%+v", e)
		}
		got = append(got, e.Text)
	}
	want := []string{"dkim example.test: keys qm202611a removed", "dkim example.test: keys qm202611a retired", "dkim example.test: keys qm202611b activated",
		"dkim example.test: keys qm202611b created but not activated", "rule r1: block sender  x@y.test both", "dkim example.test: keys qm202611a created"}
	slices.Sort(got[1:3]) // in the same moment
	slices.Sort(want[1:3])
	if !slices.Equal(got, want) {
		t.Errorf("the log is %q, want %q", got, want)
	}
	if got := as[[]admin.AuditEvent](t, c.good("", "policy", "log", "--limit", "1", "--json")); len(got) != 1 || got[0].Text != want[0] {
		t.Errorf("the newest: %+v", got)
	}
	v := c.View()
	defer v.Close()
	if raw, err := v.Secret("dkim/example.test/qm202611a"); err != nil || strings.Contains(string(raw), "sealed") || strings.Contains(string(raw), "v=DKIM1") {
		t.Errorf("of the removed keys there stays %s (%v)", raw, err)
	}
}

func TestDKIMSaysHowLongRecordsMustStay(t *testing.T) {
	now := time.Date(2026, 11, 30, 12, 0, 0, 0, time.UTC)
	k := admin.DKIMKeys{Domain: "example.test", Keys: "qm202611a", State: admin.DKIMRetired, Until: now.Add(time.Hour)}
	if got := dkimState(k, now); !strings.HasPrefix(got, "retired; keep these records until ") {
		t.Error(got)
	}
	if got := dkimState(admin.DKIMKeys{State: admin.DKIMSigns, Trouble: "no key"}, now); got != "CANNOT SIGN: no key" {
		t.Error(got)
	}
	if got := dkimState(k, now.Add(2*time.Hour)); got != "retired; remove these records, then run: quorumail dkim remove example.test --keys qm202611a" {
		t.Error(got)
	}
}
