package sendapi

import (
	"bytes"
	"context"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/mail"
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorumail/quorumail/protocol/jmap/jmaptest"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/protocol/smtp/smtpd"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/replica"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// rig is a Service over a real store and smtpd. It plays the directory, the filters and the rate limit.
type rig struct {
	*jmaptest.Rig
	smtpd.Auth
	smtpd.Resolver

	t       *testing.T
	service *Service
	user    smtpd.Identity
	rate    rateLimit
	verdict smtpd.Verdict
	// around, if set, runs once in place of the proposal of a message.
	around func(propose func() error) error

	accepted atomic.Int64
	last     atomic.Pointer[recordedBody]
}

func newRig(t *testing.T) *rig {
	r := &rig{Rig: jmaptest.New(t), t: t, rate: rateLimit{limit: 1000}}
	r.user = smtpd.Identity{Account: r.Account("shop@x.vn"), Address: "shop@x.vn"}
	server, err := smtpd.New(smtpd.Config{Mode: smtpd.JMAP, Hostname: "mx.x.vn", Store: r, Resolver: r, Auth: r, Checks: r, AccountRate: &r.rate,
		NewSummarizer: func() smtpd.Summarizer { return summarizer{mime.NewSummarizer()} },
		Limits:        smtpd.Limits{Counts: smtpd.Counts{MessageBytes: 20_000, Recipients: 100}}})
	if err != nil {
		t.Fatal(err)
	}
	now := time.Date(2026, 3, 1, 23, 0, 0, 0, time.UTC)
	r.service = New(Config{Store: r.Store, SMTP: server, Memory: r.Memory, SpoolDir: t.TempDir(),
		Now: func() time.Time { return now }, Logger: slog.New(slog.NewTextHandler(t.Output(), nil))})
	r.service.claimTime = time.Hour
	return r
}

type summarizer struct{ *mime.Summarizer }

func (s summarizer) Finish() ([]byte, error) { return s.Summary().Marshal(), nil }

type rateLimit struct {
	limit int64
	used  atomic.Int64
}

func (l *rateLimit) Room(_ string, n int) bool { return l.used.Load()+int64(n) <= l.limit }
func (l *rateLimit) Take(_ string, n int) bool { return l.used.Add(int64(n)) <= l.limit }

type recordedBody struct {
	*replica.Upload
	text       bytes.Buffer
	recipients []string
}

func (b *recordedBody) Write(p []byte) (int, error) {
	return io.MultiWriter(&b.text, b.Upload).Write(p)
}

func (r *rig) NewBody() (smtpd.Body, error) {
	upload, err := r.Store.NewBody()
	return &recordedBody{Upload: upload}, err
}

func (r *rig) AddMessage(ctx context.Context, body smtpd.Body, msg *storepb.AddMessage) (res *storepb.Result, err error) {
	b := body.(*recordedBody)
	b.recipients = msg.Origin.Recipients
	propose := func() error {
		if res, err = r.Store.AddMessage(ctx, b.Upload, msg); err == nil {
			r.accepted.Add(1)
			r.last.Store(b)
		}
		return err
	}
	if around := r.around; around != nil {
		r.around = nil
		err = around(propose)
	} else {
		err = propose()
	}
	return res, err
}

func (r *rig) Ready() error                                  { return nil }
func (r *rig) NeedsContent(bool) bool                        { return false }
func (r *rig) Elsewhere(context.Context, smtp.Address) error { return nil }

func (r *rig) MaySendAs(_ context.Context, _ store.AccountID, a smtp.Address) (bool, error) {
	return a.Canonical() == r.user.Address, nil
}

func (r *rig) Check(context.Context, *smtpd.CheckedMessage) (smtpd.Verdict, error) {
	return r.verdict, nil
}

func (r *rig) Resolve(_ context.Context, a smtp.Address) ([]state.Recipient, error) {
	if a.Domain == "x.vn" {
		return nil, store.ErrNotFound
	}
	return nil, smtpd.ErrNotLocal
}

func (r *rig) do(key, mediaType string, body io.Reader) *httptest.ResponseRecorder {
	w, req := httptest.NewRecorder(), httptest.NewRequest(http.MethodPost, "/", body)
	req.Header.Set("Content-Type", mediaType)
	if key != "" {
		req.Header.Set(keyHeader, key)
	}
	r.service.Serve(w, req, r.user, netip.IPv6Loopback())
	return w
}

func (r *rig) post(key, body string) *httptest.ResponseRecorder {
	return r.do(key, "Application/JSON; charset=utf-8", strings.NewReader(body))
}

// expect checks a response's status, and returns its JSON.
func (r *rig) expect(status int, w *httptest.ResponseRecorder) jmaptest.Value {
	r.t.Helper()
	temporary := status == 408 || status == 429 || status == 503
	if w.Code != status || temporary != (w.Header().Get("Retry-After") != "") {
		r.t.Errorf("got %d %v %s, want status %d", w.Code, w.Header(), w.Body, status)
	}
	return jmaptest.Parse(r.t, w.Body.Bytes())
}

func (r *rig) expectAccepted(want int64) {
	r.t.Helper()
	if got := r.accepted.Load(); got != want {
		r.t.Fatalf("%d messages were accepted, want %d", got, want)
	}
}

// lastMessage checks the recipients of the last message, and parses it with the standard library.
func (r *rig) lastMessage(recipients string) *mail.Message {
	r.t.Helper()
	b := r.last.Load()
	if b == nil {
		r.t.Fatal("no message was accepted")
	}
	m, err := mail.ReadMessage(&b.text)
	if got := strings.Join(b.recipients, " "); err != nil || got != recipients {
		r.t.Fatalf("recipients %q, want %q; error %v", got, recipients, err)
	}
	return m
}
