package sendapi

import (
	"context"
	"crypto/sha256"
	"io"
	"log/slog"
	"net/http"
	"net/netip"
	"strings"
	"time"

	"golang.org/x/time/rate"

	"github.com/quorumail/quorumail/internal/pipeline"
	"github.com/quorumail/quorumail/internal/ratelimit"
	"github.com/quorumail/quorumail/internal/spool"
	"github.com/quorumail/quorumail/protocol/membudget"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/protocol/smtp/smtpd"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/replica"
	"github.com/quorumail/quorumail/store/storepb"
)

// Config is what a Service works with. All fields are required.
type Config struct {
	Store    *replica.Replica
	SMTP     *smtpd.Server // of the mode smtpd.JMAP
	Memory   *membudget.Budget
	SpoolDir string // for requests that are too large to keep in memory
	Now      func() time.Time
	Logger   *slog.Logger
}

// Service serves the send API. It is safe for concurrent use.
type Service struct {
	cfg       Config
	running   *ratelimit.Limiter[store.AccountID]
	claimTime time.Duration // how long a request waits before it takes over another's claim
}

// The media types of requests.
const (
	jsonType = "application/json"
	rawType  = "message/rfc822"
)

const (
	// maxRequests bounds the requests that one account has in progress.
	maxRequests = 100
	// maxJSONBytes applies even if messages may be larger, because JSON is decoded in memory.
	maxJSONBytes = 64 << 20
	// maxDiscardedBytes bounds what is read of a request that was already rejected.
	maxDiscardedBytes = 256 << 20
)

// New returns a Service.
func New(cfg Config) *Service {
	cfg.Logger = cfg.Logger.With("pkg", "sendapi")
	return &Service{cfg: cfg, claimTime: 5 * time.Second,
		running: ratelimit.New[store.AccountID](ratelimit.Config{Rate: rate.Inf, MaxActivePerKey: maxRequests})}
}

// response is the answer to an accepted request.
type response struct {
	QueueID   string `json:"queue_id"`
	MessageID string `json:"message_id"` // with its angle brackets

	replayed bool // an earlier request sent the message
}

// request is one HTTP request in progress.
type request struct {
	*Service
	user   smtpd.Identity
	key    string // the hash of the idempotency key
	digest []byte // of the body
}

// Serve answers a request of an authenticated user. The caller has passed the read barrier.
func (s *Service) Serve(w http.ResponseWriter, r *http.Request, user smtpd.Identity, remote netip.Addr) {
	release, ok := s.running.Acquire(user.Account, s.cfg.Now())
	if !ok {
		writeProblem(w, errTooManyRequests)
		return
	}
	defer release()
	w, r, lease := s.cfg.Memory.LeaseHTTP(w, r, user.Account)
	defer lease.Release()
	res, err := (&request{Service: s, user: user}).handle(r, remote)
	if err != nil {
		p := s.problemOf(err)
		if p.retryAfter == 0 {
			discardBody(r)
		}
		writeProblem(w, p)
		return
	}
	if res.replayed {
		w.Header().Set("Idempotent-Replayed", "true")
	}
	writeJSON(w, http.StatusOK, jsonType, res)
}

// discardBody reads the rest of a rejected request. Many clients, such as Python's, read the response
// only after their upload. They would see a lost connection instead of the error, and keep retrying.
func discardBody(r *http.Request) {
	if r.Header.Get("Expect") == "" && r.ContentLength <= maxDiscardedBytes { // reading would send "100 Continue"
		_, _ = io.CopyN(io.Discard, r.Body, maxDiscardedBytes) // the response is the same if this fails
	}
}

func (x *request) handle(r *http.Request, remote netip.Addr) (*response, error) {
	mediaType, err := checkRequest(r)
	if err != nil {
		return nil, err
	}
	if x.key, err = parseKey(r.Header); err != nil {
		return nil, err
	}
	body := x.newBuffer()
	defer body.close()
	if err := x.readBody(r, mediaType, body); err != nil {
		return nil, err
	}
	if res, err := x.replay(); res != nil || err != nil {
		return res, err
	}
	ctx, content := r.Context(), body
	if mediaType == jsonType {
		content = x.newBuffer()
		defer content.close()
		if err := x.compose(ctx, body, content); err != nil {
			return nil, err
		}
		body.close()
	}
	m, err := readMessage(ctx, content, x.cfg.SMTP.Counts().Recipients)
	if err != nil {
		return nil, err
	}
	m.User, m.Remote, m.TLS = x.user, remote, r.TLS
	return x.sendOnce(ctx, m)
}

// checkRequest returns the media type of a request that the API can serve.
func checkRequest(r *http.Request) (string, error) {
	mediaType, _ := mime.ParseValue(r.Header.Get("Content-Type"))
	switch encoding := r.Header.Get("Content-Encoding"); {
	case r.Method != http.MethodPost:
		return "", refuse(http.StatusMethodNotAllowed, "invalid", "", "this URL accepts only POST")
	case r.URL.RawQuery != "":
		return "", invalid("", "this URL takes no query parameters")
	case mediaType != jsonType && mediaType != rawType:
		return "", refuse(http.StatusUnsupportedMediaType, "invalid", "Content-Type", "must be %s or %s", jsonType, rawType)
	case encoding != "" && !strings.EqualFold(encoding, "identity"):
		return "", refuse(http.StatusUnsupportedMediaType, "invalid", "Content-Encoding", "compressed requests are not supported")
	}
	return mediaType, nil
}

// readBody spools the body and sets x.digest.
func (x *request) readBody(r *http.Request, mediaType string, to *buffer) error {
	if mediaType == jsonType {
		to.maxBytes = min(2*to.maxBytes, maxJSONBytes) // escapes can make JSON larger than its message
	}
	if r.ContentLength > to.maxBytes {
		return tooLarge(to.maxBytes)
	}
	if err := membudget.From(r.Context()).Grow(spool.GuaranteedBytes); err != nil {
		return err
	}
	digest := sha256.New()
	_, err := io.Copy(io.MultiWriter(to, digest), clientReader{r.Body})
	x.digest = digest.Sum(nil)
	return err
}

// sendOnce submits the message, unless another request with the same key does.
func (x *request) sendOnce(ctx context.Context, m *message) (*response, error) {
	claim, res, err := x.claim(ctx)
	if res != nil || err != nil {
		return res, err
	}
	m.Record = func(receipt smtpd.Receipt) ([]*storepb.MemoChange, error) {
		if err := m.source.Err(); err != nil { // a reader may have taken it for the end of the message
			return nil, err
		}
		res = &response{QueueID: receipt.QueueID, MessageID: m.id}
		return x.memos(*res)
	}
	m.Source = pipeline.SendAPI
	refusal := x.cfg.SMTP.Submit(ctx, &m.Request)
	if refusal == nil {
		return res, nil
	}
	x.release(ctx, claim)
	// The command may have been applied after all, or another request may have taken the claim over.
	if res, err := x.replay(); res != nil || err != nil {
		return res, err
	}
	return nil, m.explain(refusal)
}
