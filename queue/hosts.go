package queue

import (
	"errors"
	"fmt"
	"net/netip"
	"sync"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/queue/remote"
	"github.com/quorumail/quorumail/queue/route"
	"github.com/quorumail/quorumail/store"
)

// Thousands of domains may have their mail at one server. If that is dead an attempt for each of them takes minutes, and together they would fill all
// jobs that their sender can have, while his other mail waits. So it is known of each address how it answers, whatever domain led to it: a few
// attempts ask one that has not answered yet, and the others wait for what they learn; one that is dead is left alone, and is passed over where a domain has
// others.

const (
	// maxProbes is how many attempts ask an address at once that has not answered since. After an answer as many more may begin, so that whoever
	// answers is soon used by all.
	maxProbes = 5
	// probePatience is after which time without an answer others wait no more for it, but are deferred.
	probePatience = 15 * time.Second
	// minBackOff is for how long, at least.
	minBackOff = 30 * time.Second
)

// hostTable has the addresses of mail servers that are being asked, or did not answer lately, and which destinations lead to them.
type hostTable struct {
	now      func() time.Time
	onAnswer func() // is told when one answered, so that others may go on

	mu      sync.Mutex
	hosts   map[netip.AddrPort]*mailHost // guarded by mu, as what it points to
	addrsOf map[string][]netip.AddrPort  // a destination's, in order, as its last attempt found them; guarded by mu
}

// mailHost is one address. With its answer it is forgotten, and with it how many asked.
type mailHost struct {
	probes       int       // attempts that ask it now
	probingSince time.Time // when the first of them began
	failures     int       // in a row
	retryAt      time.Time // it is left alone until then
	reason       string
}

// backOff is until when, and why, something is left alone.
type backOff struct {
	retryAt time.Time
	reason  string
}

func newHostTable() *hostTable {
	return &hostTable{now: time.Now, onAnswer: func() {}, hosts: map[netip.AddrPort]*mailHost{}, addrsOf: map[string][]netip.AddrPort{}}
}

// backOffAt tells whether an address is left alone, by all but those who ask it already; nil: it is not.
func (x *mailHost) backOffAt(addr netip.AddrPort, now time.Time) *backOff {
	switch {
	case x == nil:
		return nil
	case now.Before(x.retryAt):
		return &backOff{x.retryAt, x.reason}
	case x.fullyProbed() && now.Sub(x.probingSince) >= probePatience:
		return &backOff{now.Add(max(minBackOff, now.Sub(x.probingSince))), i18n.Stored("delivery.not-responding", "%s is not responding", addr.Addr())}
	}
	return nil
}

// fullyProbed tells whether enough attempts ask it already. One that failed is asked by one alone.
func (x *mailHost) fullyProbed() bool {
	return x != nil && (x.probes >= maxProbes || x.failures > 0 && x.probes > 0)
}

// firstUsable finds the address at which an attempt would begin now. None: it waits, or, where all are left alone, is deferred until the first of them is asked again.
func (h *hostTable) firstUsable(addrs []netip.AddrPort, now time.Time) (at netip.AddrPort, r *backOff) {
	waits := false
	for _, a := range addrs {
		x := h.hosts[a]
		off := x.backOffAt(a, now)
		switch {
		case off != nil:
			if r == nil || off.retryAt.Before(r.retryAt) {
				r = off
			}
		case !x.fullyProbed():
			return a, nil
		case x.failures == 0:
			return at, nil // it will answer any moment, and comes before the others (RFC 5321 §5.1)
		default:
			waits = true
		}
	}
	if waits {
		return at, nil
	}
	return at, r
}

// hasUsable tells whether an attempt at a destination may begin, as far as its servers are known.
func (h *hostTable) hasUsable(dest string, now time.Time) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	addrs := h.addrsOf[dest]
	if len(addrs) == 0 {
		return true
	}
	at, _ := h.firstUsable(addrs, now)
	return at.IsValid()
}

// backOffOf tells whether all servers of a destination are left alone; nil: they are not.
func (h *hostTable) backOffOf(dest string, now time.Time) *backOff {
	h.mu.Lock()
	defer h.mu.Unlock()
	_, r := h.firstUsable(h.addrsOf[dest], now)
	return r
}

// endBackOff lets a destination's servers be asked before their time.
func (h *hostTable) endBackOff(dest string, now time.Time) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, a := range h.addrsOf[dest] {
		if x := h.hosts[a]; x != nil && now.Before(x.retryAt) {
			x.retryAt = now
		}
	}
}

// hostProbe is what one job asks of the servers of its destination, one after the other. It is a remote.Watch.
type hostProbe struct {
	hosts   *hostTable
	probed  *mailHost // whose answer it waits for; nil: nobody's
	skipped map[netip.AddrPort]error
}

// startProbe begins an attempt at a destination. It counts from now on, so that no more begin than may go on.
func (h *hostTable) startProbe(dest string, now time.Time) *hostProbe {
	h.mu.Lock()
	defer h.mu.Unlock()
	p := &hostProbe{hosts: h}
	if at, _ := h.firstUsable(h.addrsOf[dest], now); at.IsValid() {
		p.probe(at, now)
	}
	return p
}

// choose tells whether an attempt at a destination may go on, now that it is known at which addresses that is.
func (p *hostProbe) choose(dest string, addrs []netip.AddrPort) bool {
	h := p.hosts
	h.mu.Lock()
	defer h.mu.Unlock()
	p.release()
	if len(h.addrsOf) >= maxDestinations {
		clear(h.addrsOf) // they are found again
	}
	now := h.now()
	h.addrsOf[dest], p.skipped = addrs, map[netip.AddrPort]error{}
	at, _ := h.firstUsable(addrs, now)
	if !at.IsValid() {
		return false
	}
	for _, other := range addrs {
		if r := h.hosts[other].backOffAt(other, now); r != nil {
			p.skipped[other] = errors.New(r.reason)
		}
	}
	p.probe(at, now)
	return true
}

// probe notes, under the lock, that an address is asked.
func (p *hostProbe) probe(at netip.AddrPort, now time.Time) {
	p.release()
	x := p.hosts.hosts[at]
	if x == nil {
		x = &mailHost{}
		p.hosts.hosts[at] = x
	}
	if x.probes == 0 {
		x.probingSince = now
	}
	x.probes++
	p.probed = x
}

// release notes, under the lock, that this attempt asks nobody any more.
func (p *hostProbe) release() {
	if p.probed != nil {
		p.probed.probes--
		p.probed = nil
	}
}

// finish ends the attempt.
func (p *hostProbe) finish() {
	p.hosts.mu.Lock()
	defer p.hosts.mu.Unlock()
	p.release()
	p.hosts.prune()
}

// prune forgets, under the lock, addresses of which nothing is known any more, when there are many.
func (h *hostTable) prune() {
	if len(h.hosts) <= maxDestinations {
		return
	}
	now := h.now()
	for at, x := range h.hosts {
		if x.probes == 0 && (x.failures == 0 || now.Sub(x.retryAt) > time.Hour) {
			delete(h.hosts, at)
		}
	}
}

// Ask implements remote.Watch.
func (p *hostProbe) Ask(addr netip.AddrPort) error {
	p.hosts.mu.Lock()
	defer p.hosts.mu.Unlock()
	if err := p.skipped[addr]; err != nil {
		return err
	}
	p.probe(addr, p.hosts.now())
	return nil
}

// Heard implements remote.Watch.
func (p *hostProbe) Heard(addr netip.AddrPort, silent error) {
	h := p.hosts
	h.mu.Lock()
	defer h.mu.Unlock()
	x, now := h.hosts[addr], h.now()
	if silent == nil {
		p.release() // it may have waited for another address than that of the connection that was kept
		if x != nil {
			delete(h.hosts, addr)
			h.onAnswer()
		}
		return
	}
	if x != nil && x == p.probed && !now.Before(x.retryAt) { // else it answered others since, or they have said so already
		x.failures++
		x.retryAt, x.reason = now.Add(hostBackOff(x.failures, seedOfText(addr.String()))), clip(fmt.Sprintf("%s: %s", addr.Addr(), silent), 900)
	}
	p.release()
}

// probeHosts tells whether any server of a plan is worth an attempt now. If not the outcome is that nothing was tried.
func (m *Message) probeHosts(p route.Plan) (Outcome, bool) {
	var addrs []netip.AddrPort
	for _, h := range p.Hosts {
		addrs = append(addrs, h.Addrs...)
	}
	if m.probe == nil || len(addrs) == 0 || m.probe.choose(p.Key, addrs) {
		return Outcome{}, true
	}
	return Outcome{Result: store.AttemptDeferred, Code: 451, Status: "4.4.1", Reason: i18n.Stored("delivery.waiting-for-server", "earlier deliveries are still waiting for the destination's servers to respond"), Untried: true}, false
}

// hostWatch is who is asked about the servers of a route; nil: nobody.
func (m *Message) hostWatch() remote.Watch {
	if m.probe == nil {
		return nil
	}
	return m.probe
}
