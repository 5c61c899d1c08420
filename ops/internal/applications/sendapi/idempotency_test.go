package sendapi

import (
	"errors"
	"net/http/httptest"
	"sync"
	"testing"
	"time"

	"github.com/quorumail/quorumail/protocol/smtp/smtpd"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/storepb"
)

const order = `{"to": "an@y.org", "text": "x", "headers": {"Message-ID": "<1@x.vn>"}}`

func TestKeyIdentifiesOneMessageOfOneAccount(t *testing.T) {
	r := newRig(t)
	first := r.expect(200, r.post("k", order)).Is("message_id", `"<1@x.vn>"`)
	again := r.post(`"k"`, order)
	if r.expect(200, again).String() != first.String() || again.Header().Get("Idempotent-Replayed") != "true" {
		t.Errorf("the retry got %v %s, want %s", again.Header(), again.Body, first)
	}
	r.expect(422, r.post("k", `{"to": "an@y.org", "text": "y"}`)).Is("type", `"keyReused"`)
	r.expectAccepted(1)
	r.expect(200, r.post("other", order))
	r.user = smtpd.Identity{Account: r.Account("crm@x.vn"), Address: "crm@x.vn"}
	r.expect(200, r.post("k", order))
	r.expectAccepted(3)
}

func TestConcurrentRetriesAreChargedOnce(t *testing.T) {
	r := newRig(t)
	r.rate.limit = 1
	answers := make([]*httptest.ResponseRecorder, 20)
	var running sync.WaitGroup
	for i := range answers {
		running.Go(func() { answers[i] = r.post("k", order) })
	}
	running.Wait()
	for _, w := range answers {
		r.expect(200, w).Is("queue_id", "$1", r.expect(200, answers[0]).Text("queue_id"))
	}
	if r.expectAccepted(1); r.rate.used.Load() != 1 {
		t.Errorf("charged %d times", r.rate.used.Load())
	}
	r.expect(429, r.post("next", order)).Is("type", `"rateLimit"`)
	r.rate.limit++
	r.expect(200, r.post("next", order))
}

func TestRetryTakesOverFromAStalledRequest(t *testing.T) {
	r := newRig(t)
	r.service.claimTime = time.Millisecond
	var id string
	r.around = func(propose func() error) error {
		id = r.expect(200, r.post("k", order)).Text("queue_id")
		return propose()
	}
	stalled := r.expect(200, r.post("k", order))
	stalled.Is("queue_id", "$1", id)
	r.expectAccepted(1)
}

func TestUnknownOutcomeSendsOnce(t *testing.T) {
	r := newRig(t)
	r.around = func(func() error) error { return store.ErrUnknownOutcome }
	r.expect(503, r.post("k", order)).Is("type", `"unknownOutcome"`)
	r.around = func(propose func() error) error { return errors.Join(propose(), store.ErrUnknownOutcome) }
	r.expect(200, r.post("k", order))
	r.expect(200, r.post("k", order))
	r.expectAccepted(1)
}

func TestKeysAreBoundedAndExpire(t *testing.T) {
	r := newRig(t)
	if _, err := record.Commit(t.Context(), r.Store, keyCounts.Put(r.user.Account, "2026-03-01", "").Add(maxKeysPerDay-1)); err != nil {
		t.Fatal(err)
	}
	r.expect(200, r.post("k", order))
	full := r.post("next", order)
	if r.expect(429, full); full.Header().Get("Retry-After") != "3601" {
		t.Errorf("an hour before midnight: %v", full.Header())
	}
	for range 24 {
		r.expect(200, r.post("k", order))
		r.expectAccepted(1)
		r.Do(&storepb.Command{Op: &storepb.Command_Tick{Tick: &storepb.Tick{Ms: 3_600_000}}})
	}
	r.expect(200, r.post("k", order))
	r.expectAccepted(2)
}
