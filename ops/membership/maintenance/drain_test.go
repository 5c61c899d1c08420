package maintenance

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

func TestDrainIsRefusedWithItsReason(t *testing.T) {
	for refusal, prepare := range map[string]func(*site){
		"n3 is unreachable":           func(s *site) { delete(s.reports, n3); s.add(n4, false) },
		"n3 is not ready (disk full)": func(s *site) { s.reports[n3].NotReady = "disk full" },
		"at least 3 voting nodes":     func(s *site) { s.servers[2].Voter = false },
		"does not support draining":   func(s *site) { s.older = n1 },
		"cannot reach a quorum":       func(s *site) { s.state.BarrierError = store.ErrUnavailable },
		"still catching up":           func(s *site) { s.state.BarrierError = cluster.ErrBehind },
		"its nodes are n2, n3":        func(s *site) { s.servers = s.servers[1:] },
	} {
		s := newSite(t)
		prepare(s)
		do(s, s.Drain, "N1", refusal)
		s.settles(len(s.servers))
	}
}

func TestOfTwoDrainsAtOnceOneIsRefused(t *testing.T) {
	for generations := range 2 {
		s := newSite(t)
		s.state.Before = func(*storepb.Command) {
			for range generations { // so that the name which the slow one writes is free again
				do(s, s.Drain, "n2", "")
				do(s, s.Undrain, "n2", "")
			}
			do(s, s.Drain, "n3", "")
		}
		do(s, s.Drain, "", "n3 is drained")
		s.settles(3, n3)
	}
}

func TestDrainIsDoneWhenNothingIsLeft(t *testing.T) {
	for _, c := range []struct {
		node string
		says report
		done bool
	}{{n3, report{}, false}, {n3, report{Resting: true, QueueLeft: 1}, false}, {n2, report{Resting: true}, false}, {n3, report{Resting: true}, true}} {
		s := newSite(t)
		s.reports[c.node], s.older = &c.says, n1
		if d := do(s, s.Drain, c.node, ""); d.Done != c.done {
			t.Errorf("%+v: %+v", c, d)
		}
	}
}

type ports struct {
	open  bool
	taken error
}

func (p *ports) Begin(context.Context) error { p.open = p.taken == nil; return p.taken }
func (p *ports) End(context.Context) Ended   { p.open = false; return Ended{} }
func (p *ports) Shed(context.Context) int    { return 0 }

func TestDrainedNodeServesOnlyWhileNoOtherDoes(t *testing.T) {
	s, w := newSite(t), &ports{}
	d := &Duty{Service: s.Service, Quorum: func() bool { return true }}
	later := func(when string, open bool) {
		t.Helper()
		d.spared = time.Now().Add(-standInAfter)
		if err := d.follow(t.Context(), w); !errors.Is(err, w.taken) || w.open != open {
			t.Fatalf("%s: open %v, %v", when, w.open, err)
		}
		if found := d.Findings("n1"); (len(found) > 0) != (open && len(s.Drained()) > 0) {
			t.Errorf("%s: the findings are %v", when, found)
		}
	}
	later("at first", true)
	do(s, s.Drain, "", "")
	delete(s.reports, n2)
	later("one other serves", false)
	s.reports[n3].NotReady = "disk full"
	later("none does", true)
	s.reports[n3].NotReady = ""
	later("one is back", false)
	do(s, s.Undrain, "", "")
	w.taken = errors.New("address in use")
	later("its port is taken", false)
	w.taken = nil
	later("its port is free", true)
}

func TestNodeIsNotToBeStoppedIfAnotherFailsDuringItsDrain(t *testing.T) {
	s := newSite(t)
	s.state.Before = func(*storepb.Command) { delete(s.reports, n3) }
	do(s, s.Drain, "n1", "") // a refusal would say that nothing has changed
	s.reports[n1].Resting = true
	for _, done := range []bool{false, true} {
		if list, err := s.List(t.Context(), admin.Empty{}); err != nil || list.Nodes[0].Drain.Done != done {
			t.Errorf("want done %v: %+v, %v", done, list.Nodes, err)
		}
		s.reports[n3] = &report{}
	}
}
