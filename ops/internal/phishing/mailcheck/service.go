package mailcheck

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"net/netip"
	"time"

	"golang.org/x/time/rate"

	"github.com/quorumail/quorumail/internal/ratelimit"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/internal/people/colleagues"
	"github.com/quorumail/quorumail/ops/internal/phishing/deception"
	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
	"github.com/quorumail/quorumail/protocol/mdn"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/queue/letter"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
)

// Config is what a Service works with. All fields are required.
type Config struct {
	Book *colleagues.Book
	// HasWritten reports whether one of the users has written to an address.
	HasWritten      func(users []smtp.Address, to smtp.Address) bool
	TrustedNetworks func() []netip.Prefix
	// Transport carries the requests to unsubscribe. It must refuse addresses that are not public.
	Transport  http.RoundTripper
	Letters    *letter.Sender
	Roles      func(*state.View) ([]admin.Role, error)
	Postmaster func(*state.View) ([]state.Recipient, error)
	Now        func() time.Time
	Logger     *slog.Logger
}

// Service has the methods of the type MessageCheck. It is safe for concurrent use.
type Service struct {
	cfg   Config
	posts *ratelimit.Limiter[store.AccountID]
}

// New returns a Service.
func New(cfg Config) *Service {
	limits := ratelimit.Config{Rate: rate.Every(10 * time.Second), Burst: 30, MaxKeys: 10_000, MaxActive: 32, MaxActivePerKey: 2}
	return &Service{cfg: cfg, posts: ratelimit.New[store.AccountID](limits)}
}

// Module returns the JMAP methods.
func (s *Service) Module() jmapd.Module {
	return jmapd.Module{Capability: jmap.Own, Shared: true, Methods: map[string]jmapd.Method{
		"MessageCheck/get":            method(s.get),
		"MessageCheck/unsubscribe":    method(s.unsubscribe),
		"MessageCheck/reportPhishing": method(s.reportPhishing),
	}}
}

// maxReadBytes is how much of a message is examined, and attached to a report. Webmail displays
// 500 KB of a body, which takes up to twice that in quoted-printable.
const maxReadBytes = 1 << 20

// message is a stored message that the user may read.
type message struct {
	*deception.Message
	id      store.EmailID
	queueID string
	raw     []byte
}

type emailArgs struct {
	AccountID string `json:"accountId"`
	EmailID   string `json:"emailId"`
}

// method returns a JMAP method that reads the email of its arguments and calls f.
func method[R any](f func(context.Context, *jmapd.Call, *message) (R, error)) jmapd.Method {
	return jmapd.Handle(func(ctx context.Context, c *jmapd.Call, args *emailArgs) (none R, err error) {
		scratch := c.Memory().Scratch()
		defer scratch.Release()
		m, err := read(ctx, c, args.EmailID, scratch.Need)
		if errors.Is(err, store.ErrNotFound) {
			return none, jmap.Fail("notFound", "email %.40q not found", args.EmailID)
		} else if err != nil {
			return none, err
		}
		return f(ctx, c, m)
	})
}

func read(ctx context.Context, c *jmapd.Call, emailID string, reserve func(int64) error) (*message, error) {
	id, valid := jmap.ParseID('E', emailID)
	if !valid {
		return nil, store.ErrNotFound
	}
	body, err := c.OpenBlob(ctx, jmap.BlobID{Email: id}.String()) // this checks the user's rights
	if err != nil {
		return nil, err
	}
	defer body.Close()
	stored, err := c.View().Email(store.EmailID(id))
	if err != nil {
		return nil, err
	}
	size := min(stored.RawBytes, maxReadBytes)
	headerBytes := size
	if summary, err := mime.UnmarshalHead(stored.Summary); err == nil {
		headerBytes = min(size, summary.HeaderBytes)
	}
	if err := reserve(4*size + mime.HeaderMemory(headerBytes)); err != nil {
		return nil, err
	}
	raw := make([]byte, size)
	if _, err := io.ReadFull(body, raw); err != nil {
		return nil, err
	}
	m := &message{deception.Parse(raw, stored.QueueId), store.EmailID(id), stored.QueueId, raw}
	return m, m.FollowResend(c.View(), stored.QueueId)
}

type checkResult struct {
	deception.Assessment
	Arrival     deception.Arrival `json:"arrival"`
	Unsubscribe unsubscribeWays   `json:"unsubscribe"`
	Receipt     *receiptRequest   `json:"receipt"` // nil: none was requested, or none may be sent
	// Disposition is set if the message is itself a read receipt, such as "displayed".
	Disposition string `json:"disposition,omitempty"`
}

type receiptRequest struct {
	To []string `json:"to"`
	// Unusual says that the receipt would not go to the envelope sender alone.
	Unusual bool `json:"unusual"`
}

func (s *Service) get(_ context.Context, c *jmapd.Call, m *message) (*checkResult, error) {
	organization, err := s.cfg.Book.For(c.User.Address)
	if err != nil {
		return nil, err
	}
	knows := func(address string) bool {
		user, userErr := smtp.ParseAddress(c.User.Address)
		to, err := smtp.ParseAddress(address)
		return userErr == nil && err == nil && s.cfg.HasWritten([]smtp.Address{user}, to)
	}
	reader := deception.Reader{Organization: organization, Knows: knows, TrustedNetworks: s.cfg.TrustedNetworks()}
	result := &checkResult{Assessment: deception.Assess(m.Message, reader), Arrival: m.Arrival, Unsubscribe: waysToUnsubscribe(m.Message)}
	if receipt, err := mdn.Parse(m.raw); err == nil {
		result.Disposition = receipt.Disposition.Type
	}
	// MDN/send works only in the user's own account.
	if request, found := mdn.ParseRequest(m.Header); found && c.Account == c.User.Account {
		result.Receipt = &receiptRequest{Unusual: request.NeedsConsent}
		for _, to := range request.To {
			result.Receipt.To = append(result.Receipt.To, to.String())
		}
	}
	return result, nil
}
