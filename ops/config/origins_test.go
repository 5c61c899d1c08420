package config

import (
	"strings"
	"testing"
)

func TestAllowedOriginsAreNormalized(t *testing.T) {
	for text, want := range map[string]string{
		"": "",
		"HTTPS://App.Example.org:443/, https://app.example.org": "https://app.example.org",
		"http://localhost:03000\r\nhttp://10.0.0.1:80":          "http://localhost:3000, http://10.0.0.1",
		"https://[2001:DB8:0::1]:80,tauri://localhost":          "https://[2001:db8::1]:80, tauri://localhost",
		"https://Thư.example":                                   "https://xn--th-e0a.example",
	} {
		if got, err := WebAllowedOrigins.Normalize(text); got != want || err != nil {
			t.Errorf("%q: %q, %v; want %q", text, got, err, want)
		}
	}
	for _, text := range []string{"*", "https://*.example.org", "null", "app.example.org", "app.example.org:443", "htps://example.org", "file://host",
		"https://", "https://:443", "https://example.org/mail", "https://example.org?", "https://example.org/#/", "https://an@example.org",
		"https://example.org:0", "https://example.org:65536", "https://a..b", "https://a;b"} {
		if got, err := WebAllowedOrigins.Normalize("https://ok.example, " + text); err == nil || !strings.Contains(err.Error(), `"`+text+`"`) {
			t.Errorf("%q: %q, %v", text, got, err)
		}
	}
}

func FuzzAllowedOrigins(f *testing.F) {
	f.Add("HTTPS://Thư.example:443/, http://[::1]:8080")
	f.Fuzz(func(t *testing.T, text string) {
		first, err := WebAllowedOrigins.Normalize(text)
		if err != nil {
			return
		}
		if again, err := WebAllowedOrigins.Normalize(first); again != first || err != nil {
			t.Errorf("%q became %q, and then %q, %v", text, first, again, err)
		}
	})
}
