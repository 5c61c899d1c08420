package dav

import (
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/protocol/calendar"
)

func mustParse(t testing.TB, text string) *Element {
	t.Helper()
	e, err := Parse([]byte(text), 1000)
	if err != nil {
		t.Fatal(err)
	}
	return e
}

func TestParseRefuses(t *testing.T) {
	for name, text := range map[string]string{
		"document type":   `<!DOCTYPE a [<!ENTITY x "y">]><a/>`,
		"entity":          `<a>&x;</a>`,
		"depth":           strings.Repeat("<a>", 21) + strings.Repeat("</a>", 21),
		"elements":        "<a>" + strings.Repeat("<b/>", 100) + "</a>",
		"attributes":      "<a " + strings.Repeat(`b="" `, 100) + "/>",
		"two roots":       "<a/><b/>",
		"text outside":    "<a/>b",
		"unclosed":        "<a><b/>",
		"empty namespace": `<a xmlns:b=""/>`,
		"long namespace":  `<a xmlns="` + strings.Repeat("n", 300) + `"/>`,
		"no name":         `<p:1 xmlns:p="n"/>`,
	} {
		if _, err := Parse([]byte(text), 100); err == nil {
			t.Errorf("%s: accepted", name)
		}
	}
}

func TestDeadPropertyKeepsItsMeaning(t *testing.T) {
	got := mustParse(t, "\uFEFF"+`<x:a xmlns:x="n" xmlns:y="m" xml:lang="vi" y:k="1&#10;&quot;">Hà <y:b>&lt;</y:b> Nội<c/><![CDATA[&]]></x:a>`).XML()
	const want = `<a xmlns="n" xml:lang="vi" xmlns:a1="m" a1:k="1&#10;&quot;">Hà <b xmlns="m">&lt;</b> Nội<c xmlns=""></c>&amp;</a>`
	if got != want {
		t.Errorf("got %s", got)
	}
}

func TestTextIsAlwaysValidXML(t *testing.T) {
	if got := Text("a\x00\xff\uFFFF]]>\r\n😀"); got != "a\uFFFD\uFFFD\uFFFD]]&gt;&#13;\n😀" {
		t.Errorf("got %q", got)
	}
}

func TestConditions(t *testing.T) {
	present := State{Exists: true, ETag: `"1"`, ScheduleTag: `"s"`}
	for _, tt := range []struct {
		method, field string
		state         State
		want          int
	}{
		{"PUT", `If-Match: "0", "1"`, present, 0},
		{"PUT", `If-Match: W/"1"`, present, 412},
		{"PUT", `If-Match: *`, State{}, 412},
		{"PUT", `If-None-Match: *`, State{}, 0},
		{"PUT", `If-None-Match: *`, present, 412},
		{"GET", `If-None-Match: W/"1"`, present, 304},
		{"PUT", `If-Schedule-Tag-Match: "s"`, present, 0},
		{"PUT", `If-Schedule-Tag-Match: "1"`, present, 412},
		{"PUT", `If: (["0"]) (Not <DAV:no-lock> ["1"])`, present, 0},
		{"PUT", `If: (<urn:lock> ["1"])`, present, 412},
		{"PUT", `If: <https://example.org/a%20b> (["1"])`, present, 0},
		{"PUT", `If: </other> (["1"])`, present, 412},
		{"PUT", `If: ["1"]`, present, 400},
	} {
		r := httptest.NewRequest(tt.method, "/a%20b", nil)
		name, value, _ := strings.Cut(tt.field, ": ")
		r.Header.Set(name, value)
		got := 0
		if err := CheckConditions(r, tt.state); err != nil {
			got = err.(*Error).Status
		}
		if got != tt.want {
			t.Errorf("%s with %s: %d, want %d", tt.method, tt.field, got, tt.want)
		}
	}
}

// FuzzParse checks that each reader takes any document, and that a stored element reads back the same.
func FuzzParse(f *testing.F) {
	f.Add(`<x:a xmlns:x="n" xml:lang="vi" x:k="1">b<c/>d</x:a>`)
	f.Add(`<expand-property xmlns="DAV:"><property name="owner"><property name="a" namespace="n"/></property></expand-property>`)
	f.Add(query(`<comp-filter name="VEVENT"><time-range start="20270101T000000Z"/><prop-filter name="SUMMARY"><text-match>a</text-match></prop-filter>` +
		`<comp-filter name="VALARM"><time-range end="20280101T000000Z"/></comp-filter></comp-filter>`))
	f.Add(dataRequest(`<comp name="VCALENDAR"><allcomp/></comp><expand start="20270101T000000Z" end="20270201T000000Z"/>`))
	o := object(f, weekly)
	f.Fuzz(func(t *testing.T, text string) {
		e, _ := Parse([]byte(text), 200)
		if e == nil {
			return
		}
		if again, err := Parse([]byte(e.XML()), 1000); err != nil || again.Name != e.Name || again.Text() != e.Text() || again.size() != e.size() {
			t.Fatalf("%s reads back differently: %v", e.XML(), err)
		}
		_, _ = ReadSelection(e)
		_, _ = ReadUpdates(e)
		_, _ = ReadExpansions(e)
		_, _ = ReadCardFilter(e)
		_, _ = ReadAddressData(e)
		if filter, err := ReadCalendarFilter(e); err == nil {
			_, _ = filter.Matches(o, calendar.Options{})
		}
		if data, err := ReadCalendarData(e); err == nil {
			_, _ = data.Encode(o, calendar.Options{})
		}
	})
}
