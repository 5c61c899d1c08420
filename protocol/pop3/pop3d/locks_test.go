package pop3d

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// RFC 1939 §4: while a session has the maildrop no other gets it, at whatever node; RFC 2449 §8.1.2 has the reply.
func TestOneSessionHasTheMaildrop(t *testing.T) {
	c := newTestCluster(t)
	a, b, e := c.start("a"), c.start("b"), c.start("c")
	an := a.account()
	a.deliver(an, "Subject: x\r\n\r\n", "Q")
	first := a.serve(an).login()
	for _, n := range []*testNode{a, b, e} {
		other := n.serve(an).dial()
		other.do("USER "+testUser, "+OK...")
		other.do("PASS "+testPassword, "-ERR [IN-USE]...")
		other.do("STAT", "-ERR...") // it has to log in again
	}
	first.do("DELE 1", "+OK...")
	first.do("QUIT", "+OK 1 messages deleted")
	second := b.serve(an).login() // at once: QUIT was answered when the lock was gone
	second.do("STAT", "+OK 0 0")
	second.do("QUIT", "+OK...")
	e.serve(an).login()
}

// A client that lost its connection comes back at once, and does not find itself in its way.
func TestLoginWaitsForASessionThatEnds(t *testing.T) {
	c := newTestCluster(t)
	a, b := c.start("a"), c.start("b")
	an := a.account()
	a.deliver(an, "Subject: x\r\n\r\n", "Q")
	here, there := a.serve(an), b.serve(an, func(c *Config) { c.Limits.Busy = time.Hour })
	for range 10 {
		lost := here.login()
		lost.do("DELE 1", "+OK...")
		_ = lost.conn.Close()
		back := there.login()
		back.do("STAT", "+OK 1 14")
		back.do("QUIT", "+OK...")
	}
}

// The lock dies with its node: when that starts again, or when it is dead.
func TestLockDiesWithItsNode(t *testing.T) {
	c := newTestCluster(t)
	a, b := c.start("a"), c.start("b")
	an := b.account()
	b.deliver(an, "Subject: x\r\n\r\n", "Q")
	dead := false
	there := b.serve(an, func(c *Config) {
		c.Dead = func(_ context.Context, id store.ServerID) bool { return id == "a" && dead }
	})

	old := a.serve(an).login()
	old.do("DELE 1", "+OK...")
	c.start("a")
	next := there.login()
	old.do("QUIT", "-ERR [...") // it does not know yet that it was ended
	next.do("STAT", "+OK 1 14")
	next.do("QUIT", "+OK...")

	a = c.start("a")
	old = a.serve(an).login()
	old.do("DELE 1", "+OK...")
	refused := there.dial()
	refused.do("USER "+testUser, "+OK...")
	refused.do("PASS "+testPassword, "-ERR [IN-USE]...")
	dead = true // as far as b can know
	next = there.login()
	old.do("QUIT", "-ERR [IN-USE]...")
	next.do("STAT", "+OK 1 14")
	next.do("DELE 1", "+OK...")
	next.do("QUIT", "+OK...")
	if n := b.inbox(an).GetMessages(); n != 0 {
		t.Errorf("%d messages are left", n)
	}
}

// Of a QUIT without an answer all or nothing was done, and the maildrop becomes free in any case.
func TestMaildropBecomesFreeAfterFaults(t *testing.T) {
	for name, kind := range map[string]fault{"refused": refused, "unspoken": unspoken} {
		t.Run(name, func(t *testing.T) {
			c := newTestCluster(t)
			a, b := c.start("a"), c.start("b")
			an := a.account()
			for range 3 {
				a.deliver(an, "Subject: x\r\n\r\n", "Q")
			}
			here := a.serve(an, func(c *Config) { c.Limits.Locks = time.Millisecond })
			there := b.serve(an, func(c *Config) { c.Limits.Busy = time.Hour })
			once := func(is func(*storepb.Command) bool) {
				a.setFault(func(c *storepb.Command) fault {
					if is(c) {
						a.fault = nil
						return kind
					}
					return none
				})
			}

			once(func(c *storepb.Command) bool { return c.GetLockMaildrop() != nil })
			failed := here.dial()
			failed.do("USER "+testUser, "+OK...")
			failed.do("PASS "+testPassword, "-ERR [SYS/TEMP]...")
			there.login().do("QUIT", "+OK...")

			once(func(c *storepb.Command) bool { return c.GetUnlockMaildrop() != nil })
			lost := here.login()
			_ = lost.conn.Close()
			there.login().do("QUIT", "+OK...")

			once(func(c *storepb.Command) bool { return c.GetExpunge() != nil })
			unsure := here.login()
			unsure.do("DELE 1", "+OK...")
			unsure.do("DELE 3", "+OK...")
			reply, want := "-ERR [SYS/TEMP]...", "+OK 3 42"
			if kind == unspoken {
				reply, want = "EOF", "+OK 1 14"
			}
			unsure.do("QUIT", reply)
			there.login().do("STAT", want)
		})
	}
}

// Many sessions that want one maildrop have it one after the other, and each message is fetched and deleted by one of them.
func TestSessionsTakeTurns(t *testing.T) {
	c := newTestCluster(t)
	nodes := []*testNode{c.start("a"), c.start("b"), c.start("c")}
	an := nodes[0].account()
	const messages = 60
	for range messages {
		nodes[0].deliver(an, "Subject: x\r\n\r\n", "Q")
	}
	var mu sync.Mutex
	got := map[string]int{}
	var clients sync.WaitGroup
	for _, n := range nodes {
		s := n.serve(an, func(c *Config) { c.Limits.Busy = time.Hour })
		for range 2 {
			clients.Go(func() {
				for range messages / 6 {
					c := s.login()
					ids := c.lines("UIDL 1\r\nUIDL")
					c.do("DELE 1", "+OK...")
					c.do("QUIT", "+OK 1...")
					mu.Lock()
					got[ids[0]]++
					mu.Unlock()
				}
			})
		}
	}
	clients.Wait()
	for id, times := range got {
		if times != 1 {
			t.Errorf("%s was deleted %d times", id, times)
		}
	}
	if left := nodes[0].inbox(an).GetMessages(); len(got) != messages || left != 0 {
		t.Errorf("%d messages were deleted, %d are left", len(got), left)
	}
}
