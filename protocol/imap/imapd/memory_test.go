package imapd

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/protocol/membudget"
)

func awaitUsed(budget *membudget.Budget, want func(int64) bool) {
	for !want(budget.Used()) {
		time.Sleep(time.Millisecond) // polls a condition
	}
}

func TestCommandsGiveTheirMemoryBack(t *testing.T) {
	budget := membudget.New(64 << 20)
	c := startServer(t, func(c *Config) { c.Memory = budget }).login()
	c.appendMessage("INBOX", strings.Repeat("X: y\r\n", 5000)+"Subject: x\r\n\r\ntext\r\n")
	for _, command := range []string{"SELECT INBOX", `LIST "" *`, "FETCH 1 (BODY[] BODY[HEADER.FIELDS (X)] BODYSTRUCTURE)", "SEARCH TEXT y",
		"SORT (SUBJECT) UTF-8 ALL", "THREAD REFS UTF-8 ALL", "NOTIFY SET (PERSONAL (MailboxName))"} {
		c.ok("a " + command)
		awaitUsed(budget, func(n int64) bool { return n == 0 })
	}
}

func TestListBeyondTheBudgetIsRefused(t *testing.T) {
	c := startServer(t, func(c *Config) { c.Memory = membudget.New(4 << 20) }).login()
	c.ok(`a LIST "" *`)
	for i := range 30 {
		c.ok(fmt.Sprintf("a CREATE %d%s%s", i, strings.Repeat("x", 900), strings.Repeat("/x", 19)))
	}
	if lines := c.do(`b LIST "" *`); len(lines) != 1 || !strings.HasPrefix(lines[0], "b NO [LIMIT]") {
		t.Errorf("%d lines, the first: %.80s", len(lines), lines[0])
	}
	c.ok("c SELECT INBOX")
}

func TestClientThatDoesNotReadLosesItsMemory(t *testing.T) {
	budget := membudget.New(8 << 20)
	c := startServer(t, func(c *Config) { c.Memory = budget }).login()
	c.appendMessage("INBOX", "Subject: x\r\n\r\n"+strings.Repeat("text\r\n", 200_000))
	c.ok("a SELECT INBOX")
	c.send("b FETCH 1 (" + strings.Repeat("BODY[] ", 60) + "UID)")
	awaitUsed(budget, func(n int64) bool { return n > 2<<20 })
	_, second := budget.Lease(t.Context(), fakeAccount+1)
	_, third := budget.Lease(t.Context(), fakeAccount+2)
	if err := second.Grow(3 << 20); err != nil {
		t.Fatal(err)
	}
	if err := third.Grow(3 << 20); err != nil {
		t.Errorf("the stalled FETCH kept its memory: %v", err)
	}
}
