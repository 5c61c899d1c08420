package adminapi

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/internal/peercall"
	"github.com/quorumail/quorumail/ops/internal/rejections"
	"github.com/quorumail/quorumail/ops/seal"
	"github.com/quorumail/quorumail/queue/reports"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/blob"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
)

// API answers administrators about queues, traces and keys for signing, from this node's copy of the state.
type API struct {
	cfg    Config
	change sync.Mutex // orders read-then-write changes of keys at this node
}

// Config is what an API needs.
type Config struct {
	Store    Store
	Self     string           // this node's id
	Secrets  *seal.Sealer     // of the private keys
	Now      func() time.Time // default: time.Now
	Reporter *reports.Reporter
	Logger   *slog.Logger

	// Rejections searches the SMTP rejections of all nodes; nil: there are none.
	Rejections func(context.Context, rejections.Query) (rejections.Result, peercall.Missing)
	// OpenBody reads a message. "quarantine.preview" needs it.
	OpenBody func(context.Context, store.BodyID) (blob.Reader, error)
	// Outbox may be nil.
	Outbox Outbox
}

// Store is the node's copy of the state; *replica.Replica is one.
type Store interface{ record.Store }

// barrierTimeout is how long an administrator's question waits for the cluster.
const barrierTimeout = 5 * time.Second

// New makes an API, whose methods Register makes known.
func New(c Config) *API {
	if c.Now == nil {
		c.Now = time.Now
	}
	return &API{cfg: c}
}

// Register says which methods the API answers.
func (a *API) Register(s *admin.Server) {
	describeMethods(s)
	admin.Handle(s, "queue.list", a.listQueue)
	admin.Handle(s, "queue.count", a.countQueue)
	admin.Handle(s, "queue.summary", a.summarizeQueue)
	admin.Handle(s, "queue.show", a.showQueue)
	admin.Handle(s, "queue.act", a.actOnQueue)
	admin.Handle(s, "trace", a.trace)
	admin.Handle(s, "trace.search", a.searchTraces)
	a.registerPreview(s)
	admin.Handle(s, "reports", a.sumReports)
	admin.HandleLong(s, "reports.send", a.sendReports)
	a.registerDKIM(s)
}

// read runs f on the state as the cluster has it now.
func (a *API) read(ctx context.Context, f func(*state.View) error) error {
	if err := record.BarrierWithin(ctx, barrierTimeout, a.cfg.Store); err != nil {
		return i18n.Errorf(store.ErrUnavailable, "api.no-quorum", "cannot read the latest state, because the cluster may have no quorum (see: quorumail status): %w", err)
	}
	v := a.cfg.Store.View()
	defer v.Close()
	return f(v)
}

// names are what people call the servers that were ever members.
type names map[string]string

func serverNames(v *state.View) (names, error) {
	servers, err := v.EverServers()
	if err != nil {
		return nil, fmt.Errorf("read the node names: %w", err)
	}
	out := names{}
	for _, s := range servers {
		out[s.Id] = s.Name
	}
	return out, nil
}

// of is the name of a server, or its id when it has none any more.
func (n names) of(id string) string {
	if name := n[id]; name != "" {
		return name
	}
	return id
}

// ids are those of the servers that an administrator means by a name or an id.
func (n names) ids(nameOrID string) map[string]bool {
	out := map[string]bool{}
	for id, name := range n {
		if id == nameOrID || name == nameOrID {
			out[id] = true
		}
	}
	return out
}

// addressOf is the address of an account, for people.
func addressOf(v *state.View, id uint64) (string, error) {
	if id == 0 {
		return "", nil
	}
	a, err := v.Account(store.AccountID(id))
	if errors.Is(err, store.ErrNotFound) {
		return fmt.Sprintf("account %d (removed)", id), nil
	}
	if err != nil {
		return "", fmt.Errorf("read account %d: %w", id, err)
	}
	return a.Address, nil
}

// moment is a time of the replicated state; 0 is none.
func moment(unixMs int64) time.Time {
	if unixMs == 0 {
		return time.Time{}
	}
	return time.UnixMilli(unixMs).UTC()
}
