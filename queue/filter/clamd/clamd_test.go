package clamd

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/queue/filter"
)

// fake is a clamd that knows two words, and takes streams of so many bytes.
type fake struct {
	takes   int
	streams chan int // lengths of those that it scanned
}

func start(t *testing.T, takes int, serve func(*fake, net.Conn)) (*fake, string) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	f := &fake{takes: takes, streams: make(chan int, 1000)}
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			go func() { defer c.Close(); serve(f, c) }()
		}
	}()
	return f, l.Addr().String()
}

func (f *fake) serve(c net.Conn) {
	command := make([]byte, 10)
	if _, err := io.ReadFull(c, command[:6]); err != nil {
		return
	}
	if string(command[:6]) == "zPING\x00" {
		fmt.Fprint(c, "PONG\x00")
		return
	}
	if _, err := io.ReadFull(c, command[6:]); err != nil || string(command) != "zINSTREAM\x00" {
		fmt.Fprint(c, "UNKNOWN COMMAND\x00")
		return
	}
	var all bytes.Buffer
	for {
		var n uint32
		if binary.Read(c, binary.BigEndian, &n) != nil {
			return
		}
		if n == 0 {
			break
		}
		if all.Len()+int(n) > f.takes {
			fmt.Fprint(c, "INSTREAM size limit exceeded. ERROR\x00")
			return
		}
		if _, err := io.CopyN(&all, c, int64(n)); err != nil {
			return
		}
	}
	f.streams <- all.Len()
	switch {
	case bytes.Contains(all.Bytes(), []byte("EVIL")):
		fmt.Fprint(c, "stream: Test.Evil FOUND\x00")
	case bytes.Contains(all.Bytes(), []byte("PHISH")):
		fmt.Fprint(c, "stream: Heuristics.Phishing FOUND\x00")
	default:
		fmt.Fprint(c, "stream: OK\x00")
	}
}

func message(text string) *filter.Message {
	return &filter.Message{QueueID: "q1", Direction: filter.In, Open: func() (io.ReadCloser, error) { return io.NopCloser(strings.NewReader(text)), nil }}
}

// withAttachment has a text and an attachment in base64, where no scanner sees a word without decoding it.
func withAttachment(size int, word string) string {
	data := base64.StdEncoding.EncodeToString([]byte(word + strings.Repeat("x", size)))
	var lines strings.Builder
	for len(data) > 76 {
		lines.WriteString(data[:76] + "\r\n")
		data = data[76:]
	}
	return "Subject: a\r\nContent-Type: multipart/mixed; boundary=b\r\n\r\n--b\r\n\r\nhello\r\n--b\r\nContent-Type: application/zip\r\nContent-Transfer-Encoding: base64\r\n\r\n" +
		lines.String() + data + "\r\n--b--\r\n"
}

func TestVerdicts(t *testing.T) {
	const takes = 100 << 10
	for name, tt := range map[string]struct {
		message string
		cfg     Config
		want    filter.Action
		note    string
	}{
		"clean":                      {"Subject: a\r\n\r\nhello\r\n", Config{}, filter.Accept, ""},
		"a virus":                    {"Subject: a\r\n\r\nEVIL\r\n", Config{}, filter.Reject, "clamd: virus Test.Evil"},
		"a virus to be kept":         {"Subject: a\r\n\r\nEVIL\r\n", Config{Infected: filter.Quarantine}, filter.Quarantine, "clamd: virus Test.Evil"},
		"a sign of spam":             {"Subject: a\r\n\r\nPHISH\r\n", Config{}, filter.Accept, "clamd: Heuristics.Phishing"},
		"a virus behind a sign":      {strings.Replace(withAttachment(90<<10, "EVIL"), "hello", "PHISH", 1), Config{}, filter.Reject, "clamd: virus Test.Evil"},
		"a virus behind many parts":  {strings.Replace(withAttachment(90<<10, "EVIL"), "hello", strings.Repeat("x\r\n--b\r\n\r\n", 120), 1), Config{}, filter.Reject, "clamd: virus Test.Evil"},
		"too long, by its parts":     {withAttachment(90<<10, "EVIL"), Config{}, filter.Reject, "clamd: virus Test.Evil"},
		"a part that is too long":    {withAttachment(3<<20, "EVIL"), Config{}, filter.Reject, "clamd: virus Test.Evil"},
		"at the end of a long part":  {"Subject: a\r\n\r\n" + strings.Repeat("hello\r\n", 1<<17) + "EVIL\r\n", Config{}, filter.Reject, "clamd: virus Test.Evil"},
		"too long, its beginning":    {"Subject: EVIL\r\n\r\n" + strings.Repeat("hello\r\n", 1<<20), Config{Large: Beginning}, filter.Reject, "clamd: virus Test.Evil"},
		"too long, and nothing":      {withAttachment(3<<20, "good"), Config{}, filter.Accept, "clamd: too large, only partly scanned"},
		"too long, but whole enough": {withAttachment(90<<10, "good"), Config{}, filter.Accept, ""},
	} {
		t.Run(name, func(t *testing.T) {
			_, address := start(t, takes, (*fake).serve)
			tt.cfg.Addresses = []string{address}
			v, err := New(tt.cfg).Check(t.Context(), message(tt.message))
			if err != nil || v.Action != tt.want || strings.Join(v.Notes, "; ") != tt.note || (len(v.Signs) == 1) != strings.Contains(tt.note, "Heuristics") {
				t.Errorf("got %v, %v; want %v %q", v, err, tt.want, tt.note)
			}
		})
	}
}

func TestWhoIsNoClamdIsFoundOut(t *testing.T) {
	_, address := start(t, 1, func(_ *fake, c net.Conn) {
		fmt.Fprint(c, "220 mail.example.org\r\n")
		_, _ = io.Copy(io.Discard, c)
	})
	if err := New(Config{Addresses: []string{address}}).Probe(t.Context()); err == nil {
		t.Error("a mail server passed as clamd")
	}
	_, good := start(t, 1, (*fake).serve)
	if err := New(Config{Addresses: []string{good}}).Probe(t.Context()); err != nil {
		t.Errorf("clamd did not: %v", err)
	}
}

// A scanner that hangs, dies in the middle or talks nonsense must never let a message pass as clean.
func TestNoAnswerIsAnError(t *testing.T) {
	for name, serve := range map[string]func(*fake, net.Conn){
		"it dies":        func(_ *fake, c net.Conn) { _, _ = io.CopyN(io.Discard, c, 20) },
		"it is confused": func(_ *fake, c net.Conn) { fmt.Fprint(c, "stream: Can't allocate memory ERROR\x00") },
	} {
		t.Run(name, func(t *testing.T) {
			_, address := start(t, 1, serve)
			if v, err := New(Config{Addresses: []string{address}}).Check(t.Context(), message(withAttachment(1<<20, "EVIL"))); err == nil {
				t.Errorf("the verdict is %v", v)
			}
		})
	}
	t.Run("it hangs", func(t *testing.T) {
		asked := make(chan bool, 1)
		_, address := start(t, 1, func(_ *fake, c net.Conn) { asked <- true; _, _ = io.Copy(io.Discard, c) })
		ctx, cancel := context.WithCancel(t.Context())
		go func() { <-asked; cancel() }()
		if v, err := New(Config{Addresses: []string{address}}).Check(ctx, message("Subject: a\r\n\r\n")); err == nil {
			t.Errorf("the verdict is %v", v)
		}
	})
	t.Run("the message cannot be read", func(t *testing.T) {
		_, address := start(t, 1<<20, (*fake).serve)
		broken := errors.New("a bad disk")
		m := &filter.Message{Open: func() (io.ReadCloser, error) { return nil, broken }}
		if _, err := New(Config{Addresses: []string{address}}).Check(t.Context(), m); !errors.Is(err, broken) {
			t.Errorf("got %v", err)
		}
	})
}

func TestFileInsideACalendarIsScannedDecoded(t *testing.T) {
	_, address := start(t, 1<<20, (*fake).serve)
	v, err := New(Config{Addresses: []string{address}}).Check(t.Context(), message("Content-Type: text/calendar\r\n\r\n"+
		"BEGIN:VCALENDAR\r\nBEGIN:VEVENT\r\nATTACH;ENCODING=BASE64:RVZJTA==\r\nEND:VEVENT\r\nEND:VCALENDAR\r\n"))
	if err != nil || v.Action != filter.Reject {
		t.Errorf("%+v, %v", v, err)
	}
}
