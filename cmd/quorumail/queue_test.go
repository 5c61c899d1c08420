package main

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state/statetest"
	"github.com/quorumail/quorumail/store/storepb"
)

// fourEntries is a state with three messages that wait: two of n1's, one of n2's.
func fourEntries(t *testing.T) *adminLine {
	c := newAdminLine(t)
	c.Send(statetest.Queued{ID: "q1", From: "an@example.test", To: statetest.RemoteEntries("a@far.test", "b@far.test")})
	c.Attempt(1, 1, &storepb.QueueOutcome{Result: uint32(store.AttemptDeferred), Code: 451, Status: "4.7.1", Reason: "Từ chối tạm thời", Peer: "mx.far.test", DueUnixMs: c.Now.Add(time.Hour).UnixMilli()})
	c.Now = c.Now.Add(30 * time.Minute)
	c.Send(statetest.Queued{ID: "q2", From: "", Server: statetest.ServerB, To: statetest.RemoteEntries("a@wide.test")})
	c.Send(statetest.Queued{ID: "q3", From: "bulk@example.test", To: []*storepb.QueueEntry{{Queue: uint32(store.QueueIn), Address: "c@far.test", Held: true, Reason: "a rule"}}})
	c.Now = c.Now.Add(30 * time.Minute)
	return c
}

func recipients(list []admin.QueueEntry) (out []string) {
	for _, e := range list {
		out = append(out, e.QueueID+" "+e.Recipient)
	}
	return out
}

// queueJSON is what "queue list --json" prints.
type queueJSON struct {
	Queues  admin.QueueCounts  `json:"queues"`
	Entries []admin.QueueEntry `json:"entries"`
	More    bool               `json:"more"`
}

func TestQueueListChoosesEntries(t *testing.T) {
	c := fourEntries(t)
	for _, tt := range []struct {
		flags string
		want  string
	}{
		{"", "q1 a@far.test,q1 b@far.test,q2 a@wide.test,q3 c@far.test"},
		{"--queue in", "q3 c@far.test"},
		{"--queue local", ""},
		{"--sender AN@example.test", "q1 a@far.test,q1 b@far.test"},
		{"--sender *@example.test", "q1 a@far.test,q1 b@far.test,q3 c@far.test"},
		{"--sender <>", "q2 a@wide.test"},
		{"--recipient a@*", "q1 a@far.test,q2 a@wide.test"},
		{"--domain FAR.test --queue remote", "q1 a@far.test,q1 b@far.test"},
		{"--older-than 45m", "q1 a@far.test,q1 b@far.test"},
		{"--older-than 1d", ""},
		{"--reason tu_choi", "q1 a@far.test"}, // without its marks; _ is a space here
		{"--held", "q3 c@far.test"},
		{"--owner n2", "q2 a@wide.test"},
		{"--owner " + statetest.ServerA + " --queue remote", "q1 a@far.test,q1 b@far.test"},
		{"q1 q3", "q1 a@far.test,q1 b@far.test,q3 c@far.test"},
		{"q3 --domain wide.test", ""},
		{"none", ""},
	} {
		args := []string{"queue", "list", "--json"}
		for _, f := range strings.Fields(tt.flags) {
			args = append(args, strings.ReplaceAll(f, "_", " "))
		}
		got := as[queueJSON](t, c.good("", args...))
		if list := strings.Join(recipients(got.Entries), ","); list != tt.want || got.More {
			t.Errorf("%s: %s, want %s", tt.flags, list, tt.want)
		}
		if got.Queues != (admin.QueueCounts{In: 1, Remote: 3, Held: 1}) {
			t.Errorf("%s: the queues count %+v", tt.flags, got.Queues)
		}
	}
	c.bad(exitFailed, "choose in, local or remote", "", "queue", "list", "--queue", "out")
	c.bad(exitFailed, "quorumail status", "", "queue", "list", "--owner", "n9")
	c.bad(exitFailed, "*@example.org", "", "queue", "list", "--sender", "example")
	c.bad(exitUsage, `--older-than: "long" is not a valid duration`, "", "queue", "list", "--older-than", "long")
}

func TestQueueListIsCutAtItsLimitAndGoesOn(t *testing.T) {
	c := fourEntries(t)
	got := as[queueJSON](t, c.good("", "queue", "list", "--json", "--limit", "1"))
	if len(got.Entries) != 1 || !got.More {
		t.Errorf("with a limit of 1: %+v", got)
	}
	// The pieces that the node hands out, one entry each, are the whole list together, each entry once.
	var all []string
	for from := (admin.QueuePlace{}); ; {
		var piece admin.QueueList
		c.ask("queue.list", admin.QueueListRequest{From: from, Limit: 1}, &piece)
		all = append(all, recipients(piece.Entries)...)
		if piece.Next == nil {
			break
		}
		from = *piece.Next
	}
	if want := []string{"q1 a@far.test", "q1 b@far.test", "q2 a@wide.test", "q3 c@far.test"}; !slices.Equal(all, want) {
		t.Errorf("in pieces: %v, want %v", all, want)
	}
}

func TestQueueTable(t *testing.T) {
	c := fourEntries(t)
	var piece admin.QueueList
	c.ask("queue.list", admin.QueueListRequest{}, &piece)
	var out bytes.Buffer
	p := queuePrinter{out: &out, now: c.Now}
	if err := p.print(piece); err != nil {
		t.Fatal(err)
	}
	if err := p.printEnd(true); err != nil {
		t.Fatal(err)
	}
	want := `in: 1, local: 0, remote: 3; held: 1

QUEUE-ID  QUEUE   SIZE  AGE    TRIES  NEXT  OWNER  SENDER               RECIPIENT    REASON
q1        remote  18 B  1h00m  1      now   n1     <an@example.test>    a@far.test   mx.far.test: 451 4.7.1 Từ chối tạm thời
q1        remote  18 B  1h00m  0      now   n1     <an@example.test>    b@far.test   waiting for a delivery slot or for a reply
q2        remote  18 B  30m00s  0      now   n2     <>                   a@wide.test  waiting for a delivery slot or for a reply
q3        in      18 B  30m00s  0      held  n1     <bulk@example.test>  c@far.test   a rule

There may be more entries; use --limit 0 to list all.
`
	squeeze := func(s string) string {
		lines := strings.Split(s, "\n")
		for i, l := range lines {
			lines[i] = strings.Join(strings.Fields(l), " ")
		}
		return strings.Join(lines, "\n")
	}
	if got := out.String(); squeeze(got) != squeeze(want) {
		t.Errorf("the table is\n%s\nwant\n%s", got, want)
	}
}

func TestQueueTextIsHarmlessOnATerminal(t *testing.T) {
	row := queueRow(admin.QueueEntry{Sender: "a\x1b[2J@b.test", Recipient: "c@d.test", Reason: "x\u202ey\r\n"}, time.Time{})
	if line := strings.Join(row, " "); strings.ContainsAny(line, "\x1b\u202e\r\n") {
		t.Errorf("it would be obeyed: %q", line)
	}
}

func TestQueueShowTellsEverything(t *testing.T) {
	c := fourEntries(t)
	got := as[admin.QueueShow](t, c.good("", "queue", "show", "q1", "--json"))
	if len(got.Messages) != 1 || got.Trace == nil {
		t.Fatalf("shown: %+v", got)
	}
	m := got.Messages[0]
	if m.Sender != "an@example.test" || m.MessageID != "<q1@there.test>" || m.Client != "192.0.2.7" || m.Ret != "HDRS" || !m.EightBit || len(m.Entries) != 2 {
		t.Errorf("message %+v", m)
	}
	if e := m.Entries[0]; e.Code != 451 || e.Status != "4.7.1" || e.Peer != "mx.far.test" || e.Attempts != 1 || e.Owner != "n1" || e.OwnerID != statetest.ServerA || !e.Next.Equal(c.Now) {
		t.Errorf("entry %+v", e)
	}
	var kinds []string
	for _, e := range got.Trace.Events {
		kinds = append(kinds, e.Kind)
	}
	if want := []string{"accepted", "deferred"}; !slices.Equal(kinds, want) {
		t.Errorf("trace %v, want %v", kinds, want)
	}
	text := c.good("", "queue", "show", "q1")
	for _, want := range []string{"message id:  <q1@there.test>\n", "requires:    8BITMIME\n", "recipient:   a@far.test\n", "mx.far.test: 451 4.7.1", "n1 (" + statetest.ServerA + ")", "message q1\n"} {
		if !strings.Contains(text, want) {
			t.Errorf("%q is not in\n%s", want, text)
		}
	}
	c.bad(exitFailed, "quorumail trace", "", "queue", "show", "q9")
}

func TestQueueActions(t *testing.T) {
	c := fourEntries(t)
	if out := c.good("", "queue", "hold", "q1", "--recipient", "b@far.test", "--note", "is it spam?"); out != "1 entry held\n" {
		t.Errorf("hold: %q", out)
	}
	if e := c.Entry(1, 2); !e.Held || e.Reason != "is it spam?" || c.Entry(1, 1).Held {
		t.Errorf("held: %v", e)
	}
	if out := c.good("", "queue", "retry", "q1"); out != "1 entry scheduled for immediate retry\nskipped: 1 that are held (see \"quorumail queue release\"), being delivered, or unsubmitted calendar messages\n" {
		t.Errorf("retry: %q", out)
	}
	if e := c.Entry(1, 1); e.DueUnixMs != c.Now.UnixMilli() {
		t.Errorf("due at %d, want now, %d", e.DueUnixMs, c.Now.UnixMilli())
	}
	if out := c.good("", "queue", "release", "--held", "--yes"); out != "2 entries released\n" {
		t.Errorf("release: %q", out)
	}
	if out := c.good("", "queue", "bounce", "--recipient", "a@wide.test", "--reason", "gone"); !strings.HasPrefix(out, "1 entry bounced") {
		t.Errorf("bounce: %q", out)
	}
	if e := c.Entry(2, 1); e.Notice != uint32(store.NoticeFailed) || e.Reason != "returned by the administrator: gone" {
		t.Errorf("bounced: %v", e)
	}
	c.bad(exitFailed, "no queued messages match the filter", "", "queue", "delete", "--domain", "nowhere.test", "--yes")
	c.bad(exitUsage, "--yes", "", "queue", "delete", "q3")
	if out := c.good("", "queue", "delete", "q3", "--yes"); out != "1 entry deleted\n" {
		t.Errorf("delete: %q", out)
	}
	c.bad(exitFailed, "quorumail trace q3", "", "queue", "delete", "q3", "--yes")
	trace := as[[]admin.Trace](t, c.good("", "trace", "q1", "--json"))
	events := trace[0].Events
	if last := events[len(events)-1]; last.Kind != "released" || last.Text != who() {
		t.Errorf("the trace ends with %+v", last)
	}
}

// Whatever is about several messages that nobody named asks first, and says how much it is about.
func TestQueueActionsAskBeforeTheyHitMuch(t *testing.T) {
	c := fourEntries(t)
	c.bad(exitUsage, "hold: 3 entries of 2 messages: add --yes", "", "queue", "hold", "--domain", "far.test")
	c.bad(exitUsage, "release: 4 entries of 3 messages: add --yes", "", "queue", "release", "--recipient", "*")
	c.bad(exitUsage, "no messages selected", "", "queue", "bounce", "--reason", "all of it", "--yes")
	if out := c.good("", "queue", "flush", "--domain", "wide.test"); out != "1 entry scheduled for immediate retry\n" {
		t.Errorf("flush of one message: %q", out)
	}
	if out := c.good("", "queue", "flush"); !strings.HasPrefix(out, "3 entries scheduled for immediate retry\nskipped: 1 ") {
		t.Errorf("flush: %q", out)
	}
}

// A script whose variable was not set must not hit all that waits.
func TestEmptyFlagsChooseNothing(t *testing.T) {
	c := fourEntries(t)
	for _, args := range [][]string{{"flush", "--domain", ""}, {"delete", "--domain", "far.test", "--sender", " ", "--yes"}, {"retry", "--older-than", ""}, {"list", "--reason", ""},
		{"bounce", "--domain", "far.test", "--last-reason", "", "--yes"}} {
		c.bad(exitUsage, "is empty: give a value or omit the flag", "", append([]string{"queue"}, args...)...)
	}
}

// What a list shows as the reason is what --reason finds, status codes and servers too; a note on what is held is nobody's answer.
func TestQueueReasonIsWhatTheListShows(t *testing.T) {
	c := fourEntries(t)
	for reason, want := range map[string]string{"451 4.7.1": "[q1 a@far.test]", "MX.far.test:": "[q1 a@far.test]", "4.7.9": "[]"} {
		if got := fmt.Sprint(recipients(as[queueJSON](t, c.good("", "queue", "list", "--json", "--reason", reason)).Entries)); got != want {
			t.Errorf("%s: %s, want %s", reason, got, want)
		}
	}
	c.good("", "queue", "hold", "q1", "--note", "chờ kiểm tra")
	if out := c.good("", "queue", "list", "q1"); strings.Contains(out, "mx.far.test:") || strings.Count(out, "  chờ kiểm tra\n") != 2 {
		t.Errorf("held:\n%s", out)
	}
}

func TestQueueListSaysThatNothingFits(t *testing.T) {
	c := fourEntries(t)
	if out := c.good("", "queue", "list", "--domain", "nowhere.test"); !strings.Contains(out, "remote: 3") || !strings.HasSuffix(out, "\nNo queued messages match the filter.\n") {
		t.Errorf("%s", out)
	}
	if out := newAdminLine(t).good("", "queue", "list"); strings.Contains(out, "Nothing") {
		t.Errorf("empty queues: %s", out)
	}
}

// A list that comes in pieces is one table: columns do not jump, whatever is wide in a later piece.
func TestQueueTableKeepsItsColumns(t *testing.T) {
	var out bytes.Buffer
	p := queuePrinter{out: &out}
	for _, address := range []string{"người.nhận.rất.dài@thư-điện-tử.test", "用户@例え.test", "a@b.test"} {
		if err := p.print(admin.QueueList{Entries: []admin.QueueEntry{{QueueID: "q", Sender: "a@b.test", Recipient: address, Reason: "WHY"}}}); err != nil {
			t.Fatal(err)
		}
	}
	column := -1
	for line := range strings.Lines(out.String()) {
		before, _, ok := strings.Cut(line, "WHY")
		if !ok {
			continue
		}
		if at := screenWidth(before); column >= 0 && at != column {
			t.Errorf("a reason begins in column %d, one before it in %d:\n%s", at, column, out.String())
		} else {
			column = at
		}
	}
}

// An entry that ended between the look and the command is counted, and keeps nothing else from being done.
func TestQueueActionTellsWhatIsGone(t *testing.T) {
	c := fourEntries(t)
	c.Before = func(*storepb.Command) {
		c.Attempt(1, 1, &storepb.QueueOutcome{Result: uint32(store.AttemptDelivered), Code: 250})
	}
	if out := c.good("", "queue", "retry", "q1"); out != "1 entry scheduled for immediate retry\nno longer in the queue: 1\n" {
		t.Errorf("retry: %q", out)
	}
}

// More entries than one command may be about are done by several, each once; what comes in meanwhile is left alone.
func TestQueueActionsComeInBatches(t *testing.T) {
	c := newAdminLine(t)
	var to []string
	for i := range 400 {
		to = append(to, fmt.Sprintf("u%d@far.test", i))
	}
	for i := range 3 {
		c.Send(statetest.Queued{ID: fmt.Sprint("q", i), From: "bulk@example.test", To: statetest.RemoteEntries(to...)})
	}
	largest, commands := 0, 0
	var watch func(*storepb.Command)
	watch = func(cmd *storepb.Command) {
		commands++
		largest = max(largest, len(cmd.GetQueueAdmin().GetRefs()))
		if commands == 1 {
			c.Send(statetest.Queued{ID: "late", From: "bulk@example.test", To: statetest.RemoteEntries("late@far.test")})
		}
		c.Before = watch
	}
	c.Before = watch
	if out := c.good("", "queue", "delete", "--sender", "bulk@example.test", "--yes"); out != "1200 entries deleted\n" {
		t.Errorf("delete: %q", out)
	}
	if commands != 3 || largest != 500 {
		t.Errorf("%d commands, the largest about %d entries; want 3, and 500", commands, largest)
	}
	c.Before = nil
	left := as[queueJSON](t, c.good("", "queue", "list", "--json"))
	if got := recipients(left.Entries); !slices.Equal(got, []string{"late late@far.test"}) {
		t.Errorf("left: %v", got)
	}
}

func TestWhatWasDeliveredIsNotBounced(t *testing.T) {
	c := fourEntries(t)
	c.Attempt(1, 1, &storepb.QueueOutcome{Result: uint32(store.AttemptDelivered), Code: 250, Notice: uint32(store.NoticeDelivered)})
	if out := c.good("", "queue", "bounce", "q1", "--recipient", "a@far.test"); !strings.Contains(out, "only waiting for their DSN to be sent") {
		t.Errorf("bounce: %q", out)
	}
	if e := c.Entry(1, 1); e.Notice != uint32(store.NoticeDelivered) {
		t.Errorf("the sender will be told %d", e.Notice)
	}
}

func TestQueueCommandsSayWhenThereIsNoMajority(t *testing.T) {
	c := fourEntries(t)
	c.BarrierError = store.ErrUnavailable
	for _, args := range [][]string{{"queue", "list"}, {"queue", "show", "q1"}, {"queue", "retry", "q1"}, {"trace", "q1"}} {
		c.bad(exitTryAgain, "may have no quorum", "", args...)
	}
}
