package office

import (
	"fmt"
	"log/slog"
	"net/netip"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	miekg "github.com/miekg/dns"

	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/queue/route/routetest"
)

type rig struct {
	*Resolver
	t        *testing.T
	world    *routetest.Zone
	settings map[string]string
	log      strings.Builder
}

func newRig(t *testing.T) *rig {
	r := &rig{t: t, world: routetest.New("www.world.test A 192.0.2.3"), settings: map[string]string{"resolver.networks": "192.168.1.0/24, fd00::/8"}}
	r.Resolver = New(Config{Client: routetest.Resolver(t, r.world), Logger: slog.New(slog.NewTextHandler(&r.log, nil)),
		Lookup: func(name string) (string, bool) { v, ok := r.settings[name]; return v, ok }})
	return r
}

func (r *rig) set(name, value string) {
	r.settings[name] = value
	r.Follow()
}

func (r *rig) ask(from, name string) string {
	return miekg.RcodeToString[r.Answer(r.t.Context(), netip.MustParseAddr(from), new(miekg.Msg).SetQuestion(name, miekg.TypeA)).Rcode]
}

func TestOnlyListedNetworksAreAnswered(t *testing.T) {
	r := newRig(t)
	query := new(miekg.Msg).SetQuestion("www.world.test.", miekg.TypeA)
	for _, from := range []string{"192.168.2.1", "127.0.0.1", "2001:db8::1"} {
		m := r.Answer(t.Context(), netip.MustParseAddr(from), query)
		if m.Rcode != miekg.RcodeRefused || m.RecursionAvailable || m.Len() > query.Len() || len(r.world.AskedInAll()) > 0 {
			t.Errorf("%s got %v", from, m)
		}
	}
	for _, from := range []string{"192.168.1.9", "::ffff:192.168.1.9", "fd00::1%eth0"} {
		if got := r.ask(from, "www.world.test."); got != "NOERROR" {
			t.Errorf("%s got %s", from, got)
		}
	}
	if r.set("resolver.networks", ""); r.On() || r.ask("192.168.1.9", "www.world.test.") != "REFUSED" {
		t.Error("it answers when it is off")
	}
}

func TestNoSettingOpensItToAll(t *testing.T) {
	for value, good := range map[string]bool{"0.0.0.0/0": false, "::/0": false, "2000::/3": false, "10.0.0.0/8, 128.0.0.0/1": false,
		"10.0.0.0/8, fc00::/7, fe80::/10, 2001:db8::/48, ::1": true} {
		if _, err := config.ResolverNetworks.Normalize(value); (err == nil) != good {
			t.Errorf("%s: %v", value, err)
		}
	}
}

func TestOddQueriesGoNoFurther(t *testing.T) {
	r := newRig(t)
	for name, c := range map[string]struct {
		change         func(*miekg.Msg)
		rcode, records int
	}{
		"a look into the cache": {func(m *miekg.Msg) { m.RecursionDesired = false }, miekg.RcodeRefused, 0},
		"a transfer":            {func(m *miekg.Msg) { m.Question[0].Qtype = miekg.TypeAXFR }, miekg.RcodeRefused, 0},
		"another class":         {func(m *miekg.Msg) { m.Question[0].Qclass = miekg.ClassCHAOS }, miekg.RcodeRefused, 0},
		"everything":            {func(m *miekg.Msg) { m.Question[0].Qtype = miekg.TypeANY }, miekg.RcodeSuccess, 1},
	} {
		query := new(miekg.Msg).SetQuestion("www.world.test.", miekg.TypeA)
		c.change(query)
		if m := r.Answer(t.Context(), netip.MustParseAddr("192.168.1.9"), query); m.Rcode != c.rcode || len(m.Answer) != c.records || len(r.world.AskedInAll()) > 0 {
			t.Errorf("%s: %v", name, m)
		}
	}
}

func TestEachAddressHasItsRate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		r.set("resolver.rate", "5")
		answered := func(from string) (n int) {
			for range 100 {
				if r.ask(from, "www.world.test.") == "NOERROR" {
					n++
				}
			}
			return n
		}
		first, other := answered("192.168.1.9"), answered("192.168.1.10")
		time.Sleep(time.Second) // on the clock of the bubble
		if later := answered("192.168.1.9"); first != 50 || other != 50 || later != 5 {
			t.Errorf("answered %d at once, %d of another, and %d a second later", first, other, later)
		}
		time.Sleep(time.Minute) // on the clock of the bubble
		if answered("192.168.1.11"); r.limiter.Len() != 1 {
			t.Errorf("%d addresses are remembered", r.limiter.Len())
		}
	})
}

func TestOneClientCannotTakeAllWaitingPlaces(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		var waiting sync.WaitGroup
		for i := range maxWaitingOfEach {
			name := fmt.Sprintf("silent%d.test.", i)
			r.world.Fail(name, routetest.Silence)
			waiting.Go(func() {
				if got := r.ask("192.168.1.9", name); got != "SERVFAIL" {
					t.Errorf("%s: %s", name, got)
				}
			})
		}
		synctest.Wait()
		if same, other := r.ask("192.168.1.9", "www.world.test."), r.ask("192.168.1.10", "www.world.test."); same != "REFUSED" || other != "NOERROR" {
			t.Errorf("the same client got %s, another %s", same, other)
		}
		waiting.Wait()
		if got := r.ask("192.168.1.9", "www.world.test."); got != "NOERROR" {
			t.Errorf("afterwards: %s", got)
		}
	})
}

func TestQueriesAreLoggedOnlyOnRequest(t *testing.T) {
	r := newRig(t)
	if r.ask("192.168.1.9", "www.world.test."); r.log.Len() > 0 {
		t.Errorf("logged %s", r.log.String())
	}
	r.set("resolver.log", "yes")
	r.ask("192.168.2.9", "stranger.test.")
	r.ask("192.168.1.9", "none.world.test.")
	if got := r.log.String(); !strings.Contains(got, "from=192.168.1.9 name=none.world.test. type=A answer=NXDOMAIN") || strings.Contains(got, "stranger") {
		t.Errorf("logged %s", got)
	}
}
