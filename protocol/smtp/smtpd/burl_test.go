package smtpd

import (
	"context"
	"fmt"
	"io"
	"strings"
	"sync/atomic"
	"testing"
	"testing/iotest"

	"github.com/quorumail/quorumail/store"
)

const (
	burlHead = "From: alice@example.test\r\nSubject: by reference\r\n\r\n"
	burlText = ".a line with a dot\r\n.\r\n"
)

// fakeURLs resolves a few words as URLs, for alice only.
type fakeURLs struct {
	upgrading    atomic.Bool
	opened, open atomic.Int32
}

func (f *fakeURLs) Available() bool { return !f.upgrading.Load() }

func (f *fakeURLs) OpenURL(_ context.Context, submitter store.AccountID, url string) (io.ReadCloser, int64, error) {
	f.opened.Add(1)
	text, known := map[string]string{"head": burlHead, "text": burlText, "empty": "", "forged": "From: bob@example.test\r\n\r\n",
		"binary": burlHead + "a\x00b", "broken": "", "large": ""}[url]
	switch {
	case url == "unavailable":
		return nil, 0, store.ErrUnavailable
	case !known || submitter != 1:
		return nil, 0, store.Errorf(store.ErrInvalid, "no such message")
	}
	content, size := io.Reader(strings.NewReader(text)), int64(len(text))
	if url == "broken" || url == "large" { // reading "large" would fail with another reply
		content, size = iotest.ErrReader(store.ErrNotFound), map[string]int64{"broken": 1, "large": 1000}[url]
	}
	f.open.Add(1)
	return fakeContent{content, f}, size, nil
}

type fakeContent struct {
	io.Reader
	urls *fakeURLs
}

func (c fakeContent) Close() error { c.urls.open.Add(-1); return nil }

func startBURL(t *testing.T, mode Mode, rate Rate) (*rig, *fakeURLs) {
	urls := &fakeURLs{}
	return start(t, mode, func(c *Config) { c.URLs, c.Limits.MessageBytes, c.AccountRate = urls, 1000, rate }), urls
}

func (c *client) beginMail() {
	c.t.Helper()
	c.say("MAIL FROM:<alice@example.test>", "250*")
	c.say("RCPT TO:<bob@example.test>", "250*")
}

func bdatChunk(text, last string) string {
	return fmt.Sprintf("BDAT %d%s\r\n%s", len(text), last, text)
}

func TestBURLMixesWithBDAT(t *testing.T) {
	r, urls := startBURL(t, Submission, nil)
	c := r.login()
	for i, chunks := range [][]string{
		{"BURL head\r\n", "burl text last\r\n"},
		{bdatChunk(burlHead, ""), "BURL empty\r\n", "BURL text LAST\r\n"},
		{"BURL head\r\n", bdatChunk(burlText, ""), "BURL empty LAST\r\n"},
		{"BURL head\r\n", "BURL text\r\n", bdatChunk("", " LAST")},
	} {
		c.beginMail()
		c.send(strings.Join(chunks, ""))
		for range chunks {
			c.expect("250 *")
		}
		if got := string(r.store.stored()[i].raw); !strings.HasSuffix(got, burlHead+burlText) || !strings.Contains(got, "\r\nReceived: ") {
			t.Errorf("%q gives %q", chunks, got)
		}
	}
	if n := urls.open.Load(); n != 0 {
		t.Errorf("%d URLs are still open", n)
	}
}

func TestFailedBURLEndsTheTransaction(t *testing.T) {
	r, urls := startBURL(t, Submission, nil)
	for url, want := range map[string]string{
		"unknown":     "554 5.6.6 IMAP URL resolution failed: no such message*",
		"unavailable": "451 4.4.1*",
		"broken":      "451 4.4.1*",
		"binary":      "554 5.6.3*",
		"large":       "552 5.3.4*", // together with the first chunk
		"text FIRST":  "501 5.5.4*",
	} {
		c := r.login()
		c.beginMail()
		c.send("BURL head\r\nBURL " + url + "\r\nBURL text\r\n" + bdatChunk("QUIT\r\n", " LAST"))
		for _, pattern := range []string{"250 *", want, "503 *", "503 *"} {
			c.expect(pattern)
		}
		c.say("NOOP", "250*")
	}
	if len(r.store.stored()) != 0 || urls.open.Load() != 0 {
		t.Errorf("%d messages were stored, and %d URLs are still open", len(r.store.stored()), urls.open.Load())
	}
}

func TestBURLPassesTheGuardsOfDATA(t *testing.T) {
	r, urls := startBURL(t, Submission, &fakeRate{left: 2, taken: map[string]int{}})
	anonymous := r.dial()
	anonymous.expect("220*")
	if got := anonymous.say("EHLO c", "250*"); !strings.Contains(got, "250-BURL imap") {
		t.Errorf("EHLO: %s", got)
	}
	anonymous.say("BURL head LAST", "503 *")
	c, late := r.login(), r.login()
	c.say("MAIL FROM:<alice@example.test>", "250*")
	c.say("BURL head LAST", "503 *")
	if urls.opened.Load() != 0 {
		t.Error("a URL was resolved before a recipient was accepted")
	}
	c.say("RCPT TO:<bob@example.test>", "250*")
	late.beginMail()
	c.say("BURL forged LAST", "553 5.7.1*")
	c.beginMail()
	c.say("BURL head LAST", "250 *")
	late.say("BURL head LAST", "450 4.7.1*")
}

func TestWhereBURLIsNotOffered(t *testing.T) {
	for _, mode := range []Mode{MX, Submission} {
		r, urls := startBURL(t, mode, nil)
		urls.upgrading.Store(mode == Submission)
		c := r.dial()
		c.expect("220*")
		if got := c.say("EHLO c", "250*"); strings.Contains(got, "BURL") {
			t.Errorf("%v offers %s", mode, got)
		}
		c.say("BURL head LAST", "500 *")
	}
}
