package alert

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/health"
	"github.com/quorumail/quorumail/ops/seal"
	"github.com/quorumail/quorumail/queue/letter/lettertest"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// site is three nodes over one state, and a webhook's receiver.
type site struct {
	*lettertest.Site
	t      *testing.T
	nodes  []*Alerter
	report health.Report
	full   bool // no memo can be written by itself

	mu     sync.Mutex
	status int      // of the receiver
	posted []string // the events that it took
}

func (s *site) Propose(ctx context.Context, fill func(*storepb.Command)) (*storepb.Result, error) {
	if s.full {
		return nil, store.ErrNoSpace
	}
	return s.Site.Propose(ctx, fill)
}

func (s *site) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	var p payload
	if w.WriteHeader(s.status); s.status == http.StatusOK && json.NewDecoder(r.Body).Decode(&p) == nil {
		for _, e := range p.Events {
			s.posted = append(s.posted, e.State+" "+e.ID)
		}
	}
}

func (s *site) answer(status int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.status = status
}

func newSite(t *testing.T) *site {
	s := &site{Site: lettertest.New(t), t: t, status: http.StatusOK, report: health.Report{Verdict: health.Verdict{Majority: true}}}
	s.AddAccount("postmaster@example.org")
	key, err := seal.ParseKey(seal.RandomKey())
	if err != nil {
		t.Fatal(err)
	}
	sealer := &seal.Sealer{}
	sealer.Use(key)
	for _, id := range []string{"n1", "n2", "n3"} {
		s.report.Nodes = append(s.report.Nodes, health.Node{ID: id, Name: id, Ready: true, Vitals: &health.Vitals{}})
		s.nodes = append(s.nodes, New(Config{ID: id, DataDir: t.TempDir(), Store: s, Sealer: sealer, Lookup: func(string) (string, bool) { return "", false },
			Report: func(context.Context) health.Report { return s.report }, Spare: func() bool { return false }, Letters: s.Sender(),
			Readers: func() ([]state.Recipient, error) { return s.Postmaster(t.Context()) }}))
	}
	receiver := httptest.NewServer(s)
	t.Cleanup(receiver.Close)
	if _, err := s.nodes[0].SetWebhook(t.Context(), admin.WebhookRequest{URL: receiver.URL + "/s3cret"}); err != nil {
		t.Fatal(err)
	}
	return s
}

// pass lets minutes go by with these findings. Errors show in what is told.
func (s *site) pass(minutes int, codes ...string) {
	s.report.Findings = []health.Finding{{Code: "setup.dkim", Severity: health.Advice}}
	for _, code := range codes {
		s.report.Findings = append(s.report.Findings, health.Finding{Code: code, Severity: health.Warning, Nodes: []string{"n3"}})
	}
	for range 3 * minutes {
		for _, n := range s.nodes {
			_ = n.look(s.t.Context(), 20*time.Second)
		}
	}
}

func (s *site) want(letters int, posted ...string) {
	s.t.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.Told) != letters || !slices.Equal(s.posted, posted) {
		s.t.Fatalf("%d letters and %q; want %d and %q", len(s.Told), s.posted, letters, posted)
	}
}

const raised, resolved = "raised 0:disk.full:", "resolved 1:disk.full:"

func TestToldOnceWhoeverLeads(t *testing.T) {
	s := newSite(t)
	s.pass(1, "disk.full")
	s.pass(5)
	s.want(0)
	s.pass(3, "disk.full")
	s.want(1, raised)
	s.report.Nodes[2].Leads = true
	s.pass(9, "disk.full")
	s.report.Nodes[2].Vitals = nil // the witness is silent
	s.pass(9)
	s.want(1, raised)
	s.report.Nodes[2].Vitals = &health.Vitals{}
	s.pass(20)
	s.want(2, raised, resolved)
}

func TestFlappingIsToldOnce(t *testing.T) {
	s := newSite(t)
	for range 15 {
		s.pass(1, "disk.full")
		s.pass(1)
	}
	s.want(1, raised)
}

func TestFailingWebhookHoldsUpNoLetter(t *testing.T) {
	s := newSite(t)
	s.answer(http.StatusBadGateway)
	s.pass(3, "disk.full")
	s.want(1)
	memo, _ := s.nodes[0].encryptedWebhook()
	if found := fmt.Sprint(s.nodes[0].Findings()); !strings.Contains(found, "502") || strings.Contains(found+memo.Value, "s3cret") || !memo.Exists() {
		t.Errorf("the failure is not told, or the URL is: %s", found)
	}
	s.answer(http.StatusOK)
	s.pass(1, "disk.full")
	s.want(1, raised)
	if found := s.nodes[0].Findings(); found != nil {
		t.Errorf("it works again: %v", found)
	}
}

func TestPostThatCannotBeNotedIsRepeatedOnlyByAnother(t *testing.T) {
	s := newSite(t)
	s.full = true
	s.pass(9, "disk.full")
	s.want(1, raised)
	s.full, s.report.Nodes[1].Leads = false, true
	s.pass(9, "disk.full")
	s.want(1, raised, raised)
}

func TestLostMajorityIsPostedOnceAcrossRestarts(t *testing.T) {
	s := newSite(t)
	s.report.Verdict.Majority = false
	for range 2 {
		s.pass(5, health.CodeNoMajority, "member.unreachable")
		s.nodes[0] = New(s.nodes[0].cfg)
	}
	s.report.Verdict.Majority = true
	s.pass(9)
	s.want(0, "raised n1-0:cluster.no-majority:", "resolved n1-1:cluster.no-majority:")
}

func TestWhatIsNoURL(t *testing.T) {
	for _, text := range []string{"chat.test/hook", "ftp://chat.test", "https://", "https://chat.test/" + strings.Repeat("a", maxURLBytes)} {
		if _, err := parseURL(text); !errors.Is(err, store.ErrInvalid) {
			t.Errorf("%.30s: %v", text, err)
		}
	}
}

func TestReaders(t *testing.T) {
	v := newSite(t).View()
	defer v.Close()
	roles := []admin.Role{{Address: "postmaster@example.org", Site: true}, {Address: "an@other.test", Domains: []string{"other.test"}}}
	to, err := Readers(v, roles, []string{"gone@example.org", "me@far.test", "me@far.test"})
	if err != nil || len(to) != 2 || !to[0].Remote || to[1].Account == 0 {
		t.Errorf("%+v, %v", to, err)
	}
}

func TestAliasOfASuspendedDomainHasNoReaders(t *testing.T) {
	s := newSite(t)
	for _, put := range []*storepb.PutDomain{
		{Domain: &storepb.Domain{Name: "alias.test", AliasOf: "example.org"}, Create: true},
		{Domain: &storepb.Domain{Name: "example.org", Suspended: true}},
	} {
		s.Do(&storepb.Command{Op: &storepb.Command_PutDomain{PutDomain: put}})
	}
	v := s.View()
	defer v.Close()
	if to, err := Readers(v, nil, []string{"postmaster@alias.test"}); err != nil || len(to) != 0 {
		t.Errorf("%+v, %v", to, err)
	}
}

func TestLargeSiteWithoutReadersIsNotSearchedAtEachLook(t *testing.T) {
	searches := 0
	a := New(Config{DataDir: t.TempDir(), Store: lettertest.New(t), Readers: func() ([]state.Recipient, error) {
		searches++
		time.Sleep(300 * time.Millisecond) // what the search takes, on synctest's clock
		return nil, nil
	}})
	synctest.Test(t, func(t *testing.T) {
		for range 50 {
			a.Heard()
			time.Sleep(time.Second) // on synctest's clock
		}
		if a.Heard() || searches != 2 {
			t.Errorf("searched %d times in 50 seconds", searches)
		}
	})
}

func TestToldThoughNobodyLeadsForLong(t *testing.T) {
	s := newSite(t)
	for i, n := range s.nodes {
		n.cfg.Spare = func() bool { return !s.report.Nodes[i].Leads }
	}
	elections := func(minutes int, codes ...string) {
		for i := range minutes {
			s.report.Nodes[i%3].Leads = true
			s.pass(1, codes...)
			s.report.Nodes[i%3].Leads = false
		}
	}
	elections(4, "disk.full")
	s.want(1, raised)
	elections(9)
	s.want(2, raised, resolved)
	if slices.ContainsFunc(s.nodes, (*Alerter).watching) {
		t.Error("all is well, and a follower still makes surveys")
	}
}

func TestLedgerStoresNoMessages(t *testing.T) {
	raw := ledger{}.after(change{raised: []health.Finding{health.FrontEndSilent("f1")}}).encode()
	const want = `{"open":{"frontend.silent:f1":{"code":"frontend.silent","subject":"f1","severity":"warning",` +
		`"problem":{"en":"the front end f1 is not responding","vi":"front end f1 không phản hồi"},"remedy":{"en":"","vi":""}}},"serial":1}`
	if string(raw) != want {
		t.Errorf("stored %s", raw)
	}
}
