package pop3client

import (
	"io"
	"net"
	"slices"
	"strings"
	"testing"
)

// script is a connection that plays back replies.
type script struct {
	net.Conn
	in io.Reader
}

func (s script) Read(p []byte) (int, error)  { return s.in.Read(p) }
func (s script) Write(p []byte) (int, error) { return len(p), nil }

const session = "+OK\r\n+OK\r\n1 10\r\n2 20\r\n.\r\n+OK\n1  a \n2 b\n.\n-ERR no CAPA\r\n-ERR gone\r\n+OK\r\n..A: b\r\n\r\n.\r\n"

// readMaildrop returns the entries, and the header or refusal for each.
func readMaildrop(replies string) (list []Message, headers []string, err error) {
	c, err := New(script{in: strings.NewReader(replies)})
	if err == nil {
		list, err = c.Messages()
	}
	if err == nil {
		err = c.Headers(list, func(_ Message, header []byte, refusal error) error {
			if refusal != nil {
				header = []byte(refusal.Error())
			}
			headers = append(headers, string(header))
			return nil
		})
	}
	return list, headers, err
}

func TestReadMaildrop(t *testing.T) {
	list, headers, err := readMaildrop(session)
	if err != nil || !slices.Equal(list, []Message{{1, "a", 10}, {2, "b", 20}}) || !slices.Equal(headers, []string{"-ERR gone", ".A: b\r\n\r\n"}) {
		t.Errorf("%v, %q, %v", list, headers, err)
	}
	if _, _, err := readMaildrop(strings.TrimSuffix(session, ".\r\n")); err == nil {
		t.Error("a truncated reply was accepted")
	}
}

func FuzzReplies(f *testing.F) {
	f.Add(session)
	f.Fuzz(func(t *testing.T, replies string) {
		if list, headers, err := readMaildrop(replies); err == nil && len(list) != len(headers) {
			t.Errorf("%d messages, %d headers", len(list), len(headers))
		}
	})
}
