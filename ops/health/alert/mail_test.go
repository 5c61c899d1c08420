package alert

import (
	"context"
	"io"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/health"
	"github.com/quorumail/quorumail/queue"
	"github.com/quorumail/quorumail/queue/dsn"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

const outsider = "me@far.test"

// mailSite is a site without a webhook, with one local and one external recipient.
type mailSite struct {
	*site
	mainErr, reserveErr error // of storing mail
	unreachable         bool  // the external recipient's server
	attempts            int
	direct              []string // subjects
}

type failingStore struct {
	s   *site
	err *error
}

func (f failingStore) AddMessage(ctx context.Context, m *storepb.AddMessage, write func(io.Writer) error) (*storepb.Result, error) {
	if *f.err != nil {
		return nil, *f.err
	}
	return f.s.AddMessage(ctx, m, write)
}

func newMailSite(t *testing.T) *mailSite {
	s := &mailSite{site: newSite(t)}
	if _, err := s.nodes[0].SetWebhook(t.Context(), admin.WebhookRequest{}); err != nil {
		t.Fatal(err)
	}
	for _, n := range s.nodes {
		n.cfg.Logger, n.cfg.Direct, n.cfg.Reserve = slog.New(slog.DiscardHandler), s.sendDirect, s.Sender()
		n.cfg.Letters.Store, n.cfg.Reserve.Store = failingStore{s.site, &s.mainErr}, failingStore{s.site, &s.reserveErr}
		n.cfg.Readers = func() ([]state.Recipient, error) {
			to, err := s.Postmaster(t.Context())
			return append(to, state.Recipient{Address: outsider, Remote: true}), err
		}
		n.allocateFiles()
	}
	return s
}

func (s *mailSite) sendDirect(_ context.Context, _ string, text wording, to []string) ([]queue.Outcome, error) {
	if !slices.Equal(to, []string{outsider}) {
		s.t.Errorf("sent directly to %q", to)
	}
	if s.attempts++; s.unreachable {
		return []queue.Outcome{{Result: store.AttemptDeferred}}, nil
	}
	subject, _ := text(dsn.English)
	s.direct = append(s.direct, subject)
	return []queue.Outcome{{Result: store.AttemptDelivered}}, nil
}

// failStore makes all writes fail, or with nil work again.
func (s *mailSite) failStore(err error) { s.mainErr, s.reserveErr, s.full = err, err, err != nil }

// wantMail checks the messages sent directly, those stored, and those of them for the external recipient.
func (s *mailSite) wantMail(direct, stored, queued int) {
	s.t.Helper()
	if got := strings.Count(strings.Join(s.Told, ""), "<"+outsider+">"); len(s.direct) != direct || len(s.Told) != stored || got != queued {
		s.t.Fatalf("direct %q, %d stored, %d queued; want %d, %d, %d", s.direct, len(s.Told), got, direct, stored, queued)
	}
}

func TestLowDiskUsesTheReserve(t *testing.T) {
	s := newMailSite(t)
	s.mainErr = store.ErrNoSpace
	s.pass(9, "disk.full")
	s.wantMail(0, 1, 1)
}

func TestDirectAlertIsNotRepeated(t *testing.T) {
	for _, cause := range []error{store.ErrNoSpace, store.ErrUnavailable} {
		for _, restart := range []bool{true, false} {
			s := newMailSite(t)
			if !restart {
				s.nodes[0].cfg.DataDir = filepath.Join(t.TempDir(), "unwritable")
			}
			s.failStore(cause)
			s.pass(9, "disk.full")
			s.wantMail(1, 0, 0)
			if restart {
				s.nodes[0] = New(s.nodes[0].cfg)
			}
			s.pass(9, "disk.full")
			s.failStore(nil)
			s.report.Nodes[2].Leads = true
			s.pass(9, "disk.full")
			s.wantMail(1, 1, 0) // the local recipient's copy
			s.pass(9)
			s.wantMail(1, 2, 1)
		}
	}
}

func TestUndeliveredAlertIsRetriedAndThenQueued(t *testing.T) {
	s := newMailSite(t)
	s.failStore(store.ErrNoSpace)
	s.unreachable = true
	if s.pass(60, "disk.full"); s.attempts < 5 || s.attempts > 15 {
		t.Errorf("%d attempts in an hour", s.attempts)
	}
	s.failStore(nil)
	s.pass(9, "disk.full")
	s.wantMail(0, 1, 1)
}

func TestOneNodeMailsTheLossOfTheQuorum(t *testing.T) {
	s := newMailSite(t)
	s.report.Verdict.Majority, s.unreachable = false, true
	s.pass(3, health.CodeNoMajority)
	s.nodes[0], s.unreachable = New(s.nodes[0].cfg), false
	s.pass(30, health.CodeNoMajority)
	s.wantMail(1, 0, 0)
	s.report.Verdict.Majority = true
	s.pass(30)
	s.wantMail(1, 1, 1)
}

func TestTestAlertNamesItsPath(t *testing.T) {
	s := newMailSite(t)
	for _, tt := range []struct {
		main, reserve error
		path          string
	}{
		{nil, nil, admin.AlertPathQueue}, {store.ErrNoSpace, nil, admin.AlertPathReserve},
		{store.ErrNoSpace, store.ErrNoSpace, admin.AlertPathDirect}, {store.ErrUnavailable, nil, admin.AlertPathDirect},
	} {
		s.mainErr, s.reserveErr = tt.main, tt.reserve
		got, err := s.nodes[0].Test(t.Context(), admin.Empty{})
		if err != nil || got.MailPath != tt.path || (len(got.NotMailed) == 1) != (tt.path == admin.AlertPathDirect) {
			t.Errorf("want the path %s: %+v, %v", tt.path, got, err)
		}
	}
	s.wantMail(2, 2, 2)
	s.unreachable = true
	if _, err := s.nodes[0].Test(t.Context(), admin.Empty{}); err == nil {
		t.Error("a test alert that reached nobody succeeded")
	}
}

func TestCrashLoopSendsOneLastAlert(t *testing.T) {
	s := newMailSite(t)
	for range 3 {
		n := New(s.nodes[0].cfg)
		n.allocateFiles()
		if err := n.SendLast(t.Context(), health.StoppedOnFullDisk("n1", "/data")); err != nil {
			t.Error(err)
		}
	}
	s.wantMail(1, 0, 0)
}

func TestOnlyLocalRecipientsIsAFinding(t *testing.T) {
	s := newMailSite(t)
	s.nodes[1].cfg.Readers = func() ([]state.Recipient, error) { return s.Postmaster(t.Context()) }
	if with, without := s.nodes[0].Findings(), s.nodes[1].Findings(); with != nil || len(without) != 1 || without[0].Code != "alerts.local-only" {
		t.Errorf("with an external recipient: %v; without: %v", with, without)
	}
}
