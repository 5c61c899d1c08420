package reports

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorumail/quorumail/protocol/dmarc"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/protocol/tlsrpt"
	"github.com/quorumail/quorumail/queue/filter"
	"github.com/quorumail/quorumail/queue/filter/origin"
	"github.com/quorumail/quorumail/queue/route/routetest"
	"github.com/quorumail/quorumail/store"
)

// forgeries has a node check a forged message from each of so many clients.
func (s *site) forgeries(r *Reporter, clients int) *Reporter {
	c := origin.New(origin.Config{Resolver: routetest.Resolver(s.t, s.zone), Observe: r.ObserveMessage, Forged: func() filter.Action { return filter.Junk }})
	m := &filter.Message{Direction: filter.In, Client: netip.MustParseAddr("2001:db8::"),
		Open: func() (io.ReadCloser, error) {
			return io.NopCloser(strings.NewReader("From: boss@example.org\r\n\r\n")), nil
		}}
	for range clients {
		m.Client = m.Client.Next()
		_, err := c.Check(s.t.Context(), m)
		s.must(err)
	}
	return r
}

func (s *site) sends(early bool, want int) {
	s.t.Helper()
	if n, err := s.node().Send(s.t.Context(), early); n != want || err != nil {
		s.t.Errorf("%d reports were sent, want %d: %v", n, want, err)
	}
}

func TestADayIsReportedOnceWhoeverLeads(t *testing.T) {
	s := newSite(t)
	s.must(s.forgeries(s.node(), 2).Flush(t.Context()))
	slow, late := s.forgeries(s.node(), 1), s.forgeries(s.node(), 1)
	s.Now = s.Now.Add(12*time.Hour + settle/2)
	s.sends(false, 0)
	s.Now = s.Now.Add(settle)
	s.before = func() error { return slow.Flush(t.Context()) } // after the rows were read
	s.sends(false, 0)
	s.before = func() error { s.sends(false, 1); return nil } // another leader is quicker
	s.sends(false, 0)
	s.must(late.Flush(t.Context()))
	s.sends(false, 0)
	s.shows("dmarc 1 {0 3 3} {2001:db8::1  {0 2 2}}")
}

func TestTheRestOfADayFollowsAnEarlyReport(t *testing.T) {
	s := newSite(t)
	s.must(s.forgeries(s.node(), 1).Flush(t.Context()))
	s.sends(true, 1)
	s.must(s.forgeries(s.node(), 1).Flush(t.Context()))
	s.Now = s.Now.Add(day)
	s.sends(false, 1)
	s.shows("dmarc 2 {0 2 2} {2001:db8::1  {0 2 2}}")
}

func TestCountsWaitForTheClusterAndTheDNS(t *testing.T) {
	s := newSite(t)
	r := s.forgeries(s.node(), 1)
	s.before = func() error { return store.ErrUnavailable }
	if err := r.Flush(t.Context()); !errors.Is(err, store.ErrUnavailable) {
		t.Fatal(err)
	}
	s.must(r.Flush(t.Context()))
	s.zone.Fail(routetest.All, routetest.ServFail)
	if n, err := s.node().Send(t.Context(), true); n != 0 || err == nil {
		t.Errorf("without the DNS: %d, %v", n, err)
	}
	s.zone.Fail(routetest.All, 0)
	s.sends(true, 1)
}

func TestStrangersCannotAddRowsWithoutBound(t *testing.T) {
	s := newSite(t)
	r := s.forgeries(s.node(), maxPending+1)
	v := s.View()
	defer v.Close()
	if changes, err := additions(v, r.pending); len(r.pending) != maxPending || len(changes) != maxRowsPerReport {
		t.Errorf("%d rows in memory, %d for the state: %v", len(r.pending), len(changes), err)
	}
}

func TestTheLongestRowsAreCountedAndShared(t *testing.T) {
	s := newSite(t)
	r, long := s.node(), strings.Repeat("x.", 122)+"test"
	for i := range maxPending {
		domain := fmt.Sprint(i, long)
		f := &origin.Findings{Author: domain, ForSPF: long, DKIM: slices.Repeat([]origin.Result{{Value: "fail", Domain: long[:190], Selector: "s"}}, 8),
			DMARC: dmarc.Result{Value: "fail", Domain: domain, Record: &dmarc.Record{Reports: []string{"a@b.test"}}}}
		r.ObserveMessage(&filter.Message{From: smtp.Address{Local: "x", Domain: long}}, f, filter.Junk)
	}
	if len(r.pending) != maxPending {
		t.Errorf("%d rows are counted", len(r.pending))
	}
	s.must(r.Flush(t.Context()))
}

func TestTLSReportsGoToNoVictim(t *testing.T) {
	s := newSite(t)
	s.zone.Add(`_smtp._tls.far.test. TXT "v=TLSRPTv1; rua=mailto:a@victim.test,mailto:tls@service.test,mailto:tls@far.test"`,
		`far.test._report._dmarc.service.test. TXT "v=DMARC1; rua=mailto:dmarc@service.test"`)
	to, err := s.node().destinations(t.Context(), topic{dayOf(s.Now), TLS, "far.test"})
	if err != nil || !slices.Equal(to, []string{"tls@service.test", "tls@far.test"}) {
		t.Errorf("got %v, %v", to, err)
	}
}

func TestRunReportsByItselfToThoseWhoAsk(t *testing.T) {
	// A compressor that is made in the bubble is of no use outside it, and leaves its pool with the second collection.
	t.Cleanup(func() { runtime.GC(); runtime.GC() })
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t)
		r := s.node()
		for _, domain := range []string{"example.org", "example.org", "unasking.example.org"} {
			r.ObserveSession(tlsrpt.Session{Policy: tlsrpt.Policy{Domain: domain}})
		}
		r.ObserveSession(tlsrpt.Session{Policy: tlsrpt.Policy{Domain: "example.org"}, Failure: tlsrpt.Failure{Type: tlsrpt.Expired, Host: "mx"}})
		s.Now = s.Now.Add(day)
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		s.must(r.Run(ctx))
		s.before = func() error { return errors.New("something was left to do") }
		s.sends(false, 0)
		s.shows("tls 1 {2 1 0} {mx certificate-expired {0 1 0}}")
	})
}
