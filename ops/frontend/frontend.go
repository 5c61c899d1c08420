package frontend

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"reflect"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorumail/quorumail/cluster/transport"
	"github.com/quorumail/quorumail/internal/drain"
	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/frontend/gateway"
	"github.com/quorumail/quorumail/store"
)

// Config is what a FrontEnd needs. All of it is required but for Stores and Files.
type Config struct {
	Name, Hostname string
	Version        string // of the program
	DataDir        string
	Stores         []string   // addresses of store nodes besides those that the cluster tells
	Face           admin.Face // without ports and key
	MaxConnections int        // of each listener
	// Files gives the certificate of the configuration; nil: the cluster gives one.
	Files  func(*tls.ClientHelloInfo) (*tls.Certificate, error)
	Logger *slog.Logger
}

// FrontEnd carries sessions. Make it with New.
type FrontEnd struct {
	activity drain.Group    // of the mail sessions
	requests drain.Requests // of the web

	Metrics *Metrics

	cfg      Config
	log      *slog.Logger
	guest    *transport.Guest
	certs    *certificates
	throttle throttle
	rejected unreported
	policy   atomic.Pointer[gateway.Policy] // nil before the first news
	sessions atomic.Int64
	stopping atomic.Bool
	linking  sync.WaitGroup

	saving sync.Mutex      // held while the cluster is written
	saved  gateway.Cluster // guarded by saving

	mu      sync.Mutex
	cluster gateway.Cluster    // guarded by mu
	uplinks map[string]*uplink // by address; guarded by mu
	ports   map[string]uint16  // of the listeners; replaced, never changed; guarded by mu
	renamed error              // the configuration has other names than the cluster; guarded by mu
}

// New reads the data folder of a front end that has joined.
func New(cfg Config) (*FrontEnd, error) {
	f := &FrontEnd{cfg: cfg, log: cfg.Logger.With("pkg", "frontend"), uplinks: map[string]*uplink{}}
	f.Metrics = newMetrics(f)
	key, err := loadKey(cfg.DataDir, keyFile)
	if err != nil {
		return nil, err
	}
	if f.guest, err = transport.NewGuest(key); err != nil {
		return nil, fmt.Errorf("%s: %w", keyFile, err)
	}
	if f.certs, err = newCertificates(cfg); err != nil {
		return nil, err
	}
	f.cluster, err = loadCluster(cfg.DataDir)
	f.saved = f.cluster
	return f, err
}

// Run keeps in touch with the store nodes until ctx ends.
func (f *FrontEnd) Run(ctx context.Context) error {
	defer f.linking.Wait()
	for {
		f.relink(ctx)
		if !task.Sleep(ctx, gateway.HelloEvery) {
			return nil
		}
	}
}

// relink has an uplink for each address that is known. One that is known no more goes when its sessions have.
func (f *FrontEnd) relink(ctx context.Context) {
	f.mu.Lock()
	defer f.mu.Unlock()
	wanted := slices.Clone(f.cfg.Stores)
	for _, s := range f.cluster.Stores {
		wanted = append(wanted, s.Address)
	}
	for address, u := range f.uplinks {
		if !slices.Contains(wanted, address) && u.sessions == 0 {
			u.stop()
			delete(f.uplinks, address)
		}
	}
	for _, address := range wanted {
		if f.uplinks[address] == nil {
			f.uplinks[address] = f.startUplink(ctx, address)
		}
	}
}

// learn takes over what a node says of the cluster. Only one that has a majority is believed: one that was away would tell of the past.
func (f *FrontEnd) learn(n gateway.News) {
	f.policy.Store(&n.Policy)
	f.saving.Lock()
	defer f.saving.Unlock()
	f.mu.Lock()
	f.cluster, f.renamed = n.Cluster, nil
	if !strings.EqualFold(n.Name, f.cfg.Name) || !strings.EqualFold(n.Hostname, f.cfg.Hostname) {
		f.renamed = fmt.Errorf("this front end joined with the name %s and the hostname %s: restore them in the configuration, or empty %s and join again", n.Name, n.Hostname, f.cfg.DataDir)
	}
	f.mu.Unlock()
	if reflect.DeepEqual(f.saved, n.Cluster) {
		return
	}
	f.saved = n.Cluster // also after a failure, which is told once: it matters only at the next start
	if err := saveCluster(f.cfg.DataDir, n.Cluster); err != nil {
		f.log.Error("failed to save the list of store nodes", "err", err)
	}
}

// Stop tells the store nodes and /readyz that clients should go elsewhere.
func (f *FrontEnd) Stop() { f.stopping.Store(true) }

// Able is nil once the front end could serve a client, and else says why not.
func (f *FrontEnd) Able() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.able()
}

// able needs mu.
func (f *FrontEnd) able() error {
	var troubles []string
	for _, u := range f.uplinks {
		if u.fitness == gateway.Unfit {
			troubles = append(troubles, u.address+": "+u.trouble)
		}
	}
	slices.Sort(troubles)
	var err error
	switch {
	case len(troubles) == len(f.uplinks):
		err = fmt.Errorf("no store node is ready (%s)", strings.Join(troubles, "; "))
	case f.renamed != nil:
		err = f.renamed
	case f.policy.Load() == nil || len(f.certs.shown()) == 0:
		err = errors.New("waiting for the TLS certificate")
	default:
		return nil
	}
	return store.Errorf(store.ErrUnavailable, "%w", err)
}

// Ready is nil if clients should come here, and else says why not.
func (f *FrontEnd) Ready() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.stopping.Load() {
		return store.Errorf(store.ErrUnavailable, "this front end is stopping")
	}
	if err := f.able(); err != nil || f.ports != nil {
		return err
	}
	return store.Errorf(store.ErrUnavailable, "this front end is not listening for clients yet")
}

// Listens says that all listeners are open, at these ports.
func (f *FrontEnd) Listens(ports map[string]uint16) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.ports = ports
}

// Stores tells how the store nodes are from here.
func (f *FrontEnd) Stores() (list []admin.StoreLink) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, u := range f.uplinks {
		list = append(list, admin.StoreLink{Address: u.address, ID: u.id, Ready: u.fitness != gateway.Unfit, NotReady: u.trouble, Sessions: u.sessions,
			RoundTripMs: float64(u.distance().Microseconds()) / 1000})
	}
	slices.SortFunc(list, func(a, b admin.StoreLink) int { return strings.Compare(a.Address, b.Address) })
	return list
}

func (f *FrontEnd) hello() gateway.Hello {
	h := gateway.Hello{Version: f.cfg.Version, Ready: f.Ready() == nil, Sessions: int(f.sessions.Load()), Face: f.cfg.Face}
	if shown := f.certs.shown(); len(shown) > 0 {
		own := shown[len(shown)-1].Leaf
		if h.Key, h.Files = own.RawSubjectPublicKeyInfo, f.cfg.Files != nil; h.Files {
			h.FileUntil = own.NotAfter
		}
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	h.Ports = f.ports
	for _, s := range f.cluster.Stores {
		if f.unreached(s) {
			h.Unreached = append(h.Unreached, s.ID)
		}
	}
	return h
}

// unreached tells whether a node has long been silent, under every address. It needs mu.
func (f *FrontEnd) unreached(s gateway.Store) bool {
	for _, u := range f.uplinks {
		if u.id == s.ID && u.failures == 0 {
			return false
		}
	}
	u := f.uplinks[s.Address]
	return u != nil && u.failures > 0 && time.Since(u.failing) > tellAfter
}
