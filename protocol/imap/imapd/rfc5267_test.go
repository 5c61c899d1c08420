package imapd

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorumail/quorumail/protocol/imap"
)

// clientContext is a result list as a client maintains it.
type clientContext struct {
	command string // with %s for the return options
	results []uint32
}

func numbersOf(t *testing.T, text string) (nums []uint32) {
	set, err := imap.ParseNumSet(text)
	if err != nil {
		t.Fatalf("%q: %v", text, err)
	}
	for _, r := range set.Ranges {
		for n := r.First; n <= r.Last; n++ {
			nums = append(nums, n)
		}
	}
	return nums
}

// apply processes the responses that concern the context with a tag.
func (c *clientContext) apply(t *testing.T, tag string, lines []string) {
	for _, line := range lines {
		words := strings.Fields(strings.NewReplacer("(", "", ")", "", " UID ", " ").Replace(line))
		switch {
		case like("* ... EXPUNGE", line) && !strings.HasPrefix(c.command, "UID"):
			seq := numbersOf(t, words[1])[0]
			for i, n := range c.results {
				if n == seq {
					t.Fatalf("%s: %q came before REMOVEFROM", c.command, line)
				} else if n > seq {
					c.results[i]--
				}
			}
		case !strings.HasPrefix(line, `* ESEARCH (TAG "`+tag+`")`) || len(words) == 4:
		case words[4] == "ALL":
			c.results = numbersOf(t, words[5])
		default:
			for pair := range slices.Chunk(words[5:], 2) {
				position, _ := strconv.Atoi(pair[0])
				c.change(t, words[4] == "ADDTO", position, numbersOf(t, pair[1]))
			}
		}
	}
}

func (c *clientContext) change(t *testing.T, add bool, position int, nums []uint32) {
	switch i := position - 1; {
	case add && position == 0:
		c.results = slices.Sorted(slices.Values(append(c.results, nums...)))
	case add:
		c.results = slices.Insert(c.results, i, nums...)
	case position == 0:
		c.results = slices.DeleteFunc(c.results, func(n uint32) bool { return slices.Contains(nums, n) })
	case slices.Equal(c.results[i:i+len(nums)], nums):
		c.results = slices.Delete(c.results, i, i+len(nums))
	default:
		t.Fatalf("%s: %v are not at position %d of %v", c.command, nums, position, c.results)
	}
}

// A client that applies the updates has what a new search would return.
func TestContextsFollowRandomChanges(t *testing.T) {
	seed := rand.Uint64()
	t.Log("seed", seed)
	random := rand.New(rand.NewPCG(seed, 0))
	o := startOffice(t, an)
	a, other := o.as(an), o.as(an)
	appendOne := func() string {
		text := fmt.Sprintf("Subject: s%d\r\n\r\nword%d %s\r\n", random.IntN(5), random.IntN(2), strings.Repeat("x", random.IntN(4)))
		return fmt.Sprintf("APPEND INBOX {%d+}\r\n%s", len(text), text)
	}
	for range 12 {
		a.ok("a " + appendOne())
	}
	a.ok("a SELECT INBOX")
	other.ok("a SELECT INBOX")
	contexts := []*clientContext{
		{command: "SEARCH RETURN (%s) UNSEEN"},
		{command: "UID SEARCH RETURN (%s) 1:* OR FLAGGED BODY word1"},
		{command: "SORT RETURN (%s) (SUBJECT REVERSE SIZE) UTF-8 UNSEEN"},
		{command: "UID SORT RETURN (%s) (REVERSE SUBJECT) UTF-8 UNFLAGGED NOT UID 3:5,14:16"},
	}
	applyAll := func(lines []string) {
		for i, c := range contexts {
			c.apply(t, fmt.Sprint("c", i), lines)
		}
	}
	for i, c := range contexts {
		applyAll(a.ok(fmt.Sprintf("c%d "+c.command, i, "UPDATE CONTEXT ALL")))
	}
	for step := range 60 {
		uids := fmt.Sprintf("%d:%d", 1+random.IntN(12+step/2), 1+random.IntN(12+step/2))
		command := []string{appendOne(), appendOne(), fmt.Sprintf("UID MOVE %d,%d Trash", 1+step/2, 2+step), "UID FETCH " + uids + " BODY[TEXT]",
			"UID STORE " + uids + ` FLAGS.SILENT (\Flagged)`, "UID STORE " + uids + ` FLAGS ()`}[random.IntN(6)]
		if random.IntN(2) == 0 {
			applyAll(a.ok("a " + command))
		} else {
			other.ok("a " + command)
			applyAll(a.do("a SEARCH ALL")) // may not report expunges
			applyAll(a.ok("a NOOP"))
		}
		for _, c := range contexts {
			fresh := &clientContext{command: c.command}
			if fresh.apply(t, "f", a.ok(fmt.Sprintf("f "+c.command, "ALL"))); !slices.Equal(c.results, fresh.results) {
				t.Fatalf("after %q, %s has %v, want %v", command, c.command, c.results, fresh.results)
			}
		}
	}
}

func TestContextUpdatesInIdle(t *testing.T) {
	var elapsed atomic.Int64
	o := startOfficeWith(t, func(c *Config) { c.Now = func() time.Time { return testNow.Add(time.Duration(elapsed.Load())) } }, an)
	a, other := o.as(an), o.as(an)
	a.ok("a SELECT INBOX")
	a.ok("c UID SEARCH RETURN (COUNT UPDATE (BODY[TEXT])) YOUNGER 600")
	a.send("i IDLE")
	a.expect("+ ...")
	other.appendMessage("INBOX", hello)
	for _, line := range []string{"* 1 EXISTS", "* 1 RECENT", `* ESEARCH (TAG "c") UID ADDTO (0 1)`, `* 1 FETCH (UID 1 BODY[TEXT] {7}\r\nhello\r\n)`} {
		a.expect(line)
	}
	a.send("DONE")
	a.expect("i OK ...")
	elapsed.Store(int64(time.Hour))
	a.asks("NOOP", "OK", `* ESEARCH (TAG "c") UID REMOVEFROM (0 1)`)
}

func TestContextKeepsTheMessagesOfItsSequenceNumbers(t *testing.T) {
	a := startOffice(t, an).as(an)
	for range 3 {
		a.appendMessage("INBOX", hello)
	}
	a.ok("a SELECT INBOX")
	a.ok("c UID SEARCH RETURN (UPDATE) 2 FLAGGED")
	a.ok("a MOVE 1 Trash")
	a.asks(`STORE 1:2 +FLAGS (\Flagged)`, "OK", `* ESEARCH (TAG "c") UID ADDTO (0 2)`)
}

func TestWhatEndsAContext(t *testing.T) {
	o := startOffice(t, an, binh)
	a, b := o.as(an), o.as(binh)
	a.ok("a SETACL INBOX binh lr")
	b.ok("b SELECT " + inboxOfAn)
	for i := range maxContexts {
		b.ok(fmt.Sprintf("c%d SEARCH RETURN (UPDATE) ALL", i))
	}
	if got := b.do("c0 SEARCH RETURN (UPDATE) ALL"); !like("c0 BAD ...", got[0]) {
		t.Errorf("a reused tag: %q", got)
	}
	b.asks("SORT RETURN (UPDATE COUNT) (DATE) UTF-8 ALL", "OK", `* ESEARCH (TAG "x") COUNT 0`, `* NO [NOUPDATE "x"] ...`)
	b.asks(`CANCELUPDATE "c0" "c1"`, "OK")
	b.asks(`CANCELUPDATE "c1"`, "NO")
	a.appendMessage("INBOX", hello)
	if got := strings.Join(b.ok("b NOOP"), "\n"); strings.Count(got, "ADDTO") != maxContexts-2 || strings.Contains(got, `"c1"`) {
		t.Errorf("after CANCELUPDATE:\n%s", got)
	}
	a.ok("a SETACL INBOX binh l")
	a.appendMessage("INBOX", hello)
	b.lacks("NOOP", "* ESEARCH ...")
	b.ok("b SELECT INBOX")
	b.lacks("APPEND INBOX {1+}\r\nx", "* ESEARCH ...")
}
