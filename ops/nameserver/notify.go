package nameserver

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"time"

	"github.com/miekg/dns"
	"golang.org/x/sync/errgroup"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/nameserver/zone"
)

const (
	notifyEvery   = task.TickInterval
	notifyTime    = 2 * time.Second
	longestPause  = 5 * time.Minute
	notifyAtOnce  = 32
	notifyPatient = 15 * time.Minute // before a secondary that is behind is a finding
)

type secondary struct {
	origin  string
	address netip.AddrPort
}

// progress is how far a secondary is, as this node sees it.
type progress struct {
	wanted  uint32 // the serial of which it is told
	has     uint32 // 0: it has not said
	trouble string // "": it is up to date
	behind  time.Time
	next    time.Time
	pause   time.Duration
	busy    bool
}

// notify tells the secondaries of each new edition (RFC 1996), again and again until they have it. Every node does: they listen only to their primaries.
func (s *Service) notify(ctx context.Context) {
	var telling errgroup.Group
	telling.SetLimit(notifyAtOnce)
	defer telling.Wait()
	task.Every(ctx, notifyEvery, func(ctx context.Context) {
		zones := s.Zones()
		for _, sec := range s.due(zones) {
			telling.Go(func() error {
				has, err := s.tell(ctx, sec, zones[sec.origin])
				s.told(sec, has, err)
				return nil
			})
		}
	})
}

// due are the secondaries that have to be told now.
func (s *Service) due(zones zone.Set) (out []secondary) {
	sh := s.loaded.Load()
	if sh == nil || len(sh.Zones) > 0 && Job.CheckLocal(s.cfg.Store) != nil {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	known, now := map[secondary]bool{}, time.Now()
	for origin, z := range sh.Zones {
		if zones[origin] == nil || zones[origin].Edition == nil {
			continue
		}
		for _, address := range z.Secondaries {
			sec := secondary{origin, address}
			if known[sec] = true; s.secondaries[sec] == nil {
				s.secondaries[sec] = &progress{}
			}
			if s.secondaries[sec].begin(zones[origin].Edition.SOA().Serial, now) {
				out = append(out, sec)
			}
		}
	}
	maps.DeleteFunc(s.secondaries, func(sec secondary, _ *progress) bool { return !known[sec] })
	return out
}

func (p *progress) begin(serial uint32, now time.Time) bool {
	if p.busy {
		return false
	}
	if p.wanted != serial {
		if p.trouble == "" {
			p.trouble, p.behind = "NOTIFY is in progress", now
		}
		p.wanted, p.next, p.pause = serial, now, 250*time.Millisecond
	}
	p.busy = p.trouble != "" && !now.Before(p.next)
	return p.busy
}

func (s *Service) told(sec secondary, has uint32, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	p := s.secondaries[sec]
	if p == nil {
		return
	}
	p.busy, p.has, p.trouble, p.next, p.pause = false, has, "", time.Now().Add(p.pause), min(2*p.pause, longestPause)
	if err != nil {
		p.trouble = err.Error()
	}
}

// tell returns no error if the secondary has the edition. One that answers no questions, as some providers' do, only has to take the notice.
func (s *Service) tell(ctx context.Context, sec secondary, z *zone.Served) (has uint32, err error) {
	soa := z.Edition.SOA()
	notice := new(dns.Msg).SetNotify(sec.origin)
	notice.Answer = []dns.RR{soa}
	_, noticeErr := s.exchange(ctx, sec.address, notice, z.Key)
	has, err = s.serialAt(ctx, sec)
	switch {
	case err == nil && has == soa.Serial:
		return has, nil
	case err == nil && !zone.Newer(soa.Serial, has): // of a former primary, or from before a restore
		return has, fmt.Errorf("the secondary does not transfer the zone because its serial is higher than the zone's serial %d; run: quorumail dns zone set %s --serial-above %d", soa.Serial, plain(sec.origin), has)
	case noticeErr != nil:
		return has, fmt.Errorf("NOTIFY: %w", noticeErr)
	case err == nil:
		return has, fmt.Errorf("the secondary has serial %d instead of %d", has, soa.Serial)
	case errors.Is(err, errNotLoaded):
		return 0, err
	}
	return 0, nil
}

var errNotLoaded = errors.New("the secondary returns SERVFAIL: it has not loaded the zone")

func (s *Service) serialAt(ctx context.Context, sec secondary) (uint32, error) {
	query := new(dns.Msg).SetQuestion(sec.origin, dns.TypeSOA)
	query.RecursionDesired = false
	m, err := s.exchange(ctx, sec.address, query, nil)
	if m != nil && m.Rcode == dns.RcodeServerFailure {
		return 0, errNotLoaded
	}
	if err != nil {
		return 0, err
	}
	for _, rr := range m.Answer {
		if soa, ok := rr.(*dns.SOA); ok {
			return soa.Serial, nil
		}
	}
	return 0, errors.New("the secondary does not serve the zone")
}

// exchange also returns an answer whose code is an error.
func (s *Service) exchange(ctx context.Context, to netip.AddrPort, query *dns.Msg, key *zone.TSIGKey) (*dns.Msg, error) {
	c := &dns.Client{Timeout: notifyTime, Dialer: &net.Dialer{}}
	if from := s.cfg.Source; from.IsValid() && from.Is4() == to.Addr().Is4() {
		c.Dialer.LocalAddr = &net.UDPAddr{IP: from.AsSlice()}
	}
	if key != nil {
		c.TsigSecret = map[string]string{key.Name: key.Secret}
		query.SetTsig(key.Name, key.Algorithm, 300, time.Now().Unix())
	}
	conn, err := c.DialContext(ctx, to.String())
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	m, _, err := c.ExchangeWithConnContext(ctx, query, conn)
	if m != nil && m.Rcode != dns.RcodeSuccess {
		return m, fmt.Errorf("the secondary returns %s", dns.RcodeToString[m.Rcode])
	}
	return m, err
}

// awaitSecondaries returns when they have a zone's serial, or have had their time.
func (s *Service) awaitSecondaries(ctx context.Context, z *stored) {
	ctx, cancel := context.WithTimeout(ctx, secondariesTime)
	defer cancel()
	for _, address := range z.Secondaries {
		for {
			has, err := s.serialAt(ctx, secondary{z.Origin, address})
			if err == nil && !zone.Newer(z.Serial, has) || !task.Sleep(ctx, 250*time.Millisecond) {
				break
			}
		}
	}
}
