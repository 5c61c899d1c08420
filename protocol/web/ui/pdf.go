package ui

import (
	"crypto/sha256"
	"embed"
	"encoding/base64"
	"net/http"
	"strings"
	"sync"
)

//go:embed pdf/dist
var pdfDist embed.FS

// handlePDFViewer adds the viewer, which webmail loads into a frame when the user opens a PDF file.
// The viewer is large, so a node reads it only when it is first requested.
func handlePDFViewer(mux *http.ServeMux) {
	viewer := sync.OnceValue(func() http.HandlerFunc {
		page := pdfFile("pdf.html")
		policy, serve := pdfPolicy(page), serveFile("text/html", page)
		return func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Content-Security-Policy", policy)
			serve(w, r)
		}
	})
	mux.HandleFunc("GET /pdf.html", func(w http.ResponseWriter, r *http.Request) { viewer()(w, r) })
	mux.Handle("GET /pdf-licenses.txt", serveFile("text/plain", pdfFile("pdf-licenses.txt")))
}

// pdfPolicy isolates the viewer. A file that exploits pdf.js gains no origin and no cookies, and
// cannot fetch anything. WebAssembly decodes scanned pages; eval stays forbidden.
func pdfPolicy(page string) string {
	_, script, _ := strings.Cut(strings.TrimSuffix(page, "</script>\n"), "<script>")
	hash := sha256.Sum256([]byte(script))
	return "sandbox allow-scripts; default-src 'none'; script-src 'sha256-" + base64.StdEncoding.EncodeToString(hash[:]) + "' 'wasm-unsafe-eval'; " +
		"worker-src blob:; style-src 'unsafe-inline'; font-src data:; img-src data: blob:; form-action 'none'; base-uri 'none'; frame-ancestors 'self'"
}

// pdfFile returns a file of pdf/dist, which must be there.
func pdfFile(name string) string {
	raw, err := pdfDist.ReadFile("pdf/dist/" + name)
	if err != nil {
		panic(err)
	}
	return string(raw)
}
