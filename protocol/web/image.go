package web

import "net/http"

// serveImage fetches a remote image for the page. Programs fetch their own.
func (s *Server) serveImage(w http.ResponseWriter, r *http.Request) error {
	who, err := s.session(r)
	if err != nil {
		return err
	}
	var req struct {
		URL string `json:"url"`
	}
	if err := readJSON(r, &req); err != nil {
		return err
	}
	leaveStrangers(r)
	w, r, lease := s.cfg.Memory.LeaseHTTP(w, r, who.Account)
	defer lease.Release()
	return s.cfg.Images.Fetch(r.Context(), who.Account, req.URL, func(mediaType string, image []byte) {
		w.Header().Set("Content-Type", mediaType)
		w.Header().Set("Content-Security-Policy", "default-src 'none'; sandbox")
		_, _ = w.Write(image) // a client that is gone needs no answer
	})
}
