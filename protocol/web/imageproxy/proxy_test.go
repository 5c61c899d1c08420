package imageproxy

import (
	"compress/gzip"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorumail/quorumail/protocol/web/public"
)

const gif = "GIF89a…"

// madeUpNetwork resolves from a table, and has every connection made by connect. Only one public address and one exception may be asked for.
func madeUpNetwork(t *testing.T, connect func() (net.Conn, error)) public.Dialer {
	names := map[string]string{"images.test": "11.0.0.1", "inner.test": "10.0.0.1", "both.test": "10.0.0.1 11.0.0.1", "node.test": "11.0.0.2", "turns.test": "11.0.0.1"}
	return public.Dialer{
		Lookup: func(_ context.Context, _, host string) (list []netip.Addr, _ error) {
			for text := range strings.FieldsSeq(names[host]) {
				list = append(list, netip.MustParseAddr(text))
			}
			if host == "turns.test" {
				names[host] = "10.0.0.1"
			}
			return list, nil
		},
		Dial: func(_ context.Context, _, address string) (net.Conn, error) {
			if address != "11.0.0.1:80" && address != "10.0.0.5:8080" {
				t.Errorf("%s would have been dialled", address)
			}
			return connect()
		},
		Own: func(context.Context) ([]netip.Prefix, error) {
			return []netip.Prefix{netip.MustParsePrefix("11.0.0.2/32")}, nil
		},
		Exceptions: func() []netip.AddrPort { return []netip.AddrPort{netip.MustParseAddrPort("10.0.0.5:8080")} },
	}
}

func serveImages(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Connection", "close")
	w.Header().Set("Content-Type", "image/png")
	w.Header().Set("Set-Cookie", "reader=1")
	switch {
	case r.Referer() != "" || len(r.Cookies()) > 0 || r.URL.Path == "/missing":
		http.Error(w, gif, http.StatusNotFound)
	case r.URL.Path == "/to":
		http.Redirect(w, r, r.URL.RawQuery, http.StatusFound)
	case r.URL.Path == "/loop":
		http.Redirect(w, r, "/loop", http.StatusFound)
	case r.URL.Path == "/svg":
		io.WriteString(w, "<svg></svg>")
	case r.URL.Path == "/large":
		w.Header().Set("Content-Encoding", "gzip")
		z, _ := gzip.NewWriterLevel(w, gzip.BestSpeed)
		z.Write(append([]byte(gif), make([]byte, maxImageBytes)...))
		z.Close()
	default:
		io.WriteString(w, gif)
	}
}

func TestFetch(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(serveImages))
	defer server.Close()
	p := New(madeUpNetwork(t, func() (net.Conn, error) { return net.Dial("tcp", server.Listener.Addr().String()) }))
	for want, list := range map[error]string{
		nil:        `http://images.test/ảnh HTTP://11.0.0.1/ http://both.test/ http://10.0.0.5:8080/`,
		ErrNoImage: `http://images.test/missing http://images.test/loop http://images.test/svg http://images.test/large`,
		public.ErrForbidden: `http://inner.test/ https://inner.test/ http://node.test/ http://127.0.0.1/ http://[::ffff:10.0.0.1]/ http://images.test:25/
			http://10.0.0.5/ ftp://images.test/ http://a:b@images.test/ http://:80/ http://turns.test/to?/again`,
	} {
		for direct := range strings.FieldsSeq(list) {
			for _, url := range []string{direct, "http://images.test/to?" + direct} {
				var got string
				err := p.Fetch(t.Context(), 1, url, func(mediaType string, image []byte) { got = mediaType + " " + string(image) })
				if !errors.Is(err, want) || (got == "image/gif "+gif) != (want == nil) {
					t.Errorf("%s: %.40q, %v; want %v", url, got, err, want)
				}
			}
		}
	}
}

func TestSilentServerIsGivenUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, began := New(madeUpNetwork(t, func() (net.Conn, error) { c, _ := net.Pipe(); return c, nil })), time.Now()
		if err := p.Fetch(t.Context(), 1, "http://images.test/", nil); !errors.Is(err, ErrNoImage) || time.Since(began) != fetchTime {
			t.Errorf("%v after %v", err, time.Since(began))
		}
	})
}

func TestOneAccountCannotTakeAll(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, end, running := newShares(), make(chan struct{}), make(chan struct{}, burst)
		defer close(end)
		for range burst {
			go s.inTurn(t.Context(), 1, func() error { running <- struct{}{}; <-end; return nil })
		}
		synctest.Wait()
		nothing := func() error { return nil }
		if other, own := s.inTurn(t.Context(), 2, nothing), s.inTurn(t.Context(), 1, nothing); len(running) != fetchesPerAccount || other != nil || !errors.Is(own, ErrBusy) {
			t.Errorf("%d at once; another account: %v; one more: %v", len(running), other, own)
		}
	})
}
