package jmapd

import (
	"cmp"
	"context"
	"io"
	"mime"
	"net/http"
	"slices"
	"strings"
	"time"
)

const downloadPath = "/jmap/download/"

// inlineTypes are pictures that can carry no script. SVG can.
var inlineTypes = []string{"image/png", "image/jpeg", "image/gif", "image/webp", "image/avif", "image/bmp"}

// serveDownload is RFC 8620 §6.2. What strangers wrote comes from the mail page's own origin here, so a browser must never run or render it.
func (s *Server) serveDownload(w http.ResponseWriter, r *http.Request, u User) error {
	account, rest, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, downloadPath), "/")
	id, name, _ := strings.Cut(rest, "/")
	content, err := s.openDownload(r.Context(), u, account, id)
	if err != nil {
		return err
	}
	defer content.Close()
	kind, disposition := downloadType(r.URL.Query().Get("type"))
	h := w.Header()
	h.Set("Content-Type", kind)
	h.Set("Content-Disposition", mime.FormatMediaType(disposition, map[string]string{"filename": cmp.Or(name, id)}))
	h.Set("Content-Security-Policy", "sandbox; default-src 'none'")
	h.Set("Cross-Origin-Resource-Policy", "same-origin")
	if u.Session == "" { // a browser's cache would show it to whoever logs in next
		h.Set("Cache-Control", "private, immutable, max-age=31536000")
	}
	if whole, ok := content.(io.ReadSeeker); ok {
		http.ServeContent(pacedWriter{w}, r, "", time.Time{}, whole)
	} else if _, err := io.Copy(pacedWriter{w}, content); err != nil {
		panic(http.ErrAbortHandler) // no length was announced: an orderly end would pass half a file for the whole
	}
	return nil
}

func (s *Server) openDownload(ctx context.Context, u User, account, id string) (_ io.ReadCloser, err error) {
	c := s.newLeasedCall(ctx, u)
	defer c.closeViews()
	if c.Account, err = c.FindAccount(ctx, account); err != nil {
		return nil, err
	}
	return c.OpenBlob(ctx, id)
}

// downloadType is the type that was asked for, unless the page's "script-src 'self'" or "style-src 'self'" would then take an attachment for its own.
func downloadType(asked string) (kind, disposition string) {
	kind, params, err := mime.ParseMediaType(asked)
	switch {
	case err != nil, !strings.Contains(kind, "/"), kind == "text/css", strings.Contains(kind, "script"):
		return anyType, "attachment"
	case slices.Contains(inlineTypes, kind):
		return kind, "inline"
	}
	return cmp.Or(mime.FormatMediaType(kind, params), anyType), "attachment"
}
