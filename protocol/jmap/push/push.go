package push

import (
	"cmp"
	"context"
	"log/slog"
	"net/http"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/quorumail/quorumail/internal/lru"
	"github.com/quorumail/quorumail/internal/ratelimit"
	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
	"github.com/quorumail/quorumail/protocol/jmap/records"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/replica"
)

// Config is what a Pusher works with. All is required but the last three.
type Config struct {
	Store *replica.Replica
	// Transport reaches addresses that users name, so it must refuse those inside the site (RFC 8620 §8.6).
	Transport http.RoundTripper
	// Secret is 32 random bytes, the same at all nodes: the key by which push services know the cluster.
	Secret func() ([]byte, error)
	// Contact is an address at which push services can complain.
	Contact string
	Leads   func() bool
	// Revoked tells whether a login, by its jmapd.User.Credential, is known to have ended.
	Revoked func(account store.AccountID, credential string) bool

	Pause  time.Duration    // between two looks at the subscriptions, and two messages to a device; 2 s
	Now    func() time.Time // nil: time.Now
	Logger *slog.Logger     // nil: none
}

// Pusher keeps subscriptions, and serves them.
type Pusher struct {
	cfg           Config
	subscriptions *records.Type
	// creations limits the requests to external servers that a user can cause (RFC 8620 §8.6).
	creations *ratelimit.Limiter[store.AccountID]

	mu     sync.Mutex
	signer *signer                   // nil until it is needed; guarded by mu
	tokens *lru.Cache[string, token] // by the service's origin; guarded by mu
	// alerts has a channel for each device that gets reminders; guarded by mu.
	alerts map[store.AccountID][]chan Alert
}

// New makes a Pusher.
func New(cfg Config) *Pusher {
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	cfg.Pause = cmp.Or(cfg.Pause, 2*time.Second)
	cfg.Logger = cmp.Or(cfg.Logger, slog.New(slog.DiscardHandler)).With("pkg", "push")
	p := &Pusher{cfg: cfg, tokens: lru.New[string, token](maxTokens), alerts: map[store.AccountID][]chan Alert{},
		creations: ratelimit.New[store.AccountID](ratelimit.Config{Rate: rate.Every(time.Minute), Burst: 30})}
	p.subscriptions = &records.Type{Table: table(), Check: p.check,
		Properties: append([]string{"url", "keys"}, shownProperties...), Immutable: []string{"deviceClientId", "url", "keys"},
		Hides: func(c *jmapd.Call, record jmap.Object) bool { return record["credential"] != c.User.Credential }}
	return p
}

// Modules have the type PushSubscription, and the key.
func (p *Pusher) Modules() []jmapd.Module {
	return []jmapd.Module{
		{Capability: jmap.Core, Methods: map[string]jmapd.Method{"PushSubscription/get": jmapd.Handle(p.get).WithoutAccount(),
			"PushSubscription/set": jmapd.Handle(p.set).WithoutAccount()}},
		{Capability: jmap.VAPID, ForServer: func(context.Context, *jmapd.Call) (jmap.Object, error) {
			s, err := p.vapid()
			if err != nil {
				return nil, err
			}
			return jmap.Object{"applicationServerKey": s.public}, nil
		}},
	}
}
