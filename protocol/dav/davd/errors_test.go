package davd

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/quorumail/quorumail/store"
)

func TestUnknownOutcomeDiffersFromRefusal(t *testing.T) {
	for err, want := range map[error]int{store.ErrUnknownOutcome: http.StatusGatewayTimeout, store.ErrUnavailable: http.StatusServiceUnavailable} {
		w := httptest.NewRecorder()
		q := &request{w: &response{ResponseWriter: w}, r: httptest.NewRequest(http.MethodPut, "/dav/", nil)}
		if q.finish(err); w.Code != want || w.Header().Get("Connection") != "close" {
			t.Errorf("%v: status %d with %v, want %d", err, w.Code, w.Header(), want)
		}
	}
}
