package imapd

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/protocol/internal/headertest"
	"github.com/quorumail/quorumail/protocol/mime"
)

// letters are six messages: by date, subject, sender, size and arrival in different orders.
var letters = []struct{ date, arrived, header string }{
	{"Mon, 1 Jan 2024 10:00:00 +0000", " 9-Jan-2024 00:00:00 +0000", "Subject: Re: budget\r\nFrom: Zoe <adam@x.test>\r\nTo: carl@x.test\r\nMessage-ID: <2@x>\r\nReferences: <1@x>"},
	{"Mon, 1 Jan 2024 10:00:00 +0100", " 8-Jan-2024 00:00:00 +0000", "Subject: Budget\r\nFrom: =?utf-8?q?=C4=90=C3=A0o?= <berta@x.test>\r\nCc: Dora <dora@x.test>\r\nMessage-ID: <1@x>"},
	{"", " 1-Jan-2024 09:30:00 +0000", "Subject: [list] alpha\r\nFrom: =?utf-8?q?=C3=81nh?= <Carl@x.test>\r\nTo: \"Bo\" <z@x.test>\r\nX-Long: " + strings.Repeat("x", 500)},
	{"Tue, 2 Jan 2024 00:00:00 +0000", " 7-Jan-2024 00:00:00 +0000", "From: dora@x.test\r\nTo: adam@x.test\r\nMessage-ID: <3@x>\r\nIn-Reply-To: <1@x>"},
	{"Wed, 3 Jan 2024 00:00:00 +0000", " 6-Jan-2024 00:00:00 +0000", "Subject: BUDGET (fwd)\r\nCc: alan@x.test"},
	{"Wed, 3 Jan 2024 00:00:00 +0000", " 5-Jan-2024 00:00:00 +0000", "Subject: alpha\r\nFrom: Anh <x@x.test>"},
}

func withLetters(t *testing.T) *client {
	c := startServer(t, nil).login()
	for _, l := range letters {
		raw := l.header + "\r\n"
		if l.date != "" {
			raw += "Date: " + l.date + "\r\n"
		}
		raw += "\r\ntext\r\n"
		c.ok(fmt.Sprintf("a APPEND INBOX \"%s\" {%d+}\r\n%s", l.arrived, len(raw), raw))
	}
	c.ok("b SELECT INBOX")
	return c
}

func TestSort(t *testing.T) {
	c := withLetters(t)
	for _, tc := range []struct{ command, want string }{
		// RFC 5256 §3: "ARRIVAL: Internal date and time of the message."
		{"SORT (ARRIVAL) UTF-8 ALL", "* SORT 3 6 5 4 2 1"},
		// RFC 5256 §2.2: the date and time "adjusted by time zone to normalize to UTC"; "If the sent date cannot be determined [...], the INTERNALDATE for that
		// message is used"; of equal ones "the order in which the two messages appear in the mailbox".
		{"SORT (DATE) UTF-8 ALL", "* SORT 2 3 1 4 5 6"},
		// "REVERSE only reverses a single criterion, and does not affect the implicit "sequence number" sort criterion".
		{"SORT (REVERSE DATE) UTF-8 ALL", "* SORT 5 6 4 1 3 2"},
		// "SUBJECT: Base subject text." "The empty string always collates before non-empty strings."
		{"SORT (SUBJECT) US-ASCII ALL", "* SORT 4 3 6 1 2 5"},
		{"SORT (SUBJECT DATE) UTF-8 ALL", "* SORT 4 3 6 2 1 5"},
		{"SORT (REVERSE SUBJECT REVERSE DATE) UTF-8 ALL", "* SORT 5 1 2 6 3 4"},
		// "FROM: [IMAP] addr-mailbox of the first "From" address."
		{"SORT (FROM) UTF-8 ALL", "* SORT 5 1 2 3 4 6"},
		{"SORT (TO) UTF-8 ALL", "* SORT 2 5 6 4 1 3"},
		{"SORT (CC) UTF-8 ALL", "* SORT 1 3 4 6 5 2"},
		{"SORT (REVERSE SIZE) UTF-8 3,5", "* SORT 3 5"},
		// RFC 5957 §3: the name, decoded, or the address where there is none.
		{"SORT (DISPLAYFROM) UTF-8 ALL", "* SORT 5 6 3 4 1 2"},
		{"SORT (DISPLAYTO) UTF-8 ALL", "* SORT 2 5 6 4 3 1"},
		// "The SORT command first searches the mailbox for messages that match the given searching criteria".
		{`SORT (SUBJECT) UTF-8 FROM "x.test" NOT CC "dora"`, "* SORT 4 3 6 1"},
		{`SORT (SUBJECT) US-ASCII TEXT "not in mailbox"`, "* SORT"},
		{"UID SORT (DATE) UTF-8 UID 4:*", "* SORT 4 5 6"},
		// RFC 5267 §3.1: "MIN: Return the message number/UID of the lowest sorted message satisfying the search criteria."
		{"SORT RETURN (MIN MAX COUNT) (DATE) UTF-8 ALL", `* ESEARCH (TAG "t") MIN 2 MAX 6 COUNT 6`},
		{"SORT RETURN () (DATE) UTF-8 ALL", `* ESEARCH (TAG "t") ALL 2:3,1,4:6`},
		{"UID SORT RETURN (ALL) (REVERSE DATE) UTF-8 ALL", `* ESEARCH (TAG "t") UID ALL 5:6,4,1,3,2`},
		{"SORT RETURN (PARTIAL -1:-2) (SUBJECT DATE) UTF-8 ALL", `* ESEARCH (TAG "t") PARTIAL (-1:-2 1,5)`},
		{"UID SORT RETURN (SAVE COUNT) (REVERSE DATE) UTF-8 4:6", `* ESEARCH (TAG "t") UID COUNT 3`},
		{"SEARCH $", "* SEARCH 4 5 6"},
		// RFC 7162 §7, sort-data: the mod-sequence.
		{"SORT (REVERSE DATE) UTF-8 MODSEQ 6", "* SORT 5 6 (MODSEQ 7)"},
		{"SORT RETURN (MIN) (REVERSE DATE) UTF-8 MODSEQ 6", `* ESEARCH (TAG "t") MIN 5 MODSEQ 6`},
	} {
		lines := c.ok("t " + tc.command)
		if got := lines[len(lines)-2]; got != tc.want {
			t.Errorf("%s:\ngot  %s\nwant %s", tc.command, got, tc.want)
		}
	}
	for _, wrong := range []string{"SORT () UTF-8 ALL", "SORT (DATE) ALL", "SORT (COLOUR) UTF-8 ALL", "THREAD JWZ UTF-8 ALL", "SORT (REVERSE) UTF-8 ALL"} {
		if lines := c.do("w " + wrong); !strings.HasPrefix(lines[len(lines)-1], "w BAD") && !strings.HasPrefix(lines[len(lines)-1], "w NO") {
			t.Errorf("%s: %q", wrong, lines)
		}
	}
	// RFC 5256 §3: "NO - sort error: can't sort that charset or criteria".
	if lines := c.do("w SORT (DATE) KLINGON ALL"); !strings.HasPrefix(lines[0], "w NO [BADCHARSET ") {
		t.Errorf("an unknown charset: %q", lines)
	}
}

func TestThread(t *testing.T) {
	c := withLetters(t)
	for _, tc := range []struct{ command, want string }{
		{"THREAD ORDEREDSUBJECT UTF-8 ALL", "* THREAD (2 (1)(5))(3 6)(4)"},
		{"THREAD REFERENCES UTF-8 ALL", "* THREAD (2 (1)(4)(5))((3)(6))"},
		{"UID THREAD REFS US-ASCII ALL", "* THREAD (3)(6)(5)(2 (1)(4))"},
		{"THREAD REFERENCES UTF-8 1,4", "* THREAD ((1)(4))"},
		{`THREAD REFERENCES UTF-8 SUBJECT "nothing"`, "* THREAD"},
	} {
		if got := c.ok("t " + tc.command)[0]; got != tc.want {
			t.Errorf("%s:\ngot  %s\nwant %s", tc.command, got, tc.want)
		}
	}
}

// A client hears that a long search is under way.
func TestSearchNews(t *testing.T) {
	ts := startServer(t, func(c *Config) { c.Limits.SearchNews = time.Nanosecond })
	c := ts.login()
	for range 3 {
		c.appendMessage("INBOX", "Subject: x\r\n\r\n")
	}
	c.ok("a SELECT INBOX")
	for _, command := range []string{"SEARCH TEXT y", "SORT (SUBJECT) UTF-8 ALL", "THREAD REFERENCES UTF-8 ALL"} {
		lines := c.ok("b " + command)
		if len(lines) != 5 || lines[2] != "* OK Searched 2 of 3 messages" {
			t.Errorf("%s: %q", command, lines)
		}
	}
}

// simpleSortKey is the obvious implementation of a sort key, from a message's whole header.
func simpleSortKey(key string, raw string, arrival time.Time) string {
	h := mime.ParseHeader([]byte(raw))
	var text string
	switch key {
	case "SIZE":
		return fmt.Sprintf("%020d", len(raw))
	case "DATE", "ARRIVAL":
		if sent, err := mime.ParseDate(h.Get("Date")); err == nil && key == "DATE" {
			arrival = sent
		}
		return fmt.Sprintf("%020d", arrival.Unix()+1<<40)
	case "SUBJECT":
		text, _ = mime.BaseSubject(mime.DecodeHeader(h.Get(key)))
	case "DISPLAYFROM", "DISPLAYTO":
		text = displayed(firstAddress(h.Get(strings.TrimPrefix(key, "DISPLAY"))))
	default:
		text = firstAddress(h.Get(key)).Mailbox
	}
	text = mime.CaseMap(text)
	return strings.ReplaceAll(text[:min(len(text), 256)], "\x00", "\x01")
}

func TestSortMatchesSimpleSort(t *testing.T) {
	seed := rand.Uint64()
	t.Log("seed", seed)
	r, c := rand.New(rand.NewPCG(seed, 0)), startServer(t, nil).login()
	names := strings.Fields("ARRIVAL SIZE DATE SUBJECT FROM TO CC DISPLAYFROM DISPLAYTO")
	type mail struct {
		uid     int
		keys    map[string]string
		flagged bool
	}
	var box []mail
	lastUID := 0
	add := func(m mail) {
		lastUID++
		m.uid = lastUID
		box = append(box, m)
	}
	appendOne := func() {
		raw, arrival := headertest.Awkward(r)+"\r\n", time.Date(2026, 1, 1, 0, r.IntN(4), 0, 0, time.UTC)
		c.ok(fmt.Sprintf("a APPEND INBOX \"%s\" {%d+}\r\n%s", arrival.Format("02-Jan-2006 15:04:05 -0700"), len(raw), raw))
		m := mail{keys: map[string]string{}}
		for _, name := range names {
			m.keys[name] = simpleSortKey(name, raw, arrival)
		}
		add(m)
	}
	for range 80 {
		appendOne()
	}
	c.ok("b SELECT INBOX")
	for step := range 200 {
		switch i := r.IntN(len(box)); r.IntN(6) {
		case 0, 1:
			appendOne()
		case 2:
			c.ok(fmt.Sprintf(`c STORE %d +FLAGS (\Flagged)`, i+1))
			box[i].flagged = true
		case 3: // the same email twice, and ids that do not ascend
			c.ok(fmt.Sprintf("c COPY %d INBOX", i+1))
			add(box[i])
		case 4:
			c.ok(fmt.Sprintf(`c STORE %d +FLAGS (\Deleted)`, i+1))
			c.ok("c EXPUNGE")
			box = slices.Delete(box, i, i+1)
		}
		criteria, search := make([]string, 1+r.IntN(3)), []string{"ALL", "UNFLAGGED"}[r.IntN(2)]
		sorted := slices.DeleteFunc(slices.Clone(box), func(m mail) bool { return m.flagged && search != "ALL" })
		for i := range slices.Backward(criteria) {
			name, sign := names[r.IntN(len(names))], 1-2*r.IntN(2)
			criteria[i] = map[int]string{-1: "REVERSE "}[sign] + name
			slices.SortStableFunc(sorted, func(a, b mail) int { return sign * strings.Compare(a.keys[name], b.keys[name]) })
		}
		want := "* SORT"
		for _, m := range sorted {
			want += fmt.Sprint(" ", m.uid)
		}
		command := fmt.Sprintf("UID SORT (%s) UTF-8 %s", strings.Join(criteria, " "), search)
		if lines := c.ok("d " + command); !slices.Contains(lines, want) {
			t.Fatalf("step %d, %s:\ngot  %q\nwant %s", step, command, lines, want)
		}
	}
}

// The keys are read once. An email that vanishes before that is left out.
func TestSortReadsOnlyNewHeaders(t *testing.T) {
	ts := startServer(t, nil)
	c := ts.login()
	for _, subject := range []string{"c", "a", "d"} {
		c.appendMessage("INBOX", "Subject: "+subject+"\r\n\r\n")
	}
	c.ok("a SELECT INBOX")
	c.ok("b SORT (SUBJECT) UTF-8 1:2")
	ts.store.mu.Lock()
	clear(ts.store.state.emails)
	ts.store.mu.Unlock()
	if lines := c.ok("c SORT (SUBJECT) UTF-8 ALL"); lines[0] != "* SORT 2 1" || !strings.Contains(lines[1], "[EXPUNGEISSUED]") {
		t.Errorf("%q", lines)
	}
}
