package main

import (
	"os"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/text/encoding/unicode"

	"github.com/quorumail/quorumail/ops/admin"
)

const (
	ruledAccount = "lan@example.test"
	ruledMessage = "From: Hoa <hoa@far.test>\nTo: lan@example.test\nSubject: Hóa đơn 12\n\nx\n"
	billsScript  = "require [\"fileinto\", \"mailbox\"];\nif header :contains \"subject\" \"đơn\" { fileinto :create \"Hóa đơn\"; }\n"
)

// fromNotepad saves a text in UTF-16, with CRLF.
func (c commandLine) fromNotepad(text string) string {
	raw, _ := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(strings.ReplaceAll(text, "\n", "\r\n"))
	file := filepath.Join(c.t.TempDir(), "saved.txt")
	if err := os.WriteFile(file, []byte(raw), 0o600); err != nil {
		c.t.Fatal(err)
	}
	return file
}

func (c commandLine) tryRules(flags ...string) string {
	return c.good(ruledMessage, append([]string{"sieve", "test", ruledAccount, "-"}, flags...)...)
}

func (c commandLine) ownRules(d *devCluster) {
	t := c.t
	c.good("a good password\n", "account", "add", ruledAccount)
	hasAll(t, c.tryRules("--script", c.fromNotepad(billsScript)), "from <hoa@far.test>", `saved.txt, line 2: filed into "Hóa đơn"`)
	c.bad(exitFailed, "would fail", ruledMessage, "sieve", "test", ruledAccount, "-", "--script", c.fromNotepad(`require "fileinto"; fileinto "none";`))
	hasAll(t, c.good("", "sieve", "put", ruledAccount, "main", c.fromNotepad(billsScript)), "to activate it")
	hasAll(t, c.tryRules(), "default folder: INBOX")
	c.good("", "sieve", "activate", ruledAccount, "main")
	c.bad(exitFailed, "line 2: ", "keep;\nkep;", "sieve", "put", ruledAccount, "main", "-")
	c.bad(exitFailed, "is empty", "", "sieve", "put", ruledAccount, "main", "-")
	c.bad(exitFailed, "deactivate it first", "", "sieve", "remove", ruledAccount, "main", "-y")
	c.vacationAndForwarding(d)
	if got := c.good("", "sieve", "get", ruledAccount); got != billsScript {
		t.Errorf("the script is %q", got)
	}
	c.good("discard;", "sieve", "put", "site", "before", "-")
	hasAll(t, c.tryRules(), "site/before, line 1: discarded")
	c.good("", "sieve", "remove", "site", "before", "-y")
	c.good("", "sieve", "deactivate", ruledAccount)
	if list := as[[]admin.SieveScript](t, c.good("", "sieve", "list", ruledAccount, "--json")); len(list) != 1 || list[0].Active {
		t.Errorf("the scripts are %+v", list)
	}
}

func (c commandLine) vacationAndForwarding(d *devCluster) {
	t := c.t
	c.good("", "set", "site.time_zone", "Asia/Ho_Chi_Minh")
	c.bad(exitUsage, "invalid date", "", "vacation", "set", ruledAccount, "--until", "1/2/2099")
	c.bad(exitFailed, "is in the past", "", "vacation", "set", ruledAccount, "--until", "2020-01-02")
	c.bad(exitFailed, "not for the site", "", "forward", "set", "site", "an@example.test")
	c.good("", "vacation", "set", ruledAccount, "--text-file", c.fromNotepad("Nghỉ Tết\n"), "--until", "2099-02-28")
	c.good("", "vacation", "set", ruledAccount, "--subject", "Vắng")
	if v := as[[1]admin.Vacation](t, c.good("", "vacation", "list", "--json"))[0]; v.Text != "Nghỉ Tết\n" || !v.Until.Equal(time.Date(2099, 2, 28, 17, 0, 0, 0, time.UTC)) {
		t.Errorf("the notice is %+v", v)
	}
	for range 2 {
		c.good("", "forward", "set", ruledAccount, "an@example.test")
		hasAll(t, c.tryRules(), "filed into", "sent an auto-reply to hoa@far.test", "forwarded to an@example.test")
	}
	if got := inbox(t, d.Nodes[0], devAccount(ruledAccount, "a good password")); len(got) != 1 || countOf(got, `"an@example.test"`) != 1 {
		t.Errorf("the owner was not told once: %v", got)
	}
	hasAll(t, c.tryRules("--spam"), "no auto-reply", "not forwarded")
	c.good("", "forward", "off", ruledAccount)
	c.good("", "vacation", "off", ruledAccount)
	hasAll(t, c.good("", "vacation", "show", ruledAccount), "off", "Vắng", "Nghỉ Tết")
	hasAll(t, c.good("", "forward", "show", ruledAccount), "none")
}
