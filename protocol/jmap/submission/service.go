package submission

import (
	"context"
	"errors"
	"log/slog"
	"strconv"
	"time"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
	"github.com/quorumail/quorumail/protocol/jmap/records"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/protocol/smtp/smtpd"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/replica"
)

// Config is what a Service works with. All fields are required.
type Config struct {
	Store *replica.Replica
	SMTP  *smtpd.Server // of the mode smtpd.JMAP
	// MaySendAs is that of smtpd.Auth.
	MaySendAs func(context.Context, store.AccountID, smtp.Address) (bool, error)
	Now       func() time.Time
	Logger    *slog.Logger
}

// Service has the methods of the capability for submission.
type Service struct {
	cfg         Config
	identities  *identities
	submissions *records.Type
	followed    schedule
}

// New makes a service.
func New(cfg Config) *Service {
	return &Service{cfg: cfg, identities: newIdentities(cfg), submissions: newSubmissions(), followed: schedule{accounts: map[store.AccountID]look{}}}
}

// Module is the service as a part of a server.
func (s *Service) Module() jmapd.Module {
	return jmapd.Module{Capability: jmap.Submission, ForAccount: s.capability, States: s.states, Methods: map[string]jmapd.Method{
		"Identity/get":                 jmapd.Handle(s.identities.get),
		"Identity/changes":             jmapd.Handle(s.identities.Changes),
		"Identity/set":                 jmapd.Handle(s.identities.set),
		"EmailSubmission/get":          settled(s, s.submissions.Get),
		"EmailSubmission/changes":      settled(s, s.submissions.Changes),
		"EmailSubmission/query":        settled(s, s.submissions.Query),
		"EmailSubmission/queryChanges": settled(s, s.submissions.QueryChanges),
		"EmailSubmission/set":          jmapd.Handle(s.set),
	}}
}

// settled is a method that reads records which say what the queues know now.
func settled[A, R any](s *Service, read func(context.Context, *jmapd.Call, *A) (R, error)) jmapd.Method {
	return jmapd.Handle(func(ctx context.Context, c *jmapd.Call, args *A) (R, error) {
		s.follow(ctx, c.Account)
		return read(ctx, c, args)
	})
}

// capability: RFC 8621 §1.3.2.
func (s *Service) capability(context.Context, *jmapd.Call) (jmap.Object, error) {
	seconds := int(maxHold.Seconds())
	latest := s.cfg.Now().Add(maxHold).Truncate(24 * time.Hour) // or the session would have another state each second
	return jmap.Object{"maxDelayedSend": seconds, "submissionExtensions": map[string][]string{
		"FUTURERELEASE": {strconv.Itoa(seconds), jmap.UTCDate(latest)},
		"SIZE":          {strconv.FormatInt(s.cfg.SMTP.Counts().MessageBytes, 10)},
		"DSN":           {}, "REQUIRETLS": {}, "SMTPUTF8": {}, "8BITMIME": {},
	}}, nil
}

// states also has this node follow the account's submissions: the one that took them may be gone.
func (s *Service) states(ctx context.Context, c *jmapd.Call) (map[string]string, error) {
	identity, identityErr := s.identities.pushedState(ctx, c)
	submission, err := s.submissions.State(ctx, c)
	s.followed.noteState(c.Account, submission)
	return map[string]string{"Identity": identity, "EmailSubmission": submission}, errors.Join(identityErr, err)
}
