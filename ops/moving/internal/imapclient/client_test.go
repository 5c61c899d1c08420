package imapclient

import (
	"bytes"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"testing"

	"github.com/emersion/go-sasl"
)

// script is a connection that plays back responses and records commands.
type script struct {
	net.Conn
	in   io.Reader
	sent bytes.Buffer
}

func (s *script) Read(p []byte) (int, error)  { return s.in.Read(p) }
func (s *script) Write(p []byte) (int, error) { return s.sent.Write(p) }

func play(t *testing.T, responses string) (*Client, *script) {
	t.Helper()
	s := &script{in: strings.NewReader("* OK ready\r\n" + responses)}
	c, err := New(s)
	if err != nil {
		t.Fatal(err)
	}
	return c, s
}

func TestListNames(t *testing.T) {
	for response, want := range map[string]string{
		`() "/" "a \"b\" \\c"`:                          `/a "b" \c`,
		`() "/" "DOMAIN\user"`:                          `/DOMAIN\user`,
		`() "/" "5"disk"`:                               `/5"disk`,
		`(\HasChildren) "." Sent Items (2020)`:          ".Sent Items (2020)",
		`() "\" Public\News`:                            `\Public\News`,
		`()  "/"  [Gmail] ("CHILDINFO" ("SUBSCRIBED"))`: "/[Gmail]",
		"() NIL {3}\r\na\"b":                            "\x00a\"b",
	} {
		c, _ := play(t, "* LIST "+response+"\r\nT1 OK\r\n")
		list, unparsed, err := c.List("")
		if err != nil || len(list) != 1 || string(list[0].Delim)+list[0].Mailbox != want {
			t.Errorf("%s: %+v, %v, %v", response, list, unparsed, err)
		}
	}
}

func TestListIsLimitedInBytes(t *testing.T) {
	long := strings.Repeat("x", 60_000)
	literal := fmt.Sprintf("{%d}\r\n%s", len(long), long)
	for name, entry := range map[string]string{
		"names":      `() "/" ` + long,
		"literals":   `() "/" ` + literal,
		"attributes": "(" + literal + `) "/" a`,
	} {
		c, _ := play(t, strings.Repeat("* LIST "+entry+"\r\n", maxListBytes/len(long)+1)+"T1 OK\r\n")
		if _, _, err := c.List(""); err == nil || !strings.Contains(err.Error(), "folder list is larger") {
			t.Errorf("%s: %v", name, err)
		}
	}
	c, _ := play(t, strings.Repeat(`* LIST (\HasNoChildren) "/" "Projects/2026/A customer with a long name"`+"\r\n", maxMailboxes)+"T1 OK\r\n")
	if list, _, err := c.List(""); err != nil || len(list) != maxMailboxes {
		t.Errorf("%d ordinary folders: %v", len(list), err)
	}
}

func TestFetchOfALargeMessageWithOddKeywords(t *testing.T) {
	body, calls := strings.Repeat("x", memoryBytes+1), 0
	c, _ := play(t, fmt.Sprintf("* 1 FETCH (FLAGS (a]b [c %%d \"e f\" (g) \"h é) BODY[] {%d}\r\n%s UID 5)\r\nT1 OK\r\n", len(body), body))
	err := c.Fetch([]uint32{5}, "FLAGS BODY.PEEK[]", func(m Message) error {
		got, err := io.ReadAll(m.Body)
		if calls++; string(got) != body || !slices.Equal(m.Flags, []string{"a]b", "[c", "%d", "e f", "g", `"h`, "é"}) {
			t.Errorf("%d bytes, flags %q", len(got), m.Flags)
		}
		return err
	})
	if err != nil || calls != 1 {
		t.Errorf("%v after %d calls", err, calls)
	}
}

func TestLogins(t *testing.T) {
	c, s := play(t, "+ go on\r\nT1 OK\r\n+\r\n+ eyJzdGF0dXMiOiI0MDEifQ==\r\nT2 NO failed {3}\r\n")
	if err := c.Login(`d\"an`, "mật"); err != nil {
		t.Error(err)
	}
	if err := c.Authenticate(sasl.NewPlainClient("", "a", "b")); err == nil || err.Error() != "NO failed {3}" {
		t.Errorf("a refused login: %v", err)
	}
	if want := "T1 LOGIN \"d\\\\\\\"an\" {5}\r\nmật\r\nT2 AUTHENTICATE PLAIN\r\nAGEAYg==\r\n\r\n"; s.sent.String() != want {
		t.Errorf("sent %q, want %q", &s.sent, want)
	}
}

func FuzzResponses(f *testing.F) {
	f.Add("* 1 FETCH (UID 1 FLAGS (a]) INTERNALDATE \"1-Feb-2020 10:00:00 +0700\" BODY[HEADER.FIELDS (A)] {1}\r\nx)\r\nT1 OK\r\n")
	f.Add("* LIST (\\All) \"/\" {1}\r\nx\r\n* NAMESPACE ((\"\" \"/\")) NIL NIL\r\n* STATUS x (MESSAGES 1)\r\n* ESEARCH ALL 1:3\r\nT1 OK\r\n")
	f.Fuzz(func(t *testing.T, responses string) {
		client := func() *Client { c, _ := play(t, responses); return c }
		_, _, _ = client().List("")
		_, _ = client().Namespace()
		_, _ = client().Count("x")
		_, _ = client().Examine("x")
		if uids, err := client().Search("ALL"); err == nil && slices.Contains(uids, 0) {
			t.Error("UID 0")
		}
		_ = client().Fetch([]uint32{1}, "FLAGS", func(m Message) error {
			if m.UID != 1 {
				t.Errorf("UID %d was not requested", m.UID)
			}
			return nil
		})
	})
}
