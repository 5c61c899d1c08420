package queue

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorumail/quorumail/cluster/clustertest"
	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/queue/route"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

var (
	dead  = netip.MustParseAddrPort("192.0.2.1:25")
	alive = netip.MustParseAddrPort("192.0.2.2:25")
)

// exchangers are other systems whose mail servers have addresses. The dead one takes connections and says nothing for five minutes.
type exchangers struct {
	*sink
	of func(domain string) []netip.AddrPort

	mu                 sync.Mutex
	back               bool // the dead one answers; guarded by mu
	waiting, most, all int  // attempts that wait for the dead one; guarded by mu
}

func (s *exchangers) note(by int) (back bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.waiting += by
	s.all += max(0, by)
	s.most = max(s.most, s.waiting)
	return s.back
}

func (s *exchangers) Send(ctx context.Context, m *Message, entries []*storepb.QueueEntry) []Outcome {
	domain := smtp.DomainOf(entries[0].Address)
	plan := route.Plan{Key: s.Destination(domain), Hosts: []route.Host{{Addrs: s.of(domain)}}}
	if o, worth := m.probeHosts(plan); !worth {
		return all(entries, o)
	}
	for _, a := range plan.Hosts[0].Addrs {
		if m.hostWatch().Ask(a) != nil {
			continue
		}
		if a == dead && !s.note(1) {
			task.Sleep(ctx, 5*time.Minute)
			s.note(-1)
			m.hostWatch().Heard(a, errors.New("no answer in time"))
			continue
		}
		m.hostWatch().Heard(a, nil)
		return s.sink.Send(ctx, m, entries)
	}
	return all(entries, Outcome{Result: store.AttemptDeferred, Code: 451, Status: "4.4.2", Reason: "no answer in time", HostDown: true})
}

func TestDeadServerOfManyDomainsHoldsUpNoOtherMail(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		s := &exchangers{sink: w.sender, of: func(domain string) []netip.AddrPort {
			if domain == "near.test" {
				return []netip.AddrPort{alive}
			}
			return []netip.AddrPort{dead}
		}}
		w.start("a", func(c *Config) { c.Sender = s })
		domains := clustertest.Sized(150, 400, 400)
		for i := range domains {
			w.accept(mail{id: fmt.Sprint("q", i), from: "an@here.test", queued: elsewhere(fmt.Sprintf("x@d%d.test", i))})
		}
		w.accept(mail{id: "near", from: "an@here.test", queued: elsewhere("x@near.test")})
		elapse(time.Second)
		if w.sender.copies("near x@near.test") != 1 {
			t.Error("the sender's other mail waits for a dead server")
		}
		elapse(30 * time.Second)
		told := 0
		for _, e := range w.entries() {
			if strings.Contains(e.Reason, "192.0.2.1 is not responding") && e.Attempts == 0 {
				told++
			}
		}
		if told != domains-maxProbes {
			t.Errorf("%d of %d are told to wait for it, but for the %d that ask", told, domains, maxProbes)
		}
		w.pass(time.Hour)
		s.mu.Lock()
		most, asked := s.most, s.all
		s.back = true
		s.mu.Unlock()
		if most != maxProbes || asked > 20 {
			t.Errorf("the dead server was asked %d times in an hour, at most %d times at once", asked, most)
		}
		w.pass(2 * time.Hour)
		if left := w.entries(); len(left) != 0 {
			t.Errorf("after it came back there wait %d, such as %v", len(left), left[0])
		}
	})
}

func TestDeadServerIsPassedOver(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		s := &exchangers{sink: w.sender, of: func(string) []netip.AddrPort { return []netip.AddrPort{dead, alive} }}
		w.start("a", func(c *Config) { c.Sender = s })
		for i := range 200 {
			w.accept(mail{id: fmt.Sprint("q", i), from: "an@here.test", queued: elsewhere(fmt.Sprintf("x@d%d.test", i))})
		}
		elapse(time.Minute)
		if left := len(w.entries()); left != maxProbes {
			t.Errorf("after a minute %d wait, want only those %d that ask the dead server", left, maxProbes)
		}
		elapse(5 * time.Minute)
		if left := len(w.entries()); left != 0 {
			t.Errorf("after six minutes %d wait", left)
		}
	})
}

func TestAdministratorsRetryAsksADeadServer(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		s := &exchangers{sink: w.sender, of: func(string) []netip.AddrPort { return []netip.AddrPort{dead} }}
		w.start("a", func(c *Config) { c.Sender = s })
		w.accept(mail{id: "q", from: "an@here.test", queued: elsewhere("x@far.test")})
		elapse(5*time.Minute + time.Second)
		s.mu.Lock()
		s.back = true
		s.mu.Unlock()
		w.do(&storepb.Command{Op: &storepb.Command_QueueAdmin{QueueAdmin: &storepb.QueueAdmin{Refs: []*storepb.QueueRef{refOf(w.entries()[0])}, Action: uint32(store.ActionRetry)}}})
		elapse(time.Second)
		if w.sender.copies("q x@far.test") != 1 {
			t.Errorf("it waits on: %v", w.entries())
		}
	})
}

// What answers is used by as many as want it.
func TestAnswersLetMoreBegin(t *testing.T) {
	h, under := newHostTable(), []*hostProbe{}
	h.now = func() time.Time { return start }
	begin := func(n int) (begun int) {
		for i := range n {
			a := h.startProbe(fmt.Sprint(n, i), start)
			if a.choose(fmt.Sprint(n, i), []netip.AddrPort{alive}) {
				under, begun = append(under, a), begun+1
				continue
			}
			a.finish()
		}
		return begun
	}
	if n := begin(100); n != maxProbes {
		t.Errorf("%d ask a server that nobody knows, want %d", n, maxProbes)
	}
	for i := range 3 {
		under[i].Heard(alive, nil)
		if n := begin(100); n != maxProbes {
			t.Errorf("after answer %d there begin %d more, want %d", i+1, n, maxProbes)
		}
	}
	for _, a := range under {
		a.finish()
	}
	if n := begin(100); n != maxProbes {
		t.Errorf("when all have ended %d begin, want %d", n, maxProbes)
	}
}

// A message that goes over a kept connection, to another address than the one that comes first, does not wait for that one any more.
func TestKeptConnectionLeavesNobodyWaiting(t *testing.T) {
	h := newHostTable()
	h.now = func() time.Time { return start }
	for i := range 2 * maxProbes {
		p := h.startProbe(fmt.Sprint("both", i), start)
		if !p.choose(fmt.Sprint("both", i), []netip.AddrPort{dead, alive}) {
			t.Fatalf("attempt %d may not begin", i)
		}
		p.Heard(alive, nil)
		p.finish()
	}
	h.now = func() time.Time { return start.Add(time.Hour) }
	if p := h.startProbe("one", h.now()); !p.choose("one", []netip.AddrPort{dead}) {
		t.Errorf("an address that nobody asks is left alone: %v", h.backOffOf("one", h.now()))
	}
}
