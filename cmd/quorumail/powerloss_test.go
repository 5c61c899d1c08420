package main

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net/textproto"
	"sync"
	"testing"
	"time"

	"github.com/emersion/go-imap/v2"

	"github.com/quorumail/quorumail/cluster/clustertest"
	"github.com/quorumail/quorumail/jepsen/disk/faultfs"
)

// TestPowerLossOfOneNode cuts the power of nodes that stand alone: what was acknowledged is there, once, and nothing is half. 16 to 700
// crashes.
func TestPowerLossOfOneNode(t *testing.T) {
	t.Parallel()
	crashes, machines := clustertest.Sized(8, 76, 700), clustertest.Sized(2, 4, 4)
	seed := clustertest.Seed(t)
	for i := range machines {
		// Starting is mostly waiting: several machines share the processors.
		t.Run(fmt.Sprint("machine ", i), func(t *testing.T) {
			t.Parallel()
			r := newRig(t, seed+uint64(i), []string{"wal", "bolt"}[i%2], 1, 2)
			p := newPlug(r, seed+uint64(i))
			for range (crashes + machines - 1) / machines {
				if p.round(r.nodes); t.Failed() {
					return
				}
			}
			p.readEverything()
		})
	}
}

// TestPowerLossOfThreeNodes cuts the power of one node, of two, or of all three at once. 5 to 300 rounds.
func TestPowerLossOfThreeNodes(t *testing.T) {
	t.Parallel()
	rounds := clustertest.Sized(5, 24, 300)
	seed := clustertest.Seed(t)
	r := newRig(t, seed, "wal", 3, 3)
	p := newPlug(r, seed)
	for range rounds {
		victims := r.nodes
		if k := p.r.IntN(5); k < 3 {
			victims = r.nodes[k : k+1]
		} else if k == 3 {
			victims = r.nodes[1:]
		}
		if p.round(victims); t.Failed() {
			return
		}
	}
	p.readEverything()
}

// plug pulls the plug while writers write.
type plug struct {
	rig     *rig
	r       *rand.Rand
	writers []*writer
	crashes int
	early   int // of them, before the node served again
	kept    int
	lost    int
}

func newPlug(r *rig, seed uint64) *plug {
	p := &plug{rig: r, r: rand.New(rand.NewPCG(seed, 1))}
	for i, a := range r.accounts {
		p.writers = append(p.writers, newWriter(a, rand.New(rand.NewPCG(seed, 100+uint64(i)))))
	}
	return p
}

// round lets the writers write, cuts the power of some nodes at a random moment, boots them, and verifies.
func (p *plug) round(victims []*rigNode) {
	p.rig.t.Helper()
	begun, cut := make(chan struct{}, len(p.writers)), make(chan struct{})
	var wg sync.WaitGroup
	for i, w := range p.writers {
		wg.Add(1)
		go func() {
			defer wg.Done()
			// The writer goes on until its node dies: what is under way then is what a crash is about.
			err := w.run(p.rig.nodes[(i+p.crashes)%len(p.rig.nodes)], begun, cut)
			if err != nil {
				p.rig.t.Errorf("before the crash: %v", err)
			}
		}()
	}
	<-begun                                                        // logging in takes long on a busy machine
	time.Sleep(time.Duration(20+p.r.IntN(350)) * time.Millisecond) // the moment is random: nothing is waited for
	close(cut)
	p.cut(victims)
	wg.Wait()
	for _, n := range victims {
		n.start()
	}
	if p.r.IntN(6) == 0 {
		p.cutEarly(victims)
	}
	for _, n := range p.rig.nodes {
		n.ready()
	}
	for i, w := range p.writers {
		if err := w.verifyWhenAvailable(p.rig.nodes[(i+p.crashes)%len(p.rig.nodes)], false); err != nil {
			p.rig.t.Errorf("after crash %d: %v", p.crashes, err)
		}
	}
	p.rig.check()
}

func (p *plug) cut(victims []*rigNode) {
	for _, n := range victims {
		_ = n.cmd.Process.Kill() // all at once; it may have stopped itself
	}
	for _, n := range victims {
		n.kill()
		keep, loss := n.powerLoss()
		p.rig.t.Logf("crash %d: %s keeps %v: %d changes survive, %d do not", p.crashes, n.name, keep, loss.Kept, loss.Lost)
		p.kept += loss.Kept
		p.lost += loss.Lost
	}
	p.crashes++
}

// cutEarly cuts the power again while the nodes recover.
func (p *plug) cutEarly(victims []*rigNode) {
	// The moment is random: nothing is waited for.
	time.Sleep(time.Duration(p.r.IntN(300)) * time.Millisecond)
	p.early++
	p.cut(victims)
	for _, n := range victims {
		n.start()
	}
}

// readEverything reads everything at every node.
func (p *plug) readEverything() {
	p.rig.t.Helper()
	acked := 0
	for _, w := range p.writers {
		acked += w.acked
		for _, n := range p.rig.nodes {
			if err := w.verifyWhenAvailable(n, true); err != nil {
				p.rig.t.Errorf("at the end: %v", err)
			}
		}
	}
	p.rig.t.Logf("%d crashes (%d during recovery), %d things acknowledged; of the unsynced changes %d survived, %d did not", p.crashes, p.early, acked, p.kept, p.lost)
	if p.lost == 0 || acked == 0 {
		p.rig.t.Error("nothing was acknowledged or nothing was forgotten: the test proves nothing")
	}
}

// verifyWhenAvailable asks again where the node says "not now": on a busy machine a cluster loses its leader at times, with no fault of ours.
func (w *writer) verifyWhenAvailable(n *rigNode, all bool) (err error) {
	for range 10 {
		err = w.verify(n, all)
		if !saysLater(err) {
			break
		}
		n.ready()
	}
	return err
}

// saysLater tells a node's answer that it cannot serve just now.
func saysLater(err error) bool {
	if reply, ok := errors.AsType[*textproto.Error](err); ok {
		return reply.Code == 451 || reply.Code == 421
	}
	no, ok := errors.AsType[*imap.Error](err)
	return ok && no.Code == imap.ResponseCodeUnavailable
}

// TestPowerLossIsNoticed makes a disk lie about every fsync: if the tests above could not tell, they would prove nothing.
func TestPowerLossIsNoticed(t *testing.T) {
	t.Parallel()
	seed := clustertest.Seed(t)
	r := newRig(t, seed, "wal", 1, 1)
	w := newWriter(r.accounts[0], rand.New(rand.NewPCG(seed, 2)))
	n := r.nodes[0]
	n.stop()
	if err := n.disk.Unmount(); err != nil { // what came before is safe
		t.Fatal(err)
	}
	n.mount()
	if _, err := n.disk.Inject(faultfs.Rule{Op: "fsync|fsyncdir", Lie: true}); err != nil {
		t.Fatal(err)
	}
	n.start()
	n.ready()
	cut := make(chan struct{})
	close(cut)
	if err := w.run(n, make(chan struct{}, 1), cut); err != nil || w.acked == 0 {
		t.Fatalf("%d things were acknowledged, %v", w.acked, err)
	}
	n.kill()
	if _, err := n.disk.Crash(faultfs.KeepNone); err != nil {
		t.Fatal(err)
	}
	n.mount()
	n.start()
	n.ready()
	if err := w.verify(n, true); err == nil {
		t.Errorf("%d things were acknowledged on a disk that lost all of them, and nobody noticed", w.acked)
	} else {
		t.Logf("noticed, as it should be: %v", err)
	}
}
