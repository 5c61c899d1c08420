package rspamd

import (
	"io"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/queue/filter"
)

const letter = "Subject: a\r\nX-Old: b\r\n\r\nhello\r\n"

// serve answers like an rspamd that always says the same, and notes the last question.
func serve(t *testing.T, status int, answer string) (address string, asked *http.Request, body *string) {
	t.Helper()
	asked, body = &http.Request{}, new(string)
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		raw, err := io.ReadAll(r.Body)
		if err != nil {
			t.Error(err)
		}
		*asked, *body = *r, string(raw)
		w.WriteHeader(status)
		_, _ = io.WriteString(w, answer)
	}))
	t.Cleanup(s.Close)
	return s.Listener.Addr().String(), asked, body
}

func message(t *testing.T) *filter.Message {
	t.Helper()
	to, err := smtp.ParseAddress("bình@example.org")
	if err != nil {
		t.Fatal(err)
	}
	return &filter.Message{QueueID: "q1", Client: netip.MustParseAddr("203.0.113.7"), Helo: "an evil\r\nUser: postmaster", Recipients: []smtp.Address{to, to}, Direction: filter.In,
		Open: func() (io.ReadCloser, error) { return io.NopCloser(strings.NewReader(letter)), nil }}
}

func TestVerdicts(t *testing.T) {
	for name, tt := range map[string]struct {
		answer string
		want   filter.Action
		reply  string
		note   string
		result string // the message with what is changed
	}{
		"nothing": {`{"action":"no action","score":-1.25,"required_score":15,"symbols":{},"messages":[],"milter":[]}`, filter.Accept, "", "rspamd: no action, -1.2 of 15.0", letter},
		"spam": {`{"action":"add header","score":7,"required_score":15,"symbols":{"LOW":{"score":0.1},"BAYES_SPAM":{"score":5.1},"NONE":{"score":0},"GOOD":{"score":-0.5}},
			"milter":{"add_headers":{"X-Spam":{"value":"Yes","order":0},"X-More":["a",{"value":"b"}]},"remove_headers":{"X-Old":0}}}`, filter.Junk, "",
			"rspamd: add header, 7.0 of 15.0 BAYES_SPAM GOOD LOW", "X-More: a\r\nX-More: b\r\nX-Spam: Yes\r\nSubject: a\r\n\r\nhello\r\n"},
		"another subject": {`{"action":"rewrite subject","subject":"*** SPAM *** a","score":9,"required_score":15}`, filter.Junk, "", "rspamd: rewrite subject, 9.0 of 15.0", "Subject: *** SPAM *** a\r\nX-Old: b\r\n\r\nhello\r\n"},
		"later":           {`{"action":"soft reject","score":1,"required_score":15,"messages":{"smtp_message":"Greylisted"}}`, filter.Tempfail, "Greylisted", "rspamd: soft reject, 1.0 of 15.0", letter},
		"never":           {`{"action":"reject","score":20,"required_score":15}`, filter.Reject, "Message rejected as spam", "rspamd: reject, 20.0 of 15.0", letter},
		"dropped":         {`{"action":"discard","score":20,"required_score":15}`, filter.Quarantine, "", "rspamd: discard, 20.0 of 15.0", letter},
	} {
		t.Run(name, func(t *testing.T) {
			address, _, _ := serve(t, http.StatusOK, tt.answer)
			c := New([]string{address})
			v, err := c.Check(t.Context(), message(t))
			if err != nil || v.Action != tt.want || v.Reply != tt.reply || strings.Join(v.Notes, "") != tt.note {
				t.Errorf("got %+v, %v", v, err)
			}
			changed, err := io.ReadAll(mime.ChangeHeader(strings.NewReader(letter), v.Changes))
			if got := strings.Join(v.Headers, "") + string(changed); err != nil || got != tt.result {
				t.Errorf("the message becomes %q, %v; want %q", got, err, tt.result)
			}
		})
	}
}

func TestEnvelope(t *testing.T) {
	address, asked, body := serve(t, http.StatusOK, `{"action":"no action"}`)
	if _, err := New([]string{address}).Check(t.Context(), message(t)); err != nil {
		t.Fatal(err)
	}
	h := asked.Header
	if asked.URL.Path != "/checkv2" || h.Get("IP") != "203.0.113.7" || len(h.Values("Rcpt")) != 2 || h.Get("Rcpt") != "bình@example.org" || h.Get("Helo") != "an evil??User: postmaster" || h.Get("User") != "" || *body != letter {
		t.Errorf("asked %s %v, body %q", asked.URL, h, *body)
	}
}

// What is no verdict must never let a message pass.
func TestNoVerdict(t *testing.T) {
	for name, tt := range map[string]struct {
		status int
		answer string
	}{
		"an error in its words":  {http.StatusOK, `{"error":"no memory"}`},
		"an error of HTTP":       {http.StatusInternalServerError, `{"action":"no action"}`},
		"no JSON":                {http.StatusOK, "hello"},
		"a field within a field": {http.StatusOK, `{"action":"no action","milter":{"add_headers":{"X-A":"b\r\nBcc: all@example.org"}}}`},
	} {
		t.Run(name, func(t *testing.T) {
			address, _, _ := serve(t, tt.status, tt.answer)
			if v, err := New([]string{address}).Check(t.Context(), message(t)); err == nil {
				t.Errorf("it says %v", v)
			}
		})
	}
}

func TestProbe(t *testing.T) {
	address, _, _ := serve(t, http.StatusOK, "pong\r\n")
	c := New([]string{address})
	if err := c.Probe(t.Context()); err != nil {
		t.Error(err)
	}
	other, _, _ := serve(t, http.StatusOK, "<html>")
	if err := New([]string{other}).Probe(t.Context()); err == nil {
		t.Error("another web server passed as rspamd")
	}
}
