package preflight

import (
	"net"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorumail/quorumail/internal/porttest"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/queue/route/routetest"
)

func TestNetworkIsJudgedAsItsRecordsAppear(t *testing.T) {
	mx, err := net.Listen("tcp", porttest.Reserve(t).String())
	if err != nil {
		t.Fatal(err)
	}
	defer mx.Close()
	zone := routetest.New()
	cfg := &config.Config{Hostname: "mail1.example.org", DNS: config.DNS{Servers: routetest.Serve(t, zone)}, Delivery: config.Delivery{Port: mx.Addr().(*net.TCPAddr).Port}}
	want := func(verdicts ...Verdict) {
		t.Helper()
		checks := Network(t.Context(), cfg, "elsewhere.test")
		if !slices.EqualFunc(checks, verdicts, func(c Check, v Verdict) bool { return c.Verdict == v && (c.Remedy != "") == (v == Warning) }) {
			t.Errorf("%+v, want %v", checks, verdicts)
		}
	}
	want(Warning, Skipped, Skipped)
	zone.Add("mail1.example.org. A 192.0.2.1", "elsewhere.test. MX 10 mx.elsewhere.test.", "mx.elsewhere.test. A 127.0.0.1")
	want(OK, Warning, OK)
	zone.Add("1.2.0.192.in-addr.arpa. PTR Mail1.example.org.")
	want(OK, OK, OK)
	mx.Close()
	cfg.DNS.Public = "192.0.2.2"
	want(Warning, Warning, Warning)
}

func TestThresholds(t *testing.T) {
	cfg := &config.Config{Limits: config.Limits{MinFreeDiskBytes: 1 << 30}}
	for want, checks := range map[Verdict][]Check{
		OK:      {judgeSync(8 * time.Millisecond), judgeSpace(cfg, 10<<30), judgeClock(-2 * time.Second)},
		Warning: {judgeSync(200 * time.Millisecond), judgeSpace(cfg, 2<<30), judgeClock(time.Minute)},
		Failed:  {judgeSpace(cfg, 1<<29), judgeClock(-time.Hour)},
	} {
		for _, c := range checks {
			if c.Verdict != want {
				t.Errorf("%+v, want %s", c, want)
			}
		}
	}
}

func TestForbiddenPortIsNotBlamedOnAnotherProgram(t *testing.T) {
	if text := config.PortTrouble(":25", &net.OpError{Err: syscall.EACCES}); !strings.Contains(text, "CAP_NET_BIND_SERVICE") {
		t.Error(text)
	}
}
