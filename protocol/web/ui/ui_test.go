package ui_test

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/protocol/web/ui"
)

func served(path string, header http.Header) *httptest.ResponseRecorder {
	w, r := httptest.NewRecorder(), httptest.NewRequest("GET", path, nil)
	r.Header = header
	ui.Handler().ServeHTTP(w, r)
	return w
}

func TestFirstPageIsSmall(t *testing.T) {
	gzip := http.Header{"Accept-Encoding": {"gzip"}}
	first := served("/", gzip).Body.Len() + served("/page.js", gzip).Body.Len()
	t.Logf("%d bytes at first, %d afterwards", first, served("/more.js", gzip).Body.Len())
	if first < 10_000 || first > 60_000 {
		t.Errorf("the first page has %d bytes; what it does not need belongs behind src/more.ts", first)
	}
}

func TestCalendarIsNotInTheFirstScripts(t *testing.T) {
	for path, want := range map[string]bool{"/page.js": false, "/more.js": false, "/calendar.js": true} {
		if got := strings.Contains(served(path, nil).Body.String(), "cal-toolbar"); got != want {
			t.Errorf("%s has the calendar screen: %t, want %t", path, got, want)
		}
	}
}

func TestVersionsAreNotMixed(t *testing.T) {
	first := served("/page.js", nil)
	if !strings.Contains(first.Body.String(), ui.Version()) || first.Header().Get("Cache-Control") != "no-cache" {
		t.Errorf("the first script does not know its version, or may go stale: %v", first.Header())
	}
	if w := served("/page.js", http.Header{"If-None-Match": {first.Header().Get("ETag")}}); w.Code != http.StatusNotModified {
		t.Errorf("asked again: %d", w.Code)
	}
	for path, want := range map[string]int{"/more.js?v=" + ui.Version(): 200, "/more.js?v=other": 409, "/licenses.txt": 200, "/src/main.tsx": 404} {
		if got := served(path, nil).Code; got != want {
			t.Errorf("%s: %d, want %d", path, got, want)
		}
	}
}
