package ui

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"embed"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"time"
)

//go:embed dist
var dist embed.FS

var version = built("version")

// built returns a file of dist, which must be there.
func built(name string) string {
	raw, err := dist.ReadFile("dist/" + name)
	if err != nil {
		panic(err)
	}
	return string(raw)
}

// Version names this build of the page: a hash of its scripts and styles.
func Version() string { return version }

// Handler serves the page's files. It belongs at the root of a site.
func Handler() http.Handler {
	mux := http.NewServeMux()
	mux.Handle("GET /{$}", allowAppFiles(serveFile("text/html", built("index.html"))))
	mux.Handle("GET /worker.js", allowAppFiles(serveFile("text/javascript", built("worker.js"))))
	mux.HandleFunc("GET /manifest.webmanifest", serveManifest)
	mux.HandleFunc("GET /icons/{name}", serveIcon)
	mux.Handle("GET /page.js", serveFile("text/javascript", built("page.js")))
	mux.Handle("GET /more.js", serveFile("text/javascript", built("more.js")))
	mux.Handle("GET /calendar.js", serveFile("text/javascript", built("calendar.js")))
	mux.Handle("GET /admin/{$}", serveFile("text/html", built("admin.html"))) // ServeMux leads /admin here
	mux.Handle("GET /admin.js", serveFile("text/javascript", built("admin.js")))
	mux.Handle("GET /licenses.txt", serveFile("text/plain", built("licenses.txt")))
	mux.Handle("GET /version", serveFile("text/plain", version))
	handlePDFViewer(mux)
	return mux
}

func serveFile(mediaType, text string) http.HandlerFunc {
	tag := sync.OnceValue(func() string { return fmt.Sprintf(`W/"%.8x"`, sha256.Sum256([]byte(text))) })
	compressed := sync.OnceValue(func() []byte { return compress(text) })
	return func(w http.ResponseWriter, r *http.Request) {
		h := w.Header()
		switch r.URL.Query().Get("v") {
		case "":
			h.Set("Cache-Control", "no-cache")
		case version:
			h.Set("Cache-Control", "max-age=31536000, immutable")
		default:
			h.Set("Cache-Control", "no-store")
			http.Error(w, "this node runs a different version of the web UI: reload the page", http.StatusConflict)
			return
		}
		h.Set("Content-Type", mediaType+"; charset=utf-8")
		h.Set("ETag", tag())
		h.Add("Vary", "Accept-Encoding")
		var content io.ReadSeeker = strings.NewReader(text)
		if strings.Contains(r.Header.Get("Accept-Encoding"), "gzip") {
			h.Set("Content-Encoding", "gzip")
			content = bytes.NewReader(compressed())
		}
		http.ServeContent(w, r, "", time.Time{}, content)
	}
}

// compress cannot fail: the level is valid, and it writes to memory.
func compress(text string) []byte {
	var b bytes.Buffer
	z, _ := gzip.NewWriterLevel(&b, gzip.BestCompression)
	_, _ = io.WriteString(z, text)
	_ = z.Close()
	return b.Bytes()
}
