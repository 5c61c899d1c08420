package textindex

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/store"
)

// rig is an index on a simulated machine with two CPUs, in the time of package synctest.
type rig struct {
	*testing.T
	mail     *fakeMail
	fs       vfs.FS
	x        *Index
	registry *prometheus.Registry
	stop     func()

	idlePercent, busyPercent atomic.Int64 // of one CPU: idle on the machine, and used by the process
}

// messageCost is the time that indexing one message takes in a rig.
const messageCost = time.Millisecond

var small = []byte("Subject: small\r\n\r\nx\r\n")

func simulate(t *testing.T, test func(*rig)) {
	synctest.Test(t, func(t *testing.T) {
		r := &rig{T: t, mail: newFakeMail(), fs: vfs.NewMem()}
		r.mail.onOpen = func() { r.pass(messageCost) }
		r.open()
		defer func() { r.stop() }()
		test(r)
	})
}

func (r *rig) open() {
	m := NewMetrics()
	x, err := Open(Config{Dir: "search", FS: r.fs, Mail: r.mail, Notified: true, Metrics: m})
	if err != nil {
		r.Fatal(err)
	}
	times, last := cpuTimes{cpus: 2, limit: 2}, time.Now()
	x.pace.readCPU = func() (cpuTimes, bool) {
		d := time.Since(last)
		last = time.Now()
		times.total += 2 * d
		times.idle += d * time.Duration(r.idlePercent.Load()) / 100
		times.process += d * time.Duration(r.busyPercent.Load()) / 100
		return times, true
	}
	r.x, r.mail.changed, r.registry = x, x.Changed, prometheus.NewPedanticRegistry()
	r.registry.MustRegister(m)
	r.stop = func() { _ = x.Close() }
}

func (r *rig) run() {
	ctx, cancel := context.WithCancel(r.Context())
	var running sync.WaitGroup
	running.Go(func() { _ = r.x.Run(ctx) })
	r.stop = func() { cancel(); running.Wait(); _ = r.x.Close() }
}

func (r *rig) pass(d time.Duration) { task.Sleep(r.Context(), d) }

// deliver spreads messages over mailboxes.
func (r *rig) deliver(messages, mailboxes int) {
	for i := range messages {
		r.mail.add(uint64(1+i%mailboxes), small)
	}
}

// keepChanging reports changes, as of flags, for some time.
func (r *rig) keepChanging(d time.Duration) {
	for end := time.Now().Add(d); time.Now().Before(end); r.pass(100 * time.Millisecond) {
		r.mail.tell()
	}
}

// gather returns the metrics.
func (r *rig) gather() (waiting, indexed int) {
	r.Helper()
	synctest.Wait()
	families, err := r.registry.Gather()
	if err != nil {
		r.Fatal(err)
	}
	for _, f := range families {
		switch f.GetName() {
		case "quorumail_search_waiting":
			waiting = int(f.Metric[0].Gauge.GetValue())
		case "quorumail_search_indexed_total":
			indexed = int(f.Metric[0].Counter.GetValue())
		}
	}
	return waiting, indexed
}

// scrape returns the metrics, after it has compared the waiting messages with what Find knows.
func (r *rig) scrape() (waiting, indexed int) {
	r.Helper()
	waiting, indexed = r.gather()
	want := 0
	for mailbox, entries := range r.mail.entries {
		m, err := readMeta(r.x.db, boxKey(account, store.MailboxID(mailbox)))
		if err != nil {
			r.Fatal(err)
		}
		for uid := range entries {
			if uid >= m.below {
				want++
			}
		}
	}
	if waiting != want {
		r.Fatalf("the metric says that %d messages are waiting, but %d are", waiting, want)
	}
	return waiting, indexed
}

func (r *rig) expect(when string, waiting, indexed int) {
	r.Helper()
	if w, i := r.scrape(); w != waiting || i != indexed {
		r.Errorf("%s: %d messages are waiting and %d indexed, want %d and %d", when, w, i, waiting, indexed)
	}
}

// Once the node is idle, indexing runs at full speed, even if other nodes use all CPUs.
func TestBurstIsIndexedToTheLastMessage(t *testing.T) {
	for _, mailboxes := range []int{1, 150} {
		simulate(t, func(r *rig) {
			r.run()
			const n = 700
			r.deliver(n, mailboxes)
			for end := time.Now().Add(quietTime + n*messageCost); time.Now().Before(end); r.pass(100 * time.Millisecond) {
				if waiting, indexed := r.scrape(); waiting+indexed != n {
					r.Fatalf("%d messages are waiting and %d indexed, of %d", waiting, indexed, n)
				}
			}
			r.expect("after the burst", 0, n)
		})
	}
}

func TestIdleIndexDoesNothing(t *testing.T) {
	simulate(t, func(r *rig) {
		r.deliver(3, 2)
		r.run()
		r.pass(time.Minute)
		before := r.mail.views.Load()
		r.pass(10 * time.Minute)
		r.expect("idle", 0, 3)
		if n := r.mail.views.Load() - before; n > 0 {
			r.Errorf("the mail was read %d times", n)
		}
	})
}

func TestFewMessagesWaitForMoreOnABusyNode(t *testing.T) {
	simulate(t, func(r *rig) {
		r.run()
		r.deliver(10, 1)
		r.keepChanging(maxDelay - time.Second)
		r.expect("before the deadline", 10, 0)
		r.keepChanging(3 * time.Second)
		r.expect("after the deadline", 0, 10)
	})
}

func TestIndexingYields(t *testing.T) {
	for _, tt := range []struct {
		name        string
		changing    bool
		idle, busy  int64
		age         time.Duration // of the backlog
		least, most float64       // share of the time
	}{
		{name: "to a burst", changing: true, least: 0.01, most: 0.03},
		{name: "not for ever", changing: true, age: starvedAfter, least: 0.2, most: 0.3},
		{name: "not if a CPU is idle", changing: true, idle: 150, least: 0.5, most: 1},
		{name: "to readers", busy: 150, least: 0.45, most: 0.7},
		{name: "not on an idle node", busy: 100, least: 0.95, most: 1},
	} {
		t.Run(tt.name, func(t *testing.T) {
			simulate(t, func(r *rig) {
				r.idlePercent.Store(tt.idle)
				r.busyPercent.Store(tt.busy)
				r.mail.onOpen = func() { r.pass(5 * messageCost) }
				r.deliver(600, 1)
				r.scrape()
				r.pass(tt.age + time.Second)
				r.run()
				const period = 2 * time.Second
				if tt.changing {
					r.keepChanging(period)
				} else {
					r.pass(period)
				}
				if share := float64(r.mail.opened.Load()-1) * float64(5*messageCost) / float64(period); share < tt.least || share > tt.most {
					r.Errorf("indexing took %.3f of the time, want %v to %v", share, tt.least, tt.most)
				}
			})
		})
	}
}

func TestWaitingAfterRestartRebuildAndSnapshot(t *testing.T) {
	simulate(t, func(r *rig) {
		r.mail.setReady(errors.New("no quorum"))
		r.run()
		r.deliver(300, 2)
		r.pass(time.Minute)
		r.expect("while the node is not ready", 300, 0)
		r.mail.setReady(nil)
		r.pass(2 * time.Second)
		r.expect("once it is ready", 0, 300)

		r.stop()
		r.deliver(7, 2)
		r.open()
		r.expect("after a restart", 7, 0)
		r.run()
		r.pass(time.Second)
		r.expect("after it has caught up", 0, 7)

		r.x.failed(errDamaged)
		r.expect("after damage", 307, 7)
		r.pass(time.Second)
		r.expect("after the rebuild", 0, 314)

		r.mail.changed = nil
		r.deliver(9, 3)
		r.mail.drop(1)
		r.x.ChangedAll()
		r.expect("after a snapshot", 6, 314)
		r.pass(2 * time.Second)
		r.expect("after it has caught up again", 0, 320)
	})
}

// Messages come and go while blocks are being built.
func TestWaitingIsAlwaysTrue(t *testing.T) {
	simulate(t, func(r *rig) {
		r.run()
		rng := rand.New(rand.NewPCG(1, 2))
		for range 600 {
			mailbox := uint64(1 + rng.IntN(3))
			switch mb := r.mail.boxes[mailbox]; {
			case mb == nil || rng.IntN(3) == 0:
				for range 1 + rng.IntN(20) {
					r.mail.add(mailbox, small)
				}
			case rng.IntN(2) == 0:
				if uid := store.UID(mb.UidNext - 1 - rng.Uint32N(min(mb.UidNext, 40))); r.mail.entries[mailbox][uid] != nil {
					r.mail.expunge(mailbox, uid)
				}
			}
			r.pass([]time.Duration{0, 3 * messageCost, 10 * messageCost, quietTime + 2*messageCost}[rng.IntN(4)])
			if synctest.Wait(); rng.IntN(2) == 0 {
				r.scrape()
			}
		}
		r.pass(3 * time.Second)
		if waiting, _ := r.scrape(); waiting != 0 {
			r.Errorf("%d messages are still waiting", waiting)
		}
	})
}

func TestExpungedMessageLeavesWithinADay(t *testing.T) {
	simulate(t, func(r *rig) {
		known := func() []store.UID {
			found, err := r.x.Find(r.Context(), account, 1, Query{Pattern: mime.NewPattern("x")})
			if err != nil {
				r.Fatal(err)
			}
			return found.Has
		}
		var skipped atomic.Int64
		r.x.cfg.Now = func() time.Time { return time.Now().Add(time.Duration(skipped.Load())) }
		r.deliver(3, 1)
		r.run()
		r.pass(2 * time.Second)
		skipped.Store(int64(cleanEvery - time.Minute))
		r.mail.expunge(1, 2)
		if r.pass(time.Minute / 2); len(known()) != 3 {
			r.Error("a block was rewritten for a single expunge")
		}
		if r.pass(time.Minute / 2); !slices.Equal(known(), []store.UID{1, 3}) {
			r.Errorf("after a day the index knows %v", known())
		}
	})
}

// After a crash, the index can know messages that the state has yet to replay.
func TestIndexAheadOfTheMailIsKept(t *testing.T) {
	mail := newFakeMail()
	for range 2 * maxMessages {
		mail.add(1, small)
	}
	x := opened(t, t.TempDir(), mail, nil)
	build(t, x)
	behind := newFakeMail()
	behind.add(1, small)
	x.cfg.Mail = behind
	build(t, x)
	if found, err := x.Find(t.Context(), account, 1, Query{Pattern: mime.NewPattern("x")}); err != nil || len(found.Has) != 2*maxMessages {
		t.Errorf("%d messages are found, %v", len(found.Has), err)
	}
}

func TestParseCPUTimes(t *testing.T) {
	got, ok := parseCPUTimes([]byte("cpu  1 2 3 40 50 6 7 8 900 900\ncpu0 1"), []byte("12 (a) b) S 1 2 3 4 5 6 7 8 9 10 100 20 5 5"))
	if want := (cpuTimes{idle: 90 * tick, total: 117 * tick, process: 120 * tick}); !ok || got != want {
		t.Errorf("got %+v, %v, want %+v", got, ok, want)
	}
}

func FuzzParseCPUTimes(f *testing.F) {
	f.Add([]byte("cpu 1 2 3 4 5 6 7 8"), []byte("1 (a) S"))
	f.Fuzz(func(_ *testing.T, machine, process []byte) { parseCPUTimes(machine, process) })
}
