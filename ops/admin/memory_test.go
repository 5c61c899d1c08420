package admin

import (
	"context"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/protocol/membudget"
)

func TestRequestsDrawOnTheMemoryBudget(t *testing.T) {
	s, err := New(t.TempDir(), slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	s.Memory = membudget.New(32 << 20)
	Handle(s, "take", func(context.Context, struct{ Items []any }) (Empty, error) { return Empty{}, nil })
	call := func(items string) int {
		w, r := httptest.NewRecorder(), httptest.NewRequest(http.MethodPost, "/", strings.NewReader(`{"Items": [`+items+`]}`))
		s.Answer(w, r, Caller{Via: ViaLocal, Scope: Scope{Site: true}}, "take")
		return w.Code
	}
	if status := call(`"` + strings.Repeat("x", 900_000) + `"`); status != http.StatusOK {
		t.Errorf("a long text: status %d", status)
	}
	if status := call(strings.Repeat("{},", 300_000) + "{}"); status != http.StatusRequestEntityTooLarge {
		t.Errorf("many objects: status %d", status)
	}
	if used := s.Memory.Used(); used != 0 {
		t.Errorf("%d bytes were not given back", used)
	}
	_, others := s.Memory.Lease(t.Context(), 1)
	others.Settle(s.Memory.Size())
	if status := call("1"); status != http.StatusOK {
		t.Errorf("a small request while the budget is used up: status %d", status)
	}
}
