package frontend

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/ops/frontend/gateway"
)

// deadlineRecorder notes what is done without a deadline.
type deadlineRecorder struct {
	*httptest.ResponseRecorder
	deadline  time.Time
	unbounded bool
}

func (r *deadlineRecorder) SetWriteDeadline(t time.Time) error { r.deadline = t; return nil }
func (r *deadlineRecorder) Flush()                             { r.unbounded = r.unbounded || r.deadline.IsZero() }
func (r *deadlineRecorder) Write(p []byte) (int, error)        { r.Flush(); return len(p), nil }

// HTTP/2 resets a stream at its write deadline even if nothing is being written.
func TestAnEventStreamMayBeSilentForAnyTime(t *testing.T) {
	r := &deadlineRecorder{ResponseRecorder: httptest.NewRecorder()}
	w := patientWriter{r}
	_, _ = w.Write([]byte("retry: 1000\n\n"))
	_ = http.NewResponseController(w).Flush()
	if r.unbounded || !r.deadline.IsZero() {
		t.Errorf("it wrote without a deadline: %v; the stream is reset at %v", r.unbounded, r.deadline)
	}
}

func TestFrontEndErrorsOfTheSendAPIAreJSON(t *testing.T) {
	f, w := &FrontEnd{log: slog.New(slog.DiscardHandler)}, httptest.NewRecorder()
	f.webFailed(w, httptest.NewRequest(http.MethodPost, "/api/v1/send", nil), errNoStore)
	if w.Code != 503 || w.Header().Get("Retry-After") == "" || !strings.Contains(w.Body.String(), `"type":"unavailable"`) {
		t.Errorf("got %d %v %s", w.Code, w.Header(), w.Body)
	}
}

func TestAllowedOriginsCanReadTheFrontEndsOwnErrors(t *testing.T) {
	f := &FrontEnd{log: slog.New(slog.DiscardHandler)}
	f.policy.Store(&gateway.Policy{AllowedOrigins: []string{"https://app.test"}})
	for _, tt := range []struct{ path, origin, want string }{
		{"/jmap/api", "https://app.test", "https://app.test"},
		{"/jmap/api", "https://other.test", ""},
		{"/auth/login", "https://app.test", ""},
	} {
		w, r := httptest.NewRecorder(), httptest.NewRequest(http.MethodPost, tt.path, nil)
		r.Header.Set("Origin", tt.origin)
		if f.webFailed(w, r, errNoStore); w.Header().Get("Access-Control-Allow-Origin") != tt.want {
			t.Errorf("%s from %s: %v", tt.path, tt.origin, w.Header())
		}
	}
}
