package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/text/encoding/unicode"

	"github.com/quorumail/quorumail/ops/admin"
)

func TestPolicyRules(t *testing.T) {
	c := newAdminLine(t)
	id := as[admin.Rule](t, c.good("", "policy", "add", "--action", "block", "--client", "192.0.2.0/24", "--json")).ID
	if len(id) != 5 {
		t.Errorf("the rule's id is %q", id)
	}
	c.good("", "policy", "add", "--id", "bonus", "--action", "hold", "--header", "Subject", "--contains", "tiền thưởng", "--direction", "in", "--note", "spam of the week")
	c.good("", "policy", "add", "--id", "friend", "--action", "allow", "--sender", "*@friend.test", "--position", "1")
	c.bad(exitFailed, "invalid rule: invalid client \"192.0.2.0/99\"", "", "policy", "add", "--action", "block", "--client", "192.0.2.0/99")
	c.bad(exitFailed, "the note must be one line", "", "policy", "add", "--action", "block", "--client", "192.0.2.0/24", "--note", "a\nb")
	c.bad(exitFailed, "use allow, allow-attachments, block, hold, tag or defer", "", "policy", "add", "--action", "burn", "--sender", "x@y.test")
	c.bad(exitFailed, "policy set", "", "policy", "add", "--id", "bonus", "--action", "block", "--sender", "x@y.test")
	c.bad(exitUsage, "needs a matching --contains", "", "policy", "add", "--action", "block", "--header", "Subject")
	c.bad(exitUsage, "a rule needs --action", "", "policy", "add", "--action", "block")
	c.bad(exitUsage, "nothing to change", "", "policy", "set", "bonus")
	c.bad(exitFailed, "quorumail policy list", "", "policy", "set", "none", "--disabled")

	list := as[[]admin.Rule](t, c.good("", "policy", "list", "--json"))
	if len(list) != 3 || list[0].ID != "friend" || list[1].ID != id || list[2].ID != "bonus" || list[2].ChangedBy != who() {
		t.Errorf("in their order: %+v", list)
	}
	c.good("", "policy", "set", "bonus", "--action", "tag", "--disabled")
	if r := as[[]admin.Rule](t, c.good("", "policy", "list", "--json"))[2]; r.Action != "tag" || !r.Disabled || r.Pattern != "tiền thưởng" || r.Direction != "in" {
		t.Errorf("changed: %+v", r)
	}
	table := c.good("", "policy", "list")
	if !strings.HasPrefix(table, "ID ") || !strings.Contains(table, "tag (disabled)  in         header Subject  tiền thưởng") {
		t.Errorf("the table is\n%s", table)
	}
	c.good("", "policy", "remove", id, "--yes")
	c.bad(exitFailed, "not found", "", "policy", "remove", id, "--yes")

	log := as[[]admin.AuditEvent](t, c.good("", "policy", "log", "--json"))
	if len(log) != 5 || log[0].Text != "rule "+id+" removed" || log[0].Node != "n1" || log[0].Who != who() {
		t.Errorf("log: %+v", log)
	}
	if last := as[[]admin.AuditEvent](t, c.good("", "policy", "log", "--limit", "1", "--json")); len(last) != 1 || last[0] != log[0] {
		t.Errorf("the newest: %+v", last)
	}
}

func TestPolicyRuleOfSeveralConditions(t *testing.T) {
	c := newAdminLine(t)
	r := as[admin.Rule](t, c.good("", "policy", "add", "--id", "both", "--action", "hold", "--sender", "*@there.test", "--subject", "tiền thưởng", "--header", "X-Mailer", "--contains", "bulk", "--json"))
	want := []admin.RuleCondition{{Field: "sender", Pattern: "*@there.test"}, {Field: "subject", Pattern: "tiền thưởng"}, {Field: "header", Header: "X-Mailer", Pattern: "bulk"}}
	if r.Field != "all" || !slices.Equal(r.Conditions, want) {
		t.Errorf("made: %+v", r)
	}
	if table := c.good("", "policy", "list"); !strings.Contains(table, "sender and subject and header X-Mailer  *@there.test and tiền thưởng and bulk") {
		t.Errorf("the table is\n%s", table)
	}
	for mail, verdict := range map[string]string{
		"X-Mailer: bulk 1.0\r\n" + bonusMail: "hold",
		bonusMail:                            "accept",
		"X-Mailer: bulk 1.0\r\nFrom: x@there.test\r\nSubject: x\r\n\r\nHello": "accept",
	} {
		if got := as[admin.RuleVerdict](t, c.good(mail, "policy", "test", "-", "--from", "x@there.test", "--json")); got.Verdict != verdict {
			t.Errorf("%q: %+v", mail, got)
		}
	}
	c.good("", "policy", "set", "both", "--disabled")
	if r := as[[]admin.Rule](t, c.good("", "policy", "list", "--json"))[0]; !r.Disabled || !slices.Equal(r.Conditions, want) {
		t.Errorf("what a rule looks at stays: %+v", r)
	}
	c.good("", "policy", "set", "both", "--body", "x")
	if r := as[[]admin.Rule](t, c.good("", "policy", "list", "--json"))[0]; r.Field != "body" || r.Pattern != "x" || len(r.Conditions) != 1 {
		t.Errorf("what it looks at is named anew: %+v", r)
	}
	twice := as[admin.Rule](t, c.good("", "policy", "add", "--action", "tag", "--body", "a", "--body", "b", "--json"))
	if len(twice.Conditions) != 2 {
		t.Errorf("one flag twice: %+v", twice)
	}
	c.bad(exitFailed, `invalid client "x": use`, "", "policy", "add", "--action", "block", "--body", "x", "--client", "x")
	c.bad(exitUsage, "needs a matching --contains", "", "policy", "add", "--action", "block", "--header", "a", "--contains", "x", "--contains", "y")
	if log := c.good("", "policy", "log", "--limit", "100"); !strings.Contains(log, "sender *@there.test  and subject tiền thưởng  and header:X-Mailer bulk") {
		t.Errorf("the log is\n%s", log)
	}
}

const bonusMail = "From: x@there.test\r\nSubject: =?UTF-8?B?VGnhu4FuIHRoxrDhu59uZw==?=\r\n\r\nHello\r\n"

func TestPolicyTestSaysWhatWouldHappen(t *testing.T) {
	c := newAdminLine(t)
	c.good("", "policy", "add", "--id", "bonus", "--action", "block", "--subject", "tien thuong", "--reply", "No lotteries here")
	c.good("", "policy", "add", "--id", "off", "--action", "block", "--body", "hello", "--disabled")
	c.good("", "policy", "add", "--id", "net", "--action", "hold", "--client", "192.0.2.0/24", "--direction", "in")
	file := filepath.Join(t.TempDir(), "letter.eml")
	if err := os.WriteFile(file, []byte(bonusMail), 0o600); err != nil {
		t.Fatal(err)
	}
	got := as[admin.RuleVerdict](t, c.good("", "policy", "test", file, "--client", "192.0.2.9", "--from", "x@there.test", "--to", "an@example.test", "--json"))
	if got.Verdict != "reject" || got.Reply != "No lotteries here" || len(got.Matches) != 2 || got.Matches[0].ID != "bonus" || got.Matches[0].Excerpt != "Tiền thưởng" || !got.Matches[1].Counts {
		t.Errorf("verdict %+v", got)
	}
	c.good("", "policy", "add", "--id", "friend", "--action", "allow", "--sender", "x@there.test", "--position", "1")
	text := c.good(bonusMail, "policy", "test", "-", "--from", "x@there.test")
	if !strings.Contains(text, "no (allowed by an earlier rule)") || !strings.Contains(text, "verdict: accept\n") {
		t.Errorf("allowed:\n%s", text)
	}
	if out := c.good("Subject: hello\r\n\r\nhello\r\n", "policy", "test", "-", "--client", "192.0.2.9", "--direction", "out"); out != "no rule matches\nverdict: accept\n" {
		t.Errorf("nothing to say: %q", out)
	}
	c.good("", "policy", "set", "friend", "--disabled")
	c.good("", "policy", "add", "--id", "mark", "--action", "tag", "--sender", "*@there.test")
	if out := c.good(bonusMail, "policy", "test", "-", "--from", "x@there.test"); !strings.HasSuffix(out, "verdict: reject, with the reply: No lotteries here\n") {
		t.Errorf("nothing is put on top of what is refused:\n%s", out)
	}
	c.bad(exitUsage, "is a directory", "", "policy", "test", t.TempDir())
	c.bad(exitUsage, "standard input is empty", "", "policy", "test", "-")
	c.bad(exitUsage, "such as 192.0.2.7", bonusMail, "policy", "test", "-", "--client", "192.0.2")
	c.bad(exitFailed, "no such file", "", "policy", "test", filepath.Join(t.TempDir(), "none.eml"))
	c.bad(exitUsage, `"in" or "out"`, bonusMail, "policy", "test", "-", "--direction", "up")
}

// Messages are saved by all kinds of editors and mail programs.
func TestPolicyTestReadsSavedMessages(t *testing.T) {
	c := newAdminLine(t)
	c.good("", "policy", "add", "--action", "block", "--subject", "tiền thưởng", "--body", "hóa đơn")
	const mail = "From: x@there.test\r\nSubject: =?UTF-8?B?VGnhu4FuIHRoxrDhu59uZw==?=\r\nContent-Type: text/plain; charset=utf-8\r\n\r\nHóa đơn\r\nhello\r\n"
	encode := func(order unicode.Endianness, s string) string {
		out, err := unicode.UTF16(order, unicode.IgnoreBOM).NewEncoder().String(s)
		if err != nil {
			t.Fatal(err)
		}
		return out
	}
	for name, raw := range map[string]string{
		"as it came":                mail,
		"UTF-8 with a mark":         "\ufeff" + mail,
		"UTF-16":                    encode(unicode.LittleEndian, "\ufeff"+mail),
		"UTF-16, big end first":     encode(unicode.BigEndian, "\ufeff"+mail),
		"without a mark":            encode(unicode.LittleEndian, mail),
		"big end, without a mark":   encode(unicode.BigEndian, mail),
		"LF":                        strings.ReplaceAll(mail, "\r\n", "\n"),
		"CR":                        strings.ReplaceAll(mail, "\r\n", "\r"),
		"CR CR LF":                  strings.ReplaceAll(mail, "\r\n", "\r\r\n"),
		"with empty lines above it": "\n\r\n" + mail,
		"of an mbox":                "From x@there.test Mon Dec 21 10:00:00 2026\n" + mail,
	} {
		file := filepath.Join(t.TempDir(), "letter.eml")
		if err := os.WriteFile(file, []byte(raw), 0o600); err != nil {
			t.Fatal(err)
		}
		for _, from := range []string{file, "-"} {
			if got := as[admin.RuleVerdict](t, c.good(raw, "policy", "test", from, "--json")); got.Verdict != "reject" {
				t.Errorf("%s, read from %s: %+v", name, from, got)
			}
		}
	}
	for _, raw := range []string{"%PDF-1.4\n1 0 obj", "\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1" + strings.Repeat("\x00", 100), "Dear all,\n\nhello", "\xff\xfe\x00\x00F\x00\x00\x00r\x00\x00\x00", "\n\x89PNG\r\n\x1a\n\x00\x00\x00\rIHDR"} {
		c.bad(exitUsage, "standard input is not an email message: it does not begin with header fields", raw, "policy", "test", "-")
	}
	empty := filepath.Join(t.TempDir(), "empty.eml")
	if err := os.WriteFile(empty, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	c.bad(exitUsage, "is empty", "", "policy", "test", empty)
}

// A pipe with a name, as a shell makes of <(zcat letter.gz), can be read only once.
func TestPolicyTestReadsAPipe(t *testing.T) {
	c := newAdminLine(t)
	c.good("", "policy", "add", "--action", "block", "--subject", "tien thuong")
	c.good("", "policy", "add", "--action", "block", "--body", "hello")
	pipe := filepath.Join(t.TempDir(), "pipe")
	if err := syscall.Mkfifo(pipe, 0o600); err != nil {
		t.Skip(err)
	}
	written := make(chan error, 1)
	go func() { written <- os.WriteFile(pipe, []byte(bonusMail), 0o600) }()
	if got := as[admin.RuleVerdict](t, c.good("", "policy", "test", pipe, "--json")); len(got.Matches) != 2 {
		t.Errorf("verdict %+v", got)
	}
	if err := <-written; err != nil {
		t.Error(err)
	}
}

// What a rule looks for may have white space of any kind; the table stays one.
func TestPolicyListIsOneLineARule(t *testing.T) {
	c := newAdminLine(t)
	c.good("", "policy", "add", "--action", "block", "--body", "dòng 1\ndòng 2")
	if out := c.good("", "policy", "list"); strings.Count(out, "\n") != 2 {
		t.Errorf("the table is\n%s", out)
	}
}

func TestRoutes(t *testing.T) {
	c := newAdminLine(t)
	c.AddAccount("an@example.test")
	c.good("the smarthost's secret\n", "route", "set", "*", "--smarthost", "mail.isp.test:587", "--tls", "verify", "--user", "site", "--password-stdin")
	c.good("", "route", "set", "*.INVALID", "--reject", "There is no such domain")
	c.good("", "route", "set", "partner.test", "--mx", "--tls", "encrypt")
	list := as[[]admin.Route](t, c.good("", "route", "list", "--json"))
	if len(list) != 3 || list[0].Domain != "*" || list[0].Hosts != "mail.isp.test:587" || !list[0].Password || list[0].User != "site" || list[1].Domain != "*.invalid" || list[2].Kind != "mx" {
		t.Errorf("routes %+v", list)
	}
	// The password is nowhere to be seen: not in what is listed, not in the log, not in the replicated state.
	shown := c.good("", "route", "list") + c.good("", "route", "list", "--json") + c.good("", "policy", "log", "--json")
	v := c.View()
	records, err := v.Routes()
	v.Close()
	if err != nil {
		t.Fatal(err)
	}
	if strings.Contains(shown+string(records[0].Password), "smarthost's secret") {
		t.Errorf("the password is shown:\n%s", shown)
	}
	if got, err := c.secrets.Open("route/*", records[0].Password); err != nil || string(got) != "the smarthost's secret" {
		t.Errorf("opened it is %q (%v)", got, err)
	}
	c.bad(exitFailed, "could be sent unencrypted", "x\n", "route", "set", "b.test", "--smarthost", "mail.isp.test", "--tls", "none", "--user", "site", "--password-stdin")
	c.bad(exitFailed, "is a local domain", "", "route", "set", "example.test", "--discard")
	c.bad(exitFailed, "must not begin with a status code", "", "route", "set", "b.test", "--reject", "550 5.7.1 go away")
	c.bad(exitFailed, "use example.org", "", "route", "set", "b c", "--discard")
	c.bad(exitFailed, "TLS", "", "route", "set", "b.test", "--mx", "--tls", "maybe")
	c.bad(exitUsage, "give exactly one of", "", "route", "set", "b.test", "--mx", "--discard")
	c.bad(exitUsage, "requires --user", "x\n", "route", "set", "b.test", "--mx", "--password-stdin")
	c.good("", "route", "remove", "*.invalid", "--yes")
	c.bad(exitFailed, "not found", "", "route", "remove", "*.invalid", "--yes")
}

func TestAliasToAnotherSystemSaysSo(t *testing.T) {
	c := newAdminLine(t)
	c.AddAccount("an@example.test")
	if out := c.good("", "alias", "add", "info@example.test", "an@example.test", "an@elsewhere.test"); out != "info@example.test: created\nforwards mail to external addresses: an@elsewhere.test\n" {
		t.Errorf("add: %q", out)
	}
	if out := c.good("", "alias", "set", "info@example.test", "--remove", "an@elsewhere.test"); out != "info@example.test: updated\n" {
		t.Errorf("set: %q", out)
	}
}

func TestPolicyTestMatchesAliasDomains(t *testing.T) {
	c := newAdminLine(t)
	c.good("", "domain", "add", "primary.test")
	c.good("", "domain", "add", "alias.test", "--alias-of", "primary.test")
	c.good("", "policy", "add", "--action", "block", "--sender", "an@primary.test")
	if got := as[admin.RuleVerdict](t, c.good(bonusMail, "policy", "test", "-", "--from", "an@alias.test", "--json")); got.Verdict != "reject" {
		t.Errorf("verdict %+v", got)
	}
}
