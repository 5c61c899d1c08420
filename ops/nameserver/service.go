package nameserver

import (
	"context"
	"log/slog"
	"net/netip"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/miekg/dns"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/nameserver/dnssec"
	"github.com/quorumail/quorumail/ops/nameserver/zone"
	"github.com/quorumail/quorumail/ops/seal"
	"github.com/quorumail/quorumail/store/state"
)

// Config is what a Service needs. Only Listener and Source may be left out.
type Config struct {
	Self    string // this node's id
	Name    string // and its name, for findings
	DataDir string
	Store   seal.Store
	Sealer  dnssec.Sealer

	// Site is what the cluster knows now. It may leave out the DKIM records of domains for which holds says false.
	Site func(v *state.View, holds func(name string) bool) (Site, error)
	// Ready tells whether clients should go to a host now. It must not block.
	Ready func(id string) bool
	// CaughtUp tells whether this node has a majority, and its state is up to date.
	CaughtUp func() bool
	// Leads tells whether this is the node that makes the changes which come by themselves.
	Leads func() bool
	// Others calls MethodRevision at all other living nodes, and returns when they have answered or ctx ends.
	Others func(ctx context.Context, request []byte) error
	// ParentDS asks the world for a zone's DS records. None and no error: the parent has none.
	ParentDS func(ctx context.Context, origin string) ([]*dns.DS, error)
	// Keys are those that this node shows or is about to show at port 25, as SubjectPublicKeyInfo; foreseen is false if another may come without notice.
	Keys func() (keys [][]byte, foreseen bool)

	Listener bool       // this node answers the DNS
	Source   netip.Addr // from which secondaries are notified; default: the system chooses
	Now      func() time.Time
	Logger   *slog.Logger
}

// Site is what records are generated from. Names are in ASCII, without a final dot.
type Site struct {
	Hosts       []Host
	Plans       []admin.DNSDomain
	ClientName  string   // the one that mail programs are told; "": none
	ClientNames []string // all that lead to the site
	Balanced    bool     // a load balancer has these names' addresses
}

// Host is a machine of the site.
type Host struct {
	ID         string
	Hostname   string
	Addrs      []netip.Addr
	Ports      map[string]uint16 // for mail programs, by listener
	Public     bool              // clients are sent to it
	NameServer bool

	// A front end cannot write to the state, so its keys come with it: see Config.Keys.
	FrontEnd bool
	Keys     [][]byte
	Foreseen bool
}

// Service is a node's part in the site's zones. It is safe for concurrent use.
type Service struct {
	cfg    Config
	served atomic.Pointer[zone.Set]
	loaded atomic.Pointer[shelf]

	following sync.Mutex
	editions  map[string]*edition // guarded by following
	caughtUp  bool                // at some time since the start; guarded by following
	kept      *shelf              // what the file holds; guarded by following

	mu          sync.Mutex
	troubles    map[trouble]string      // guarded by mu
	secondaries map[secondary]*progress // guarded by mu
}

// New makes a service that has the zones which this node had when it stopped.
func New(cfg Config) *Service {
	s := &Service{cfg: cfg, troubles: map[trouble]string{}, secondaries: map[secondary]*progress{}}
	s.served.Store(&zone.Set{})
	s.kept = s.readKept()
	s.follow()
	return s
}

// Run works until ctx ends.
func (s *Service) Run(ctx context.Context) error {
	var wg sync.WaitGroup
	wg.Go(func() { task.Every(ctx, followEvery, func(context.Context) { s.follow() }) })
	wg.Go(func() { task.Every(ctx, tendEvery, s.tend) })
	wg.Go(func() { s.watchParents(ctx) })
	wg.Go(func() { s.announceKeys(ctx) })
	if s.cfg.Listener {
		wg.Go(func() { s.notify(ctx) })
	}
	wg.Wait()
	return nil
}

// Zones are those that this node answers from now.
func (s *Service) Zones() zone.Set { return *s.served.Load() }

// Holds tells whether a zone of ours has the name, and does not delegate it.
func (s *Service) Holds(name string) bool {
	name = absolute(name)
	z := s.Zones().Find(name, dns.TypeSOA)
	return z != nil && z.Live != nil && !z.Live.Delegated(name)
}

// Answer is what the zones say to a query with one question: REFUSED for a name outside of them. Its records must not be changed.
func (s *Service) Answer(query *dns.Msg) *dns.Msg {
	m, edns := new(dns.Msg).SetReply(query), query.IsEdns0()
	s.Zones().Answer(m, query.Question[0].Name, query.Question[0].Qtype, edns != nil && edns.Do())
	return m
}

// absolute is for names that were checked before. One that is none lies in no zone.
func absolute(name string) string {
	parsed, err := zone.ParseName(name)
	if err != nil {
		return "."
	}
	return parsed
}

// plain is a name as people write it.
func plain(name string) string { return strings.TrimSuffix(name, ".") }
