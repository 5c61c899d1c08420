package ui

import (
	"crypto/sha256"
	_ "embed"
	"encoding/base64"
	"net/http"
	"strings"
	"sync"
)

var (
	//go:embed pdf/dist/pdf.html
	pdfViewer string
	//go:embed pdf/dist/pdf-licenses.txt
	pdfLicenses string
)

// pdfPolicy isolates the PDF viewer. A file that exploits pdf.js gains no origin, no cookies and no
// way to send a request. WebAssembly decodes scanned pages; eval stays forbidden.
var pdfPolicy = sync.OnceValue(func() string {
	_, script, _ := strings.Cut(strings.TrimSuffix(pdfViewer, "</script>\n"), "<script>")
	hash := sha256.Sum256([]byte(script))
	return "sandbox allow-scripts; default-src 'none'; script-src 'sha256-" + base64.StdEncoding.EncodeToString(hash[:]) + "' 'wasm-unsafe-eval'; " +
		"worker-src blob:; style-src 'unsafe-inline'; font-src data:; img-src data: blob:; form-action 'none'; base-uri 'none'; frame-ancestors 'self'"
})

// handlePDFViewer adds the viewer, which webmail loads into a frame when the user opens a PDF file.
func handlePDFViewer(mux *http.ServeMux) {
	viewer := serveFile("text/html", pdfViewer)
	mux.HandleFunc("GET /pdf.html", func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Security-Policy", pdfPolicy())
		viewer(w, r)
	})
	mux.Handle("GET /pdf-licenses.txt", serveFile("text/plain", pdfLicenses))
}
