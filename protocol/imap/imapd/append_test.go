package imapd

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/store"
)

func TestRFC3502(t *testing.T) {
	checkSentences(t, []sentence{
		// RFC 3502: "The APPEND command appends the literal arguments as new messages"; "The UIDs returned should be in the order the articles where appended".
		{"several messages", three + `C: a APPEND INBOX (\Seen) {4+}
C: a: 1 " 7-Feb-1994 22:43:04 -0800" {4+}
C: a: 2 (\Draft $x) {4+}
C: a: 3
S: * 6 EXISTS
S: * ... RECENT
S: a OK [APPENDUID 1001 4:6] ...
C: b FETCH 4:6 (FLAGS INTERNALDATE)
S: * 4 FETCH (FLAGS (\Seen \Recent) INTERNALDATE "14-Mar-2026 ...")
S: * 5 FETCH (FLAGS (\Recent) INTERNALDATE " 7-Feb-1994 22:43:04 -0800")
S: * FLAGS (... $x)
S: * 6 FETCH (FLAGS (\Draft $x \Recent) INTERNALDATE "14-Mar-2026 ...")
S: b OK ...`},
		// "A zero-length message literal argument is an error, and MUST return a NO. This can be used to cancel the append." "no partial appending is
		// permitted".
		{"an empty one cancels all", three + `C: a APPEND INBOX {4+}
C: a: 1 {0+}
C: 
S: a NO ...
C: b APPEND INBOX {4+}
C: a: 1 {99999999}
S: b NO [TOOBIG] ...
C: c APPEND INBOX {4+}
C: a: 1 (
S: c BAD ...
C: d STATUS INBOX (MESSAGES)
S: * STATUS INBOX (MESSAGES 3)
S: d OK ...`},
	})
}

func TestRFC8508(t *testing.T) {
	checkSentences(t, []sentence{
		// RFC 8508 §3.4: "The message literal will be appended to the named mailbox, and the message specified by the message identifier will be removed from
		// the selected mailbox." §4.3: APPENDUID "in an untagged OK before sending the EXPUNGE".
		{"3.2 REPLACE", three + `C: a REPLACE 2 INBOX (\Draft) {4+}
C: a: 1
S: * OK [APPENDUID 1001 4] ...
S: * 2 EXPUNGE
S: * 3 EXISTS
S: * ... RECENT
S: a OK ...
C: b FETCH 1:* (UID FLAGS)
S: * 1 FETCH (UID 1 ...)
S: * 2 FETCH (UID 3 ...)
S: * 3 FETCH (UID 4 FLAGS (\Draft \Recent))
S: b OK ...`},
		{"3.3 UID REPLACE into another mailbox", three + `C: a UID REPLACE 3 Sent " 7-Feb-1994 22:43:04 -0800" {4}
S: + ...
C: a: 1
S: * OK [APPENDUID 1003 1] ...
S: * 3 EXPUNGE
S: a OK ...
C: b UID REPLACE 3 Sent {4+}
C: a: 1
S: b NO [NONEXISTENT] ...
C: c REPLACE 7 Sent {4+}
C: a: 1
S: c BAD ...
C: d REPLACE 1 Nowhere {4}
S: d NO [TRYCREATE] ...
C: e REPLACE * {4+}
C: Sent {4+}
C: a: 1
S: * OK [APPENDUID 1003 2] ...
S: * 2 EXPUNGE
S: e OK ...`},
		// §4.7: "does not outline a method for replacing multiple messages concurrently".
		{"4.7 one message", three + `C: a REPLACE 1 INBOX {4+}
C: a: 1 {4+}
C: a: 2
S: a NO ...
C: b REPLACE 1 INBOX {0+}
C: 
S: b NO ...
C: c STATUS INBOX (MESSAGES UIDNEXT)
S: * STATUS INBOX (MESSAGES 3 UIDNEXT 4)
S: c OK ...`},
		// §3.5: "MUST only be valid in the selected state".
		{"3.5 selected state", `-- login
C: a REPLACE 1 INBOX {4+}
C: a: 1
S: a BAD ...
C: b NOOP
S: b OK ...`},
		// §4.5: "MUST treat the message being replaced as if it were being removed with a UID EXPUNGE command".
		{"4.5 QRESYNC", `-- login
C: q ENABLE QRESYNC
S: * ENABLED QRESYNC
S: q OK ...
` + three[len("-- login\n"):] + `C: a UID REPLACE 1 INBOX {4+}
C: a: 1
S: * OK [APPENDUID 1001 4] ...
S: * VANISHED 1
S: * 3 EXISTS
S: * ... RECENT
S: a OK [HIGHESTMODSEQ 6] ...`},
	})
}

// RFC 3516 §4.4: "The APPEND command is extended to allow the client to append data containing NULs by using the <literal8> syntax."
func TestAppendBinary(t *testing.T) {
	c := startServer(t, nil).login()
	raw := "Content-Transfer-Encoding: binary\r\n\r\na\x00b\nc\r\n"
	c.ok(fmt.Sprintf("a APPEND INBOX ~{%d+}\r\n%s", len(raw), raw))
	c.ok("b SELECT INBOX")
	if got, want := c.ok("c FETCH 1 (RFC822.SIZE BINARY.SIZE[1] BINARY.PEEK[1])")[0], "* 1 FETCH (RFC822.SIZE 44 BINARY.SIZE[1] 7 BINARY[1] ~{7}\\r\\na\x00b\\nc\\r\\n)"; got != want {
		t.Errorf("got  %q\nwant %q", got, want)
	}
}

// Line feeds that stand alone come back as CRLF, however the message is cut on its way.
func TestAppendOfBareLineFeeds(t *testing.T) {
	c := startServer(t, nil).login()
	raw := "\nSubject: x\r\n\nText\r\n\r\r\n"
	c.appendMessage("INBOX", raw)
	c.ok("b SELECT INBOX")
	if got, want := c.ok("c FETCH 1 BODY.PEEK[]")[0], `* 1 FETCH (BODY[] {25}\r\n\r\nSubject: x\r\n\r\nText\r\n\r\r\n)`; got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
	want := strings.ReplaceAll(strings.ReplaceAll(raw, "\r\n", "\n"), "\n", "\r\n")
	for size := 1; size <= len(raw); size++ {
		var out bytes.Buffer
		l := mime.WithCRLF(&out)
		for rest := []byte(raw); len(rest) > 0; {
			n := min(size, len(rest))
			if k, err := l.Write(rest[:n]); k != n || err != nil {
				t.Fatal(k, err)
			}
			rest = rest[n:]
		}
		if out.String() != want {
			t.Errorf("in pieces of %d: %q, want %q", size, out.String(), want)
		}
	}
}

// What the store refuses of several messages is refused of all.
func TestAppendOfTooMany(t *testing.T) {
	ts := startServer(t, func(c *Config) { c.Limits.AppendMessages = 2 })
	c := ts.login()
	for n, want := range map[int]string{2: "a OK [APPENDUID 1001 1:2]", 3: "a NO [LIMIT]"} {
		if lines := c.do("a APPEND INBOX" + strings.Repeat(" {3+}\r\nx:1", n)); !strings.HasPrefix(lines[len(lines)-1], want) {
			t.Errorf("%d messages: %q", n, lines)
		}
	}
	err := fmt.Errorf("too old: %w", store.ErrUnavailable)
	ts.store.proposeErr.Store(&err)
	if lines := c.do("a APPEND INBOX {3+}\r\nx:1 {3+}\r\nx:1"); !strings.HasPrefix(lines[0], "a NO [UNAVAILABLE]") {
		t.Errorf("got %q", lines)
	}
}
