package main

import (
	"fmt"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/ops/admin"
)

func TestQueueSummaryCountsByDomainAndReason(t *testing.T) {
	c := fourEntries(t)
	got := as[queueOverview](t, c.good("", "queue", "summary", "--json"))
	var list []string
	for _, g := range got.Groups {
		list = append(list, fmt.Sprintf("%d %s %s %s: %s", g.Entries, g.Queue, g.Domain, ownersOf(g), g.Reason))
	}
	want := []string{"1 in far.test n1: held: a rule", "1 remote far.test n1: 451 4.7.1 Từ chối tạm thời", "1 remote far.test n1: waiting for a delivery slot or for a reply",
		"1 remote wide.test n2: waiting for a delivery slot or for a reply"}
	if strings.Join(list, "\n") != strings.Join(want, "\n") || got.More || got.Queues != (admin.QueueCounts{In: 1, Remote: 3, Held: 1}) {
		t.Errorf("%+v:\n%s", got.Queues, strings.Join(list, "\n"))
	}
	out := c.good("", "queue", "summary", "--domain", "far.test", "--queue", "remote", "--limit", "1")
	if !strings.HasPrefix(out, "in: 1, local: 0, remote: 3; held: 1\n\nENTRIES") || strings.Count(out, "far.test") != 1 || strings.Contains(out, "wide.test") || !strings.Contains(out, "--limit 0 to print all") {
		t.Errorf("the table is\n%s", out)
	}
	if out := c.good("", "queue", "summary", "--domain", "none.test"); strings.Contains(out, "ENTRIES") {
		t.Errorf("of nothing the table is\n%s", out)
	}
	c.bad(exitUsage, "--limit must not be negative", "", "queue", "summary", "--limit", "-1")
}
