package submission

import (
	"context"
	"log/slog"
	"slices"
	"testing"
	"time"

	"github.com/quorumail/quorumail/protocol/jmap/jmaptest"
	"github.com/quorumail/quorumail/protocol/jmap/mail"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/protocol/smtp/smtpd"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/replica"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// site is a real store, smtpd and JMAP server for x.vn. The test plays its directory, its checks and its queue.
type site struct {
	*jmaptest.Rig
	smtpd.Auth     // nobody logs in here
	smtpd.Resolver // nor writes to the postmaster

	t        *testing.T
	service  *Service
	an, binh *jmaptest.Client
	identity string

	verdict   smtpd.Verdict
	rate      rate
	notReady  error
	meanwhile func() // once, right before a message is proposed
	lost      error  // what is heard of a proposal that succeeded
	ahead     time.Duration
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func newSite(t *testing.T) *site {
	s := &site{Rig: jmaptest.New(t), t: t}
	s.an = s.node()
	s.binh = s.Client("binh@x.vn")
	s.identity = s.an.Call("Identity/get", `{}`).Text("list/0/id")
	return s
}

// node starts another server over the same store, and logs in there.
func (s *site) node() *jmaptest.Client {
	server := must(smtpd.New(smtpd.Config{Mode: smtpd.JMAP, Hostname: "mx.x.vn", Store: s, Resolver: s, Auth: s, Checks: s, AccountRate: &s.rate,
		NewSummarizer: func() smtpd.Summarizer { return summarizer{mime.NewSummarizer()} }, Limits: smtpd.Limits{Counts: smtpd.Counts{MessageBytes: 9000}}}))
	s.service = New(Config{Store: s.Store, SMTP: server, MaySendAs: s.MaySendAs, Now: func() time.Time { return time.Now().Add(s.ahead) },
		Logger: slog.New(slog.NewTextHandler(s.t.Output(), nil))})
	return s.Serve(mail.Module(mail.Config{Store: s.Store}), s.service.Module(), s.service.MDNModule()).Client("an@x.vn")
}

type summarizer struct{ *mime.Summarizer }

func (s summarizer) Finish() ([]byte, error) { return s.Summary().Marshal(), nil }

type rate struct{ spent bool }

func (r *rate) Room(string, int) bool { return !r.spent }
func (r *rate) Take(string, int) bool { return !r.spent }

func (s *site) NewBody() (smtpd.Body, error)                       { return s.Store.NewBody() }
func (s *site) Ready() error                                       { return s.notReady }
func (s *site) NeedsContent(bool) bool                             { return false }
func (s *site) Elsewhere(context.Context, smtp.Address) error      { return nil }
func (s *site) Room(context.Context, store.AccountID, int64) error { return nil }

func (s *site) Check(context.Context, *smtpd.CheckedMessage) (smtpd.Verdict, error) {
	return s.verdict, nil
}

func (s *site) MaySendAs(_ context.Context, _ store.AccountID, a smtp.Address) (bool, error) {
	return slices.Contains([]string{"an", "sales"}, a.Local), nil
}

func (s *site) AddMessage(ctx context.Context, body smtpd.Body, msg *storepb.AddMessage) (*storepb.Result, error) {
	if f := s.meanwhile; f != nil {
		s.meanwhile = nil
		f()
	}
	res, err := s.Store.AddMessage(ctx, body.(*replica.Upload), msg)
	if s.lost != nil {
		return nil, s.lost
	}
	return res, err
}

func (s *site) Resolve(_ context.Context, a smtp.Address) ([]state.Recipient, error) {
	if a.Domain != "x.vn" {
		return nil, smtpd.ErrNotLocal
	}
	v := s.Store.View()
	defer v.Close()
	return v.Resolve(a.Canonical())
}

const letter = "From: an@x.vn\r\nTo: Binh@x.vn\r\nCc: binh@x.vn\r\nBcc: far@y.org\r\nMessage-ID: <1@x.vn>\r\n\r\nChào anh\r\n"

const heldEnvelope = `{"mailFrom":{"email":"an@x.vn","parameters":{"holdfor":"600"}},"rcptTo":[{"email":"binh@x.vn"},{"email":"far@y.org"}]}`

func (s *site) draft(message string) string {
	return store.EmailID(s.Deliver("an@x.vn", message).Email).String()
}

func creation(envelope string) string {
	return `"create":{"k":{"identityId":$1,"emailId":$2,"envelope":` + envelope + `}}`
}

func (s *site) submit(emailID, envelope string) jmaptest.Value {
	s.t.Helper()
	return s.an.Call("EmailSubmission/set", `{`+creation(envelope)+`}`, s.identity, emailID)
}

func (s *site) get(id string) jmaptest.Value {
	return s.an.Call("EmailSubmission/get", `{"ids":[$1]}`, id).At("list/0")
}

func (s *site) undo(id string) jmaptest.Value {
	return s.an.Call("EmailSubmission/set", `{"update":{$1:{"undoStatus":"canceled"}}}`, id)
}

func (s *site) entries() (list []*storepb.QueueEntry) {
	v := s.Store.View()
	defer v.Close()
	must(0, v.QueueEntries(0, 0, func(e *storepb.QueueEntry) bool { list = append(list, e); return true }))
	return list
}

// has checks how many messages Binh has, and how many recipients wait.
func (s *site) has(delivered, waiting int) {
	s.t.Helper()
	if got := s.binh.Call("Email/query", `{}`).Texts("ids"); len(got) != delivered || len(s.entries()) != waiting {
		s.t.Fatalf("delivered are %v, and there wait %v; want %d and %d", got, s.entries(), delivered, waiting)
	}
}

func (s *site) first() *storepb.QueueRef {
	e := s.entries()[0]
	return &storepb.QueueRef{Message: e.Message, Number: e.Number, Epoch: e.Epoch}
}

// answer is another server's to the first entry.
func (s *site) answer(result store.AttemptResult, code uint32, text string) {
	outcome := &storepb.QueueOutcome{Ref: s.first(), Result: uint32(result), Code: code, Reason: text}
	s.Do(&storepb.Command{Op: &storepb.Command_QueueOutcomes{QueueOutcomes: &storepb.QueueOutcomes{Outcomes: []*storepb.QueueOutcome{outcome}}}})
}
