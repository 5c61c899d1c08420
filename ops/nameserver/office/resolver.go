package office

import (
	"context"
	"fmt"
	"log/slog"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	miekg "github.com/miekg/dns"
	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/time/rate"

	"github.com/quorumail/quorumail/internal/ratelimit"
	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/health"
	"github.com/quorumail/quorumail/queue/route/dns"
)

const (
	answerTime = 10 * time.Second // clients have given up by then
	loopPause  = 5 * time.Minute

	burstSeconds     = 10     // a browser that restores its tabs looks up hundreds of names at once
	maxClients       = 16_384 // addresses with their own rate limit; all others share one
	maxWaiting       = 512    // queries in progress
	maxWaitingOfEach = 128    // queries in progress for one address
)

// Config is what a [Resolver] needs. All fields are required.
type Config struct {
	Client *dns.Client // that of the node's mail
	Lookup config.Lookup
	Logger *slog.Logger
}

// Resolver answers the office's queries. It is a prometheus.Collector.
type Resolver struct {
	*prometheus.CounterVec

	cfg       Config
	settings  atomic.Pointer[settings]
	following sync.Mutex // or older settings could be stored after newer ones
	changed   chan struct{}
	limiter   *ratelimit.Limiter[netip.Addr]
	loops     atomic.Pointer[[]netip.AddrPort]
}

// settings are read once for each change: strangers' queries must cost next to nothing.
type settings struct {
	networks []netip.Prefix
	rate     int
	log      bool
}

// New makes a resolver that follows the settings as they are now.
func New(cfg Config) *Resolver {
	r := &Resolver{cfg: cfg, changed: make(chan struct{}, 1), CounterVec: prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "quorumail_resolver_queries_total", Help: "Queries to the LAN resolver, by result."}, []string{"result"})}
	r.limiter = ratelimit.New[netip.Addr](ratelimit.Config{MaxKeys: maxClients, ShareOverflow: true, MaxActive: maxWaiting, MaxActivePerKey: maxWaitingOfEach})
	r.loops.Store(new([]netip.AddrPort))
	r.Follow()
	return r
}

// Follow reads the settings again.
func (r *Resolver) Follow() {
	r.following.Lock()
	defer r.following.Unlock()
	now := &settings{networks: config.ResolverNetworks.From(r.cfg.Lookup), rate: config.ResolverRate.From(r.cfg.Lookup), log: config.ResolverLog.From(r.cfg.Lookup)}
	if before := r.settings.Swap(now); before != nil && !slices.Equal(before.networks, now.networks) {
		task.Wake(r.changed)
	}
}

// On tells whether any network may ask.
func (r *Resolver) On() bool { return len(r.settings.Load().networks) > 0 }

// Serves tells whether an address may ask.
func (r *Resolver) Serves(from netip.Addr) bool {
	from = from.Unmap().WithZone("")
	return slices.ContainsFunc(r.settings.Load().networks, func(p netip.Prefix) bool { return p.Contains(from) })
}

// Answer answers a query with one question. The reply has no OPT record, and may not fit a datagram.
func (r *Resolver) Answer(ctx context.Context, from netip.Addr, query *miekg.Msg) *miekg.Msg {
	reply, result := r.answer(ctx, query, from)
	r.WithLabelValues(result).Inc()
	if r.settings.Load().log && result != "refused" && result != "limited" { // or a flood would fill the disk
		q := query.Question[0]
		r.cfg.Logger.Info("resolved a DNS query", "pkg", "office", "from", from.Unmap(), "name", q.Name, "type", miekg.Type(q.Qtype).String(), "answer", miekg.RcodeToString[reply.Rcode])
	}
	return reply
}

func (r *Resolver) answer(ctx context.Context, query *miekg.Msg, from netip.Addr) (reply *miekg.Msg, result string) {
	if !r.Serves(from) || !ordinary(query) {
		return new(miekg.Msg).SetRcode(query, miekg.RcodeRefused), "refused"
	}
	perSecond := r.settings.Load().rate
	r.limiter.SetRate(rate.Limit(perSecond), burstSeconds*perSecond)
	done, ok := r.limiter.Acquire(from.Unmap(), time.Now())
	if !ok {
		return new(miekg.Msg).SetRcode(query, miekg.RcodeRefused), "limited" // the client asks the next node at once
	}
	defer done()
	if query.Question[0].Qtype == miekg.TypeANY {
		return minimalANY(query), "answered"
	}
	ctx, cancel := context.WithTimeout(ctx, answerTime)
	defer cancel()
	reply, err := r.cfg.Client.Relay(ctx, query)
	if err != nil {
		reply = new(miekg.Msg).SetRcode(query, miekg.RcodeServerFailure)
		reply.RecursionAvailable = true
		return reply, "failed"
	}
	return reply, "answered"
}

// ordinary tells a query for records that asks for recursion. Without that bit it would only show what others have looked up.
func ordinary(query *miekg.Msg) bool {
	q := query.Question[0]
	meta := q.Qtype == 0 || q.Qtype == miekg.TypeOPT || q.Qtype >= 128 && q.Qtype < miekg.TypeANY // RFC 6895 §3.1: transfers and the like
	return query.RecursionDesired && q.Qclass == miekg.ClassINET && !meta
}

// minimalANY answers as RFC 8482 §4.2 has it.
func minimalANY(query *miekg.Msg) *miekg.Msg {
	reply := new(miekg.Msg).SetReply(query)
	reply.RecursionAvailable = true
	reply.Answer = []miekg.RR{&miekg.HINFO{Hdr: miekg.RR_Header{Name: query.Question[0].Name, Rrtype: miekg.TypeHINFO, Class: miekg.ClassINET, Ttl: 3600}, Cpu: "RFC8482"}}
	return reply
}

// Run looks for servers that forward to this node, until ctx ends.
func (r *Resolver) Run(ctx context.Context) error {
	// The other nodes on the way of a loop may have the new settings, or their ports, a moment later than this one.
	for pause := time.Second; ; pause = min(4*pause, loopPause) {
		var found []netip.AddrPort
		if r.On() {
			found = r.cfg.Client.FindLoops(ctx)
		}
		r.loops.Store(&found)
		select {
		case <-ctx.Done():
			return nil
		case <-r.changed:
			pause = time.Second / 4
		case <-time.After(pause):
		}
	}
}

// Findings tell of such servers.
func (r *Resolver) Findings(node string) (out []health.Finding) {
	for _, server := range *r.loops.Load() {
		out = append(out, health.ResolverLoop.Of(node, fmt.Sprintf("%s forwards queries to the name server %s, which sends them back", node, server))...)
	}
	return out
}
