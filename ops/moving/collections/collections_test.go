package collections

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"golang.org/x/text/encoding/unicode"

	"github.com/quorumail/quorumail/internal/tlspin"
	"github.com/quorumail/quorumail/ops/admin"
)

// recorder is a node that keeps the requests.
type recorder struct {
	calendars []admin.CalendarImportRequest
	books     []admin.ContactImportRequest
}

func (n *recorder) Call(_ context.Context, _ string, req, res any) error {
	switch r := req.(type) {
	case admin.CalendarImportRequest:
		n.calendars, res.(*admin.ImportedItems).Created = append(n.calendars, r), len(r.Objects)
	case admin.ContactImportRequest:
		n.books, res.(*admin.ImportedItems).Created = append(n.books, r), len(r.Cards)
	}
	return nil
}

func TestFileIsSentInParts(t *testing.T) {
	text := "BEGIN:VCALENDAR\n"
	for i, size := range []int{600 << 10, 600 << 10, admin.MaxImportBytes, 1} {
		text += fmt.Sprintf("BEGIN:VEVENT\nUID:%d\nSUMMARY:Họp %d\nDESCRIPTION:%s\nEND:VEVENT\n", i, i, strings.Repeat("x", size))
	}
	file, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().Bytes([]byte(text + "END:VCALENDAR\n"))
	if err != nil {
		t.Fatal(err)
	}
	node := &recorder{}
	res, err := ImportCalendarFile(t.Context(), node, admin.CalendarImportRequest{}, file)
	if err != nil || res.Created != 3 || len(res.Refused) != 1 || res.Refused[0].Title != "Họp 2" || len(node.calendars) != 2 {
		t.Errorf("%+v, %v in %d requests", res, err, len(node.calendars))
	}
}

const sampleEvent = "BEGIN:VCALENDAR\r\nBEGIN:VEVENT\r\nUID:1\r\nEND:VEVENT\r\nEND:VCALENDAR\r\n"

func TestUnreadableContactFileIsExplained(t *testing.T) {
	for file, want := range map[string]string{
		"Name,Email\nAn,a@x\n\"Hà,h@x\nB,\n": "row in line 3",
		"BEGIN:VCALENDAR\nEND:VCALENDAR\n":   "neither a vCard file nor a CSV file",
	} {
		_, err := ImportContactFile(t.Context(), &recorder{}, admin.ContactImportRequest{}, []byte(file))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", file, err, want)
		}
	}
}

func response(href, found string) string {
	return "<response><href>" + href + "</href><propstat><prop>" + found + "</prop></propstat>" +
		"<propstat><prop><getctag/></prop><status>HTTP/1.1 404 Not Found</status></propstat></response>"
}

// oldServer has its calendars and its contacts under different principals, as some servers do. Its
// root is a web page, it throttles the first request for a principal, and it lacks a multiget for cards.
func oldServer() http.HandlerFunc {
	calendarType := "<resourcetype><collection/><C:calendar/></resourcetype>"
	answers := map[string]string{
		"PROPFIND /cal/":       response("/cal/", "<current-user-principal><href>/cal/an/</href></current-user-principal>"),
		"PROPFIND /cal/an/":    response("/cal/an/", "<C:calendar-home-set><href>home/</href></C:calendar-home-set><C:schedule-inbox-URL><href>in/</href></C:schedule-inbox-URL>"),
		"PROPFIND /cal/an/in/": response("/cal/an/in/", "<C:schedule-default-calendar-URL><href>/cal/an/home/main</href></C:schedule-default-calendar-URL>"),
		"PROPFIND /cal/an/home/": response("main/", calendarType+"<displayname>Việc</displayname><I:calendar-color>#FF0000FF</I:calendar-color>") +
			response("boss/", calendarType+"<owner><href>/cal/boss/</href></owner>") + response("broken/", calendarType),
		"PROPFIND /cal/an/home/main/": response("/cal/an/home/main/", "") + response("a%40b.ics", "") + response("gone.ics", ""),
		"REPORT /cal/an/home/main/":   response("/cal/an/home/main/a@b.ics", "<C:calendar-data>"+sampleEvent+"</C:calendar-data>"),
		"PROPFIND /card/":             response("/card/", "<A:addressbook-home-set><href>/card/an/</href></A:addressbook-home-set>"),
		"PROPFIND /card/an/":          response("book/", "<resourcetype><A:addressbook/></resourcetype>"),
		"PROPFIND /card/an/book/":     response("c.vcf", ""),
	}
	throttled := false
	return func(w http.ResponseWriter, r *http.Request) {
		service, isWellKnown := strings.CutPrefix(r.URL.Path, "/.well-known")
		switch _, password, _ := r.BasicAuth(); {
		case r.URL.Path == "/":
			io.WriteString(w, "<html>")
		case isWellKnown:
			http.Redirect(w, r, strings.TrimSuffix(service, "dav")+"/", http.StatusMovedPermanently)
		case password != "secret":
			w.WriteHeader(http.StatusUnauthorized)
		case !throttled:
			throttled = true
			w.Header().Set("Retry-After", "0")
			w.WriteHeader(http.StatusTooManyRequests)
		case r.Method+r.URL.Path == "GET/card/an/book/c.vcf":
			io.WriteString(w, "the card")
		case answers[r.Method+" "+r.URL.Path] == "":
			w.WriteHeader(http.StatusNotFound)
		default:
			w.WriteHeader(http.StatusMultiStatus)
			io.WriteString(w, "<multistatus "+namespaces+">"+answers[r.Method+" "+r.URL.Path]+"</multistatus>")
		}
	}
}

// serve returns a source that trusts the certificate of a new server.
func serve(t *testing.T, h http.HandlerFunc) Source {
	server := httptest.NewTLSServer(h)
	t.Cleanup(server.Close)
	u, err := url.Parse(server.URL + "/")
	if err != nil {
		t.Fatal(err)
	}
	return Source{URL: u, User: "an", Password: "secret", Trust: tlspin.Trust{Pins: []tlspin.Fingerprint{tlspin.Of(server.Certificate())}}}
}

func TestMigrate(t *testing.T) {
	source, node := serve(t, oldServer()), &recorder{}
	results, err := Migrate(t.Context(), source, node, "an@example.test", Options{})
	if err != nil || len(results) != 4 {
		t.Fatalf("%+v, %v", results, err)
	}
	if own := results[0]; own.Created != 1 || len(own.Refused) != 1 || results[1].Skipped == "" || results[2].Error == "" || results[3].Created != 1 {
		t.Errorf("results: %+v", results)
	}
	if r := node.calendars[0]; r.Calendar != "default" || r.Create.Name != "Việc" || r.Create.Color != "#FF0000FF" ||
		r.Objects[0].Name != "a@b.ics" || string(r.Objects[0].Data) != sampleEvent || string(node.books[0].Cards[0]) != "the card" {
		t.Errorf("requests: %+v", node)
	}

	node = &recorder{}
	results, err = Migrate(t.Context(), source, node, "an@example.test", Options{DryRun: true, Exclude: []string{"BOOK"}})
	if err != nil || results[0].Objects != 2 || results[3].Skipped == "" || node.calendars != nil {
		t.Errorf("dry run: %+v, %v", results, err)
	}
	source.Password = "wrong"
	if _, err := Migrate(t.Context(), source, node, "an@example.test", Options{}); !errors.Is(err, errLogin) {
		t.Errorf("with a wrong password: %v", err)
	}
	source.Trust = tlspin.Trust{}
	if _, ok := errors.AsType[*tlspin.RejectedError](CheckCertificate(t.Context(), source)); !ok {
		t.Error("an unknown certificate is trusted")
	}
}

func TestPasswordStaysWithTheNamedServer(t *testing.T) {
	reached := make(chan bool, 10)
	other := serve(t, func(http.ResponseWriter, *http.Request) { reached <- true })
	plain := strings.Replace(other.URL.String(), "https", "http", 1)
	for target, allowed := range map[string][]string{other.URL.String(): nil, plain: {other.URL.Hostname()}} {
		source := serve(t, func(w http.ResponseWriter, r *http.Request) {
			http.Redirect(w, r, target, http.StatusTemporaryRedirect)
		})
		source.OtherHosts = allowed
		if _, err := Migrate(t.Context(), source, &recorder{}, "", Options{}); err == nil || !strings.Contains(err.Error(), "was not sent") || len(reached) > 0 {
			t.Errorf("redirect to %s: %v", target, err)
		}
	}
	c := newClient(Source{URL: &url.URL{Scheme: "https", Host: "dav.example.test"}, OtherHosts: []string{"*.example.test"}})
	for host, want := range map[string]bool{"DAV.example.test:443": true, "p1.example.test": true, "badexample.test": false, "example.test.other.test": false} {
		if _, err := c.clientFor(&url.URL{Scheme: "https", Host: host}); (err == nil) != want {
			t.Errorf("%s: %v", host, err)
		}
	}
}
