package sendapi

import (
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"
)

func TestPermanentErrorFollowsTheWholeUpload(t *testing.T) {
	r := newRig(t)
	for name, c := range map[string]struct {
		key, expect   string
		contentLength int64
		status        int
		read          bool
	}{
		"too large":              {"k", "", 50_000, 413, true},
		"too large, and chunked": {"k", "", -1, 413, true},
		"invalid key":            {"", "", 50_000, 400, true},
		"client waits":           {"k", "100-continue", 50_000, 413, false},
		"too large to discard":   {"k", "", maxDiscardedBytes + 1, 413, false},
	} {
		body := strings.NewReader(strings.Repeat("x", 50_000))
		w, req := httptest.NewRecorder(), httptest.NewRequest(http.MethodPost, "/", body)
		req.ContentLength, req.Header = c.contentLength, http.Header{"Content-Type": {rawType}, keyHeader: {c.key}, "Expect": {c.expect}}
		r.service.Serve(w, req, r.user, netip.IPv6Loopback())
		if r.expect(c.status, w); c.read != (body.Len() == 0) {
			t.Errorf("%s: %d bytes are unread", name, body.Len())
		}
	}
}
