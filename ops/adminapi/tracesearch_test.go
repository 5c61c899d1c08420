package adminapi

import (
	"context"
	"fmt"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/internal/peercall"
	"github.com/quorumail/quorumail/ops/internal/rejections"
	"github.com/quorumail/quorumail/protocol/smtp/smtpd"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state/statetest"
	"github.com/quorumail/quorumail/store/storepb"
)

// searchAll follows the pages of a search, and describes each row by its first recipient and outcomes.
func searchAll(t *testing.T, a *API, r admin.TraceSearchRequest) (found []string) {
	t.Helper()
	for {
		page, err := a.searchTraces(admin.WithCaller(t.Context(), admin.Caller{Scope: admin.Scope{Site: true}}), r)
		if err != nil || r.Limit > 0 && len(page.Rows) > r.Limit {
			t.Fatalf("%d rows, %v", len(page.Rows), err)
		}
		for _, row := range page.Rows {
			found = append(found, row.Recipients[0]+" "+strings.Join(row.Outcomes, "+"))
		}
		if page.Next == nil {
			return found
		}
		r.From = *page.Next
	}
}

func TestPagesMergeAcceptedAndRejectedMail(t *testing.T) {
	s := statetest.New(t)
	log := rejections.Open(rejections.Config{Path: filepath.Join(t.TempDir(), "rejections"), Keep: func() time.Duration { return time.Hour },
		Now: func() time.Time { return s.Now }, Logger: slog.New(slog.DiscardHandler)})
	a := New(Config{Store: s, Rejections: func(_ context.Context, q rejections.Query) (rejections.Result, peercall.Missing) {
		return log.Search(q), peercall.Missing{}
	}})
	var want []string
	for i, kind := range "aararrraaar" {
		s.Now = s.Now.Add(time.Second)
		to := fmt.Sprintf("u%d@far.test", i)
		if kind == 'r' {
			log.Record(smtpd.Rejection{Stage: smtpd.StageRcpt, Reply: "451 4.7.1 Later", Recipients: []string{to}})
			want = slices.Insert(want, 0, to+" deferred")
			continue
		}
		s.Send(statetest.Queued{ID: fmt.Sprint("q", i), From: "an@example.test", To: statetest.RemoteEntries(to), Origin: &storepb.Origin{Recipients: []string{to}}})
		want = slices.Insert(want, 0, to+" queued")
	}
	for limit := 1; limit <= len(want); limit++ {
		if got := searchAll(t, a, admin.TraceSearchRequest{Limit: limit}); !slices.Equal(got, want) {
			t.Errorf("in pages of %d: %v, want %v", limit, got, want)
		}
	}
	filter := admin.TraceFilter{Since: s.Now.Add(-4 * time.Second), Until: s.Now.Add(-time.Second)}
	if got := searchAll(t, a, admin.TraceSearchRequest{Filter: filter}); !slices.Equal(got, want[2:5]) {
		t.Errorf("in a time range: %v, want %v", got, want[2:5])
	}
}

func TestOutcomesFollowEachRecipient(t *testing.T) {
	s := statetest.New(t)
	member := s.AddAccount("an@example.test")
	s.Send(statetest.Queued{ID: "q1", From: "hoa@far.test", To: statetest.RemoteEntries("b@far.test"), Accounts: []uint64{member},
		Origin: &storepb.Origin{Client: "192.0.2.1", Recipients: []string{"all@example.test"}}})
	s.Attempt(1, 1, &storepb.QueueOutcome{Result: uint32(store.AttemptFailed), Code: 550, Notice: uint32(store.NoticeFailed)})
	for _, c := range []struct {
		filter admin.TraceFilter
		found  bool
	}{
		{admin.TraceFilter{Recipient: "an@example.test"}, true}, // through the group
		{admin.TraceFilter{Sender: "an@example.test"}, false},
		{admin.TraceFilter{Text: "192.0.2.1 q1", Outcomes: []string{admin.TraceFailed}}, true},
		{admin.TraceFilter{Outcomes: []string{admin.TraceQueued}}, false},
	} {
		got := searchAll(t, New(Config{Store: s}), admin.TraceSearchRequest{Filter: c.filter})
		if c.found && !slices.Equal(got, []string{"all@example.test failed+delivered"}) || !c.found && len(got) > 0 {
			t.Errorf("%+v finds %v", c.filter, got)
		}
	}
}

func TestTraceOfAnAddressIncludesItsAliasDomains(t *testing.T) {
	s := statetest.New(t)
	for _, d := range []*storepb.Domain{{Name: "main.test"}, {Name: "alias.test", AliasOf: "main.test"}} {
		s.Do(&storepb.Command{Op: &storepb.Command_PutDomain{PutDomain: &storepb.PutDomain{Domain: d, Create: true}}})
	}
	for id, from := range map[string]string{"q1": "mai@main.test", "q2": "mai@alias.test", "q3": "an@alias.test"} {
		s.Send(statetest.Queued{ID: id, From: from, To: statetest.RemoteEntries("x@far.test"), Origin: &storepb.Origin{}})
	}
	ctx := admin.WithCaller(t.Context(), admin.Caller{Scope: admin.Scope{Site: true}})
	if traces, err := New(Config{Store: s}).trace(ctx, admin.TraceRequest{What: "mai@main.test"}); err != nil || len(traces) != 2 {
		t.Errorf("%d traces, %v; want 2", len(traces), err)
	}
}
