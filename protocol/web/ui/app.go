package ui

import (
	"embed"
	"encoding/json"
	"net/http"
	"strings"

	"github.com/quorumail/quorumail/internal/lazy"
)

//go:embed icons/*.png
var icons embed.FS

// manifest is the web app manifest, by which browsers install webmail as an app.
type manifest struct {
	ID              string         `json:"id"`
	Name            string         `json:"name"`
	ShortName       string         `json:"short_name"`
	StartURL        string         `json:"start_url"`
	Scope           string         `json:"scope"`
	Display         string         `json:"display"`
	ThemeColor      string         `json:"theme_color"`
	BackgroundColor string         `json:"background_color"`
	Icons           []manifestIcon `json:"icons"`
}

type manifestIcon struct {
	Src     string `json:"src"`
	Sizes   string `json:"sizes"`
	Type    string `json:"type"`
	Purpose string `json:"purpose"`
}

func defaultManifest() manifest {
	return manifest{ID: "/", Name: "Quorumail", ShortName: "Quorumail", StartURL: "/", Scope: "/", Display: "standalone",
		ThemeColor: "#0b6b66", BackgroundColor: "#f3f5f4",
		Icons: []manifestIcon{
			{"/icons/192.png", "192x192", "image/png", "any"},
			{"/icons/512.png", "512x512", "image/png", "any"},
			{"/icons/maskable.png", "512x512", "image/png", "maskable"},
		}}
}

func serveManifest(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "application/manifest+json")
	w.Header().Set("Cache-Control", "no-cache")
	_ = json.NewEncoder(w).Encode(defaultManifest()) // a client that is gone needs no answer
}

func serveIcon(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Cache-Control", "max-age=86400")
	http.ServeFileFS(w, r, icons, "icons/"+r.PathValue("name"))
}

// policyHost matches the hosts that a Content-Security-Policy can name.
var policyHost = lazy.Regexp(`^[A-Za-z0-9-]+(\.[A-Za-z0-9-]+)*(:\d+)?$`)

// allowAppFiles extends the server's Content-Security-Policy by the manifest and the icons. It
// names the icons' folder instead of 'self', which would let quoted mail request any of our URLs.
func allowAppFiles(next http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		const field = "Content-Security-Policy"
		if policy := w.Header().Get(field); policy != "" && !strings.Contains(policy, "manifest-src") {
			if policyHost().MatchString(r.Host) {
				policy = strings.Replace(policy, "img-src ", "img-src https://"+r.Host+"/icons/ ", 1)
			}
			w.Header().Set(field, policy+"; manifest-src 'self'")
		}
		next(w, r)
	}
}
