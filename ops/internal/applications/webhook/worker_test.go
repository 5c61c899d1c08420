package webhook

import (
	"context"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/storepb"
)

func TestEventsShareCommands(t *testing.T) {
	r := subscribed(t)
	r.receive("m", 300)
	before, ids := r.state.Position().Index, map[string]bool{}
	for _, e := range r.wantRequests(0, 300) {
		ids[e.ID] = true
	}
	if commands := r.state.Position().Index - before; commands != 2 || len(ids) != 300 || r.status().Backlog != 0 {
		t.Errorf("%d commands, %d ids, status %+v", commands, len(ids), r.status())
	}
}

func TestRetriesBackOffAndExpire(t *testing.T) {
	r := subscribed(t)
	r.answer(http.StatusInternalServerError)
	r.receive("m", 1)
	first := r.wantRequests(0, 1)[0]
	r.wantFindings()
	for wait := firstRetry; wait < maxRetry; wait *= 2 {
		r.wantRequests(wait*4/5, 0)
		again := r.wantRequests(wait/5, 1)[0]
		if string(again.body) != string(first.body) || again.header.Get("webhook-timestamp") == first.header.Get("webhook-timestamp") {
			t.Fatalf("a retry must have the same body and a new timestamp: %s %v", again.body, again.header)
		}
	}
	r.wantFindings("mail-webhook.failing")
	r.wantRequests(retryFor, 1)
	r.wantRequests(maxRetry, 0)
	r.wantFindings("mail-webhook.dropped")
}

func TestRejectedEventsDoNotBlockOthers(t *testing.T) {
	for _, status := range []int{http.StatusBadRequest, http.StatusInternalServerError, http.StatusServiceUnavailable} {
		r := subscribed(t)
		r.answerWith(func(w http.ResponseWriter, e request) {
			if strings.HasPrefix(e.Data.QueueID, "bad") {
				w.WriteHeader(status)
			}
		})
		r.receive("bad", 10)
		r.receive("good", 10)
		for range 20 {
			r.after(maxOutagePause)
		}
		if s := r.status(); s.Sent != 10 || s.Backlog != 10 {
			t.Errorf("HTTP %d: %+v", status, s)
		}
	}
}

func TestRetryAfterPausesTheEndpointUntilResume(t *testing.T) {
	r := subscribed(t)
	r.answer(http.StatusTooManyRequests, "Retry-After", "600")
	r.receive("m", 50)
	if n := len(r.after(0)); n == 0 || n > parallelRequests {
		t.Errorf("%d requests to an overloaded endpoint", n)
	}
	r.answer(http.StatusOK)
	r.wantRequests(599*time.Second, 0)
	r.resume()
	r.wantRequests(0, 50)
	r.wantFindings()
}

func TestGonePausesTheWebhook(t *testing.T) {
	r := subscribed(t)
	r.answer(http.StatusGone)
	r.receive("m", 1)
	r.wantRequests(0, 1)
	r.wantRequests(maxRetry, 0)
	r.wantFindings("mail-webhook.paused")
	r.resume()
	r.wantRequests(0, 1)
}

type readOnlyStore struct{ record.Reader }

func (readOnlyStore) Propose(context.Context, func(*storepb.Command)) (*storepb.Result, error) {
	return nil, store.ErrUnavailable
}

func TestNextLeaderRepeatsAnUnrecordedBatch(t *testing.T) {
	r := subscribed(t)
	r.receive("m", 1)
	r.Store = readOnlyStore{r.state}
	first := r.wantRequests(0, 1)[0]
	r.wantRequests(time.Hour, 0)

	former := r.workers
	r.Store, r.workers = r.state, map[uint64]*worker{}
	if again := r.wantRequests(0, 1)[0]; again.ID != first.ID {
		t.Errorf("the id changed from %s to %s", first.ID, again.ID)
	}
	r.workers = former // its late outcome changes nothing
	r.wantRequests(0, 0)
	if s := r.status(); s.Sent != 1 || s.Backlog != 0 {
		t.Errorf("status: %+v", s)
	}
}
