package directory

import (
	"net/http"
	"strings"
	"testing"
)

// getsFromDAV checks the status of a PROPFIND, and the scheme that it offers for logging in.
func (v *visitor) getsFromDAV(path string, status int, scheme string) {
	v.t.Helper()
	res := v.open("PROPFIND", path, nil)
	must(v.t, res.Body.Close())
	if offered, _, _ := strings.Cut(res.Header.Get("WWW-Authenticate"), " "); res.StatusCode != status || offered != scheme {
		v.t.Errorf("PROPFIND %s: status %d offering %q, want %d offering %q", path, res.StatusCode, offered, status, scheme)
	}
}

func TestDAVTakesTheCredentialsOfMailClients(t *testing.T) {
	s := newWebSite(t)
	for _, path := range []string{"/", "/principals/", "/dav", "/.well-known/caldav", "/.well-known/carddav/"} {
		s.withBasic(maisPassword).getsFromDAV(path, http.StatusMultiStatus, "")
	}
	for _, node := range s.nodes {
		if _, noted := node.unsaved.times[loginKey{s.mai, "jmap"}]; noted {
			t.Error("a DAV login is noted as one of JMAP")
		}
	}
	browser := s.loggedIn().confirmed()
	browser.getsFromDAV("/dav/", http.StatusUnauthorized, "Basic") // the cookie does not count
	browser.header.Set("Sec-Fetch-Dest", "document")
	browser.getsFromDAV("/dav/", http.StatusUnauthorized, "Bearer")
	s.withToken("wrong").getsFromDAV("/dav/", http.StatusUnauthorized, "Bearer")

	for password, status := range map[string]int{maisPassword: http.StatusMultiStatus, "wrong": http.StatusUnauthorized} {
		thunderbird := s.withBasic(password)
		thunderbird.header.Set("Origin", "null")
		thunderbird.header.Set("Sec-Fetch-Site", "cross-site")
		thunderbird.header.Set("Sec-Fetch-Dest", "empty")
		thunderbird.getsFromDAV("/dav/", status, map[int]string{http.StatusUnauthorized: "Basic"}[status])
	}

	browser.header.Del("Sec-Fetch-Dest")
	browser.addApp()
	s.withBasic(maisPassword).getsFromDAV("/dav/", http.StatusUnauthorized, "Basic")
	s.CutOff()
	s.withBasic(maisPassword).getsFromDAV("/dav/", http.StatusServiceUnavailable, "")
}

func TestDAVLinksNeedNoLogin(t *testing.T) {
	v := newWebSite(t).visitor()
	for path, status := range map[string]int{"/dav/feed/x.ics": http.StatusNotFound, "/dav/freebusy/x/" + mai + ".ifb": http.StatusNotFound,
		"/dav/freebusy/" + mai + ".ifb": http.StatusUnauthorized} {
		res := v.open("GET", path, nil)
		if must(t, res.Body.Close()); res.StatusCode != status {
			t.Errorf("GET %s: status %d, want %d", path, res.StatusCode, status)
		}
	}
}
