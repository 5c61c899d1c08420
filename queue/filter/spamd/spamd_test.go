package spamd

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/textproto"
	"strconv"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/queue/filter"
)

// serve is a spamd that takes any message with "SPAM" in it for spam.
func serve(t *testing.T, greet string) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			go answer(c, greet)
		}
	}()
	return l.Addr().String()
}

func answer(c net.Conn, greet string) {
	defer c.Close()
	r := textproto.NewReader(bufio.NewReader(c))
	command, err := r.ReadLine()
	if err != nil {
		return
	}
	h, err := r.ReadMIMEHeader()
	if err != nil {
		return
	}
	n, _ := strconv.Atoi(h.Get("Content-Length"))
	text := make([]byte, n)
	if _, err := io.ReadFull(r.R, text); err != nil {
		return
	}
	switch {
	case greet != "":
		fmt.Fprint(c, greet)
	case strings.HasPrefix(command, "PING"):
		fmt.Fprint(c, "SPAMD/1.5 0 PONG\r\n")
	case strings.HasPrefix(command, "TELL"):
		fmt.Fprintf(c, "SPAMD/1.1 0 EX_OK\r\nDidSet: %s\r\nContent-length: 0\r\n\r\n", h.Get("Message-Class"))
	case strings.Contains(string(text), "SPAM"):
		fmt.Fprint(c, "SPAMD/1.1 0 EX_OK\r\nContent-length: 22\r\nSpam: True ; 7.3 / 5.0\r\n\r\nBAYES_99,HTML_MESSAGE\r\n")
	default:
		fmt.Fprint(c, "SPAMD/1.1 0 EX_OK\r\nContent-length: 0\r\nSpam: False ; -0.1 / 5.0\r\n\r\n")
	}
}

func message(text string) *filter.Message {
	return &filter.Message{Open: func() (io.ReadCloser, error) { return io.NopCloser(strings.NewReader(text)), nil }}
}

func TestCheck(t *testing.T) {
	c := New([]string{serve(t, "")})
	for name, tt := range map[string]struct {
		text    string
		want    filter.Action
		note    string
		headers string
	}{
		"ham":       {"Subject: a\r\n\r\nhello\r\n", filter.Tag, "spamassassin: -0.1/5.0", "X-Spam-Status: No, score=-0.1 required=5.0\r\n\ttests=\r\n"},
		"spam":      {"Subject: a\r\n\r\nSPAM\r\n", filter.Junk, "spamassassin: 7.3/5.0 BAYES_99,HTML_MESSAGE", "X-Spam-Flag: YES\r\nX-Spam-Status: Yes, score=7.3 required=5.0\r\n\ttests=BAYES_99,\r\n\tHTML_MESSAGE\r\n"},
		"very long": {"Subject: a\r\n\r\nSPAM" + strings.Repeat("hello\r\n", MaxBytes/7), filter.Accept, "spamassassin: skipped, message too large", ""},
	} {
		t.Run(name, func(t *testing.T) {
			v, err := c.Check(t.Context(), message(tt.text))
			if err != nil || v.Action != tt.want || strings.Join(v.Notes, "") != tt.note || strings.Join(v.Headers, "") != tt.headers {
				t.Errorf("got %+v, %v", v, err)
			}
		})
	}
	if err := c.Probe(t.Context()); err != nil {
		t.Errorf("probe: %v", err)
	}
	if err := c.Learn(t.Context(), true, []byte("Subject: a\r\n\r\n")); err != nil {
		t.Errorf("learn: %v", err)
	}
}

func TestNoVerdict(t *testing.T) {
	for name, greet := range map[string]string{"a mail server": "220 mail.example.org\r\n", "a fault": "SPAMD/1.0 74 EX_IOERR\r\n", "no score": "SPAMD/1.1 0 EX_OK\r\nContent-length: 0\r\n\r\n"} {
		t.Run(name, func(t *testing.T) {
			if v, err := New([]string{serve(t, greet)}).Check(t.Context(), message("Subject: a\r\n\r\nhello\r\n")); err == nil {
				t.Errorf("it says %v", v)
			}
		})
	}
}
