package cluster

import (
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/time/rate"
)

// crowd is a cluster whose clients send as much as it takes, on machines that have nothing to spare: what it commits is missing where a member
// catches up.
type crowd struct {
	a       *admission
	now     time.Time
	full    float64                         // entries per second when nobody has to catch up
	speed   func(committed float64) float64 // of the member, entries per second
	commit  float64
	applied float64
}

// step lets some time pass, and returns how many entries per second were committed in it.
func (c *crowd) step() float64 {
	committed := c.full
	if l := c.a.limiter.Limit(); l != rate.Inf {
		committed = min(committed, float64(l))
	}
	seconds := lookAtMembers.Seconds()
	c.now = c.now.Add(lookAtMembers)
	c.commit += committed * seconds
	c.applied = min(c.commit, c.applied+c.speed(committed)*seconds)
	c.a.adjust(c.now, uint64(c.commit), map[ServerID]uint64{"away": uint64(c.applied)})
	return committed
}

func newCrowd(speed func(float64) float64) *crowd {
	c := &crowd{a: newAdmission(), now: time.Now(), full: 1000, speed: speed, commit: 1e6, applied: 1e6}
	for range 20 {
		c.step()
	}
	return c
}

// A member can apply as much as comes, and no more, unless less comes. It missed 60,000 entries.
func TestMemberCatchesUpUnderFullLoad(t *testing.T) {
	c := newCrowd(func(committed float64) float64 { return 4 * (1250 - committed) })
	c.applied -= 60_000
	c.catchesUp(t, 32*time.Second)
}

// A node that has just begun to lead has seen no usual rate, and a member may be far behind already.
func TestMemberCatchesUpUnderNewLeader(t *testing.T) {
	c := newCrowd(func(committed float64) float64 { return 4 * (1250 - committed) })
	c.applied -= 60_000
	c.a = newAdmission()
	c.catchesUp(t, 35*time.Second)
	c.full = 10
	for range 20 {
		c.step()
	}
	c.a.letAllIn() // another one leads for a while, and more comes
	c.full, c.applied = 1000, c.commit-60_000
	c.catchesUp(t, 35*time.Second)
}

func (c *crowd) catchesUp(t *testing.T, within time.Duration) {
	t.Helper()
	began := c.now
	for c.commit-c.applied > c.full { // a second behind
		if got := c.step(); got < c.full/2 {
			t.Fatalf("clients have %.0f/s of %.0f/s left", got, c.full)
		}
		if c.now.Sub(began) > within {
			t.Fatalf("it lacks %.0f entries after %v", c.commit-c.applied, c.now.Sub(began))
		}
	}
	t.Logf("caught up after %v", c.now.Sub(began))
	c.step()
	if l := c.a.limiter.Limit(); l != rate.Inf {
		t.Errorf("clients are slowed down to %.0f/s for a member that has caught up", l)
	}
}

// The disk of a member has it stand still for seconds, again and again. It can take a little more than what comes, and so stays as far behind as it is.
func TestMemberThatComesForwardInJerksCatchesUp(t *testing.T) {
	for _, full := range []float64{30, 75, 1000} {
		c := newCrowd(func(committed float64) float64 { return committed })
		c.full = full
		for range 100 {
			c.step()
		}
		began := c.now
		c.speed = func(float64) float64 {
			if int(c.now.Sub(began).Seconds())%8 < 6 {
				return 0
			}
			return 4.1 * full
		}
		c.applied -= 10 * full
		for c.commit-c.applied > full {
			if got := c.step(); got < full/2 {
				t.Fatalf("clients have %.0f/s of %.0f/s left", got, full)
			}
			if c.now.Sub(began) > time.Minute {
				t.Fatalf("of %.0f/s it lacks %.0f entries after %v", full, c.commit-c.applied, c.now.Sub(began))
			}
		}
		t.Logf("caught up after %v", c.now.Sub(began))
	}
}

// What comes costs each machine so much that all are at their end with what clients send: a member that is behind stays so, however little that is. Rates
// go up and down, for clients wait for the machines.
func TestMemberCatchesUpWhereEachEntryCostsMuch(t *testing.T) {
	c := newCrowd(func(committed float64) float64 { return committed })
	looks := 0
	wave := func() {
		looks++
		c.full = 10 + 40*float64(looks/6%2)
	}
	for range 200 {
		wave()
		c.step()
	}
	c.speed = func(float64) float64 { return 30 }
	c.applied -= 1000
	for began := c.now; c.commit-c.applied > 90; wave() {
		c.step()
		if c.now.Sub(began) > 3*time.Minute {
			t.Fatalf("it lacks %.0f entries after %v", c.commit-c.applied, c.now.Sub(began))
		}
	}
}

// A rolling upgrade follows on a crash: what the member needed the first time is not held against it.
func TestMemberThatIsAwayAgainIsAwaitedAgain(t *testing.T) {
	c := newCrowd(func(committed float64) float64 {
		if committed > 500 { // it comes closer in the second trial only
			return committed
		}
		return 1000
	})
	for absence := 1; absence <= 3; absence++ {
		for range 20 {
			c.now, c.commit = c.now.Add(lookAtMembers), c.commit+c.full*lookAtMembers.Seconds()
			c.a.adjust(c.now, uint64(c.commit), nil)
		}
		for began := c.now; c.commit-c.applied > c.full; c.step() {
			if c.now.Sub(began) > time.Minute {
				t.Fatalf("after absence %d it lacks %.0f entries after %v", absence, c.commit-c.applied, c.now.Sub(began))
			}
		}
		for range 10 {
			c.step()
		}
	}
}

// A member behind a very slow line never catches up under this load. The others do not go at its pace.
func TestHopelessMemberCostsLittle(t *testing.T) {
	for name, speed := range map[string]float64{"slow": 20, "nearly there": 590, "stands still": 0} {
		c := newCrowd(func(float64) float64 { return 1000 })
		c.speed = func(float64) float64 { return speed }
		before, began := c.commit, c.now
		for c.now.Sub(began) < 3*time.Hour {
			c.step()
		}
		if share := (c.commit - before) / c.full / c.now.Sub(began).Seconds(); share < 0.95 {
			t.Errorf("%s: clients had %.0f %% of their rate", name, 100*share)
		}
	}
}

// A member that does not answer is dead, or hangs: nobody waits for it. A cluster that was idle knows no usual rate yet.
func TestNobodyIsSlowedDownInVain(t *testing.T) {
	c := newCrowd(func(float64) float64 { return 1000 })
	for range 20 {
		c.now, c.commit = c.now.Add(lookAtMembers), c.commit+500
		c.a.adjust(c.now, uint64(c.commit), nil)
		if l := c.a.limiter.Limit(); l != rate.Inf {
			t.Fatalf("slowed down to %.0f/s for a silent member", l)
		}
	}
	c = newCrowd(func(committed float64) float64 { return committed })
	c.full = 0
	for range 1000 {
		c.step()
	}
	for _, c.full = range []float64{3, 1000, 1000, 1000} {
		if c.step(); c.a.limiter.Limit() != rate.Inf {
			t.Fatalf("slowed down to %.0f/s after a rest", c.a.limiter.Limit())
		}
	}
}

func newIdleCrowd() *crowd {
	c := newCrowd(func(committed float64) float64 { return committed })
	c.full = 0
	for range 100 {
		c.step()
	}
	return c
}

// Under load a follower always lacks the commands that are in flight. After an idle period, that is
// many times what it has applied in the last seconds.
func TestBurstAfterIdlePeriodIsNotThrottled(t *testing.T) {
	for _, inFlight := range []float64{64, 256, 1000} {
		c := newIdleCrowd()
		for i := range 40 {
			c.now, c.commit = c.now.Add(lookAtMembers), c.commit+inFlight+20
			c.a.adjust(c.now, uint64(c.commit), map[ServerID]uint64{"away": uint64(c.commit - inFlight)})
			if l := c.a.limiter.Limit(); l != rate.Inf {
				t.Fatalf("%.0f in flight: limited to %.0f/s at look %d of the burst", inFlight, l, i)
			}
		}
	}
}

func TestClientsKeepTheirShareOfABurstWhileAMemberFallsBehind(t *testing.T) {
	c := newIdleCrowd()
	c.full, c.speed = 1000, func(float64) float64 { return 100 }
	throttled := false
	for range 20 {
		got := c.step()
		if throttled = throttled || got < c.full; got < c.full/2 {
			t.Fatalf("clients have %.0f/s of %.0f/s left", got, c.full)
		}
	}
	if !throttled {
		t.Error("the leader never waited for the member")
	}
}

func TestMemberThatCatchesUpInAnIdleClusterLeavesRoomForABurst(t *testing.T) {
	c := newIdleCrowd()
	c.applied, c.speed = c.applied-200_000, func(float64) float64 { return 2000 }
	for range 10 {
		c.step()
	}
	c.full = 500
	for range 10 {
		if got := c.step(); got < c.full/2 {
			t.Fatalf("clients have %.0f/s of %.0f/s left", got, c.full)
		}
	}
}

func TestWaitingCommandsProceedWhenTheLimitEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newAdmission()
		a.setLimit(slowedLeast)
		admitted := make(chan error, 64)
		for range cap(admitted) {
			go func() { admitted <- a.awaitTurn(t.Context()) }()
		}
		synctest.Wait()
		if len(admitted) != 1 {
			t.Errorf("%d commands passed the limit at once, want 1", len(admitted))
		}
		a.adjust(time.Now(), 0, nil)
		synctest.Wait()
		if len(admitted) != cap(admitted) {
			t.Errorf("%d of %d commands proceeded after the limit ended", len(admitted), cap(admitted))
		}
	})
}
