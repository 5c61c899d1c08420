package s3proxy

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestStepsAreInferredFromRequests(t *testing.T) {
	steps := newTracker()
	expect := func(want Step, from, method string, pack int) {
		t.Helper()
		if got := steps.next(from, method, fmt.Sprint("/mail/t/packs/", pack)); got != want {
			t.Errorf("%s of pack %d from the %s is step %q, want %q", method, pack, from, got, want)
		}
	}
	readAll := func(from string) {
		for pack := range mergedPacks {
			expect("", from, http.MethodGet, pack)
		}
	}
	for pack := range mergedPacks {
		expect(Upload, "leader", http.MethodPut, pack)
		expect("", "leader", http.MethodPut, pack)
		expect(Commit, "leader", http.MethodGet, pack)
	}
	readAll("leader")
	expect(Repack, "leader", http.MethodPut, 100)
	expect(RepackCommit, "leader", http.MethodGet, 100)
	expect(Delete, "leader", http.MethodDelete, 0)
	readAll("leader") // for clients: the newest pack is not among them
	readAll("follower")
	expect("", "follower", http.MethodGet, 100)
	expect(Upload, "leader", http.MethodPut, 101)
}

const content = "the content of a pack"

// start returns a proxy to a store that serves content, and reports each complete upload.
func start(t *testing.T) (p *Proxy, stored chan string) {
	stored = make(chan string, 10)
	store := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if body, err := io.ReadAll(r.Body); err == nil && r.Method == http.MethodPut {
			stored <- string(body)
		}
		fmt.Fprint(w, content)
	}))
	t.Cleanup(store.Close)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	p = Start(l, store.URL)
	t.Cleanup(func() { _ = p.Close() })
	return p, stored
}

func request(t *testing.T, p *Proxy, method, body string) (string, error) {
	req, err := http.NewRequestWithContext(t.Context(), method, p.Endpoint()+"/mail/t/packs/1", strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	res, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(req)
	if err != nil {
		return "", err
	}
	defer res.Body.Close()
	got, err := io.ReadAll(res.Body)
	return string(got), err
}

func TestFaultsSpoilDownloadsUntilTheyEnd(t *testing.T) {
	p, _ := start(t)
	for _, f := range []Fault{Down, Cuts, Flips, Healthy} {
		p.Fail(f)
		got, err := request(t, p, http.MethodGet, "")
		if (got == content) != (f == Healthy) || (err == nil) != (f == Healthy || f == Flips) {
			t.Errorf("fault %d: got %q, %v", f, got, err)
		}
	}
}

func TestOnlyATrapAfterAnUploadLeavesAnObject(t *testing.T) {
	for moment, want := range map[Moment]int{Before: 0, During: 0, After: 1} {
		p, stored := start(t)
		killed := make(chan struct{})
		disarm := p.Arm(Trap{Step: Upload, Moment: moment, From: "127.0.0.1", Kill: func() { close(killed) }})
		_, err := request(t, p, http.MethodPut, content)
		<-killed
		if sprung := disarm(); err == nil || !sprung || len(stored) != want {
			t.Errorf("%s: error %v, sprung %v, %d objects stored", moment, err, sprung, len(stored))
		}
	}
}
