package davd

import (
	"fmt"
	"net/url"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/protocol/calendar/calservice"
	"github.com/quorumail/quorumail/store/storepb"
)

func TestPutGetDelete(t *testing.T) {
	c := newSite(t).as(an)
	name, data := url.PathEscape("họp 100% a@b&c+d?.ics"), event("a", 1, "SUMMARY:<b> & co", "x-lower;p=\"q\":kept")
	path := ansCalendar + name
	first := c.put(path, data, "If-None-Match: *").is(201).etag()
	c.put(path, data, "If-None-Match: *").is(412)
	got := c.do("GET "+path, "").is(200)
	if h := got.Header(); got.Body.String() != data || got.etag() != first || h.Get("Content-Type") != calendarType || !strings.Contains(h.Get("Content-Security-Policy"), "sandbox") {
		t.Errorf("got %q with %v", got.Body, h)
	}
	c.do("GET "+path, "", "If-None-Match: "+first).is(304)
	c.propfind(ansCalendar, 1, "<getetag/>").lists(ansCalendar, "", name).is(207, first)
	other := strings.Replace(path, "@", "%40", 2)
	found := c.xml("REPORT "+ansCalendar, "C:calendar-multiget", "<prop><getetag/><C:calendar-data/></prop><href>"+strings.ReplaceAll(other, "&", "&amp;")+
		"</href><href>"+ansCalendar+"gone.ics</href><href>"+binhsHome+"default/a.ics</href>").lists("", other, ansCalendar+"gone.ics:404", binhsHome+"default/a.ics:404")
	if found.text("calendar-data") != strings.TrimSpace(data) || found.text("getetag") != first {
		t.Errorf("multiget: %s", found.Body)
	}

	second := c.put(path, event("a", 2), "If-Match: "+first).is(204).etag()
	c.put(path, event("a", 3), "If-Match: "+first).is(412)
	c.do("DELETE "+path, "", "If-Match: "+first).is(412)
	c.do("DELETE "+path, "", "If-Match: "+second).is(204)
	c.do("DELETE "+path, "").is(404)
	c.put(path, event("a", 3), "If-Match: "+second).is(412)
}

func TestResponsesEscapeLikeTheRequest(t *testing.T) {
	c := newSite(t).as(an)
	c.put(ansCalendar+"a@b.ics", event("a", 1)).is(201)
	escaped := strings.Replace(ansCalendar, "@", "%40", 1)
	c.propfind(escaped, 1, "<getetag/>").is(207, "<D:href>"+escaped+"</D:href>", escaped+"a%40b.ics", "!@")
	c.propfind(ansCalendar, 1, "<getetag/>").is(207, ansCalendar+"a@b.ics", "!%40")
}

func TestPutRefuses(t *testing.T) {
	s := newSite(t)
	c, path := s.as(an), ansCalendar+"b.ics"
	c.put(ansCalendar+"a.ics", event("a", 1)).is(201)
	c.put(path, event("a", 1)).is(409, "<C:no-uid-conflict><D:href>"+ansCalendar+"a.ics")
	c.put(path, "nonsense").is(403, "valid-calendar-data")
	c.do("PUT "+path, "<html>", "Content-Type: text/html").is(403, "supported-calendar-data")
	c.put(path, event("b", 1, "RRULE:FREQ=SECONDLY")).is(403, "max-instances")
	c.put(path, event("b", 1, "DESCRIPTION:"+strings.Repeat("x", calservice.MaxObjectBytes))).is(403, "<C:max-resource-size/>")
	c.put(ansHome+"missing/b.ics", event("b", 1)).is(409)
	c.put(ansHome+"inbox/b.ics", event("b", 1)).is(403)
	c.put(ansCalendar+"a%2Fb.ics", event("b", 1)).is(403)
	c.put(ansCalendar, event("b", 1)).is(405)

	s.Do(&storepb.Command{Op: &storepb.Command_PutAccount{PutAccount: &storepb.PutAccount{Account: &storepb.Account{Id: uint64(s.Account(an)), Address: an, QuotaBytes: 2000}}}})
	c.put(path, event("b", 1, "DESCRIPTION:"+strings.Repeat("x", 3000))).is(507, "quota-not-exceeded")
	c.propfind(ansHome, 0, "<quota-used-bytes/><quota-available-bytes/>").is(207, "!404 Not", "!>0<", "!>2000<")

	s.CutOff()
	if h := c.put(path, event("b", 1)).is(503).Header(); h.Get("Retry-After") == "" || h.Get("Connection") != "close" {
		t.Errorf("503 with %v", h)
	}
	c.propfind(ansCalendar, 1, "<getetag/>").is(503)
}

func TestCopyAndMove(t *testing.T) {
	c := newSite(t).as(an)
	const work = ansHome + "work/"
	c.do("MKCALENDAR "+work, "").is(201)
	c.put(ansCalendar+"a.ics", event("a", 1)).is(201)
	c.put(work+"b.ics", event("b", 1)).is(201)
	c.do("COPY "+ansCalendar+"a.ics", "", "Destination: "+ansCalendar+"c.ics").is(409, "no-uid-conflict")
	c.do("COPY "+work+"b.ics", "", "Destination: https://mail.example.org"+ansCalendar+"b.ics").is(201)
	c.do("MOVE "+ansCalendar+"a.ics", "", "Destination: "+work+"b.ics", "Overwrite: F").is(412)
	c.do("MOVE "+ansCalendar+"a.ics", "", "Destination: "+work+"b.ics").is(204)
	c.do("GET "+work+"b.ics", "").is(200, "UID:a")
	c.propfind(ansCalendar, 1, "<getetag/>").lists(ansCalendar, "", "b.ics")
	for _, to := range []string{work + "b.ics", ansBook + "b.ics", binhsHome + "default/b.ics"} {
		c.do("MOVE "+work+"b.ics", "", "Destination: "+to).is(403)
	}
	c.do("MOVE "+work, "", "Destination: "+ansHome+"other/").is(403)

	c.do("MKCOL "+ansBooks+"kho/", "").is(201)
	c.put(ansBook+"a.vcf", vCard("a", "An")).is(201)
	c.do("MOVE "+ansBook+"a.vcf", "", "Destination: "+ansBooks+"kho/b.vcf").is(201)
	c.do("GET "+ansBook+"a.vcf", "").is(404)
	c.do("GET "+ansBooks+"kho/b.vcf", "").is(200, "FN:An")
}

func TestCalendarQuery(t *testing.T) {
	c := newSite(t).as(an)
	query := func(content string) answer {
		return c.xml("REPORT "+ansCalendar, "C:calendar-query", content, "Depth: 1")
	}
	const etags = "<prop><getetag/></prop>"
	query(etags + during("20990301", "20990401")).lists(ansCalendar)
	c.put(ansCalendar+"once.ics", event("once", 10)).is(201)
	c.put(ansCalendar+"weekly.ics", event("weekly", 2, "RRULE:FREQ=WEEKLY")).is(201)
	c.put(ansCalendar+"floating.ics", strings.Replace(event("floating", 20), "T090000Z", "T030000", 1)).is(201)
	query(etags+during("20990301", "20990401")).lists(ansCalendar, "floating.ics", "once.ics", "weekly.ics")
	query(etags+during("20990310", "20990311")).lists(ansCalendar, "once.ics")
	query(etags+during("20990319", "20990320")).lists(ansCalendar, "floating.ics") // in the site's zone
	query(etags + during("20990319", "20990320") + "<C:timezone>BEGIN:VCALENDAR\nBEGIN:VTIMEZONE\nTZID:Europe/London\nEND:VTIMEZONE\nEND:VCALENDAR</C:timezone>").lists(ansCalendar)
	query(`<prop><C:calendar-data><C:expand start="20990401T000000Z" end="20990408T000000Z"/></C:calendar-data></prop>`+during("20990401", "20990408")).
		lists(ansCalendar, "weekly.ics").is(207, "RECURRENCE-ID:20990406T090000Z", "!RRULE")
	query(`<prop><C:calendar-data><C:expand start="20990401T000000Z" end="99990101T000000Z"/></C:calendar-data></prop>`).is(403, "max-instances")
	query(etags+during("20990401", "20990301")).is(403, "valid-filter")
	query(etags+`<C:filter><C:comp-filter name="VCALENDAR"><C:prop-filter name="UID"><C:text-match collation="x">a</C:text-match></C:prop-filter></C:comp-filter></C:filter>`).is(403, "supported-collation")
	c.xml("REPORT "+ansCalendar, "C:free-busy-query", `<C:time-range start="20990310T000000Z" end="20990311T000000Z"/>`).is(200, "20990310T090000Z/20990310T100000Z")
}

func TestSync(t *testing.T) {
	c := newSite(t).as(an)
	for path, text := range map[string]func(uid string, version int) string{
		ansCalendar: func(uid string, version int) string { return event(uid, version) },
		ansBook:     func(uid string, version int) string { return vCard(uid, fmt.Sprint("Name", version)) },
	} {
		for _, name := range []string{"a", "b", "c"} {
			c.put(path+name, text(name, 1)).is(201)
		}
		token := c.sync(path, "", "<limit><nresults>2</nresults></limit>").lists(path, "a", "b", ":507").is(207, "number-of-matches-within-limits").text("sync-token")
		token = c.sync(path, token, "").lists(path, "c").text("sync-token")
		if now := c.propfind(path, 0, "<sync-token/>").text("sync-token"); now != token || c.sync(path, token, "").lists(path).text("sync-token") != token {
			t.Errorf("the token %s changed to %s", token, now)
		}
		c.do("DELETE "+path+"a", "").is(204)
		etag := c.put(path+"b", text("b", 2)).is(204).etag()
		c.sync(path, token, "").lists(path, "a:404", "b").is(207, etag)
		c.sync(path, "data:,other", "").is(403, "valid-sync-token")
	}
}

func TestCardDAV(t *testing.T) {
	c := newSite(t).as(an)
	etag := c.put(ansBook+"a.vcf", vCard("a", "Ánh"), "If-None-Match: *").is(201).etag()
	c.put(ansBook+"b.vcf", vCard("b", "Bình")).is(201)
	if got := c.do("GET "+ansBook+"a.vcf", "").is(200); got.Body.String() != vCard("a", "Ánh") || got.etag() != etag {
		t.Errorf("got %q with %s", got.Body, got.etag())
	}
	c.do("GET "+ansBook+"a.vcf", "", "Accept: text/vcard; version=4.0, text/vcard;q=0.5").is(200, "VERSION:4.0", "X-OWN:kept")
	c.do("GET "+ansBook, "").is(200, "FN:Ánh", "FN:Bình")
	c.put(ansBook+"a.vcf", vCard("a", "x"), `If-Match: "old"`).is(412)
	c.put(ansBook+"a.vcf", vCard("a", "x"), `If: (["old"])`).is(412)
	c.put(ansBook+"c.vcf", vCard("a", "x")).is(409, "<CR:no-uid-conflict><D:href>"+ansBook+"a.vcf")
	c.put(ansBook+"c.vcf", "nonsense").is(403, "valid-address-data")
	c.put(ansBooks+"directory/c.vcf", vCard("c", "x")).is(403)

	query := func(path, content string) answer { return c.xml("REPORT "+path, "CR:addressbook-query", content) }
	query(ansBook, `<prop><CR:address-data><CR:prop name="UID"/></CR:address-data></prop><CR:filter><CR:prop-filter name="FN">`+
		`<CR:text-match match-type="starts-with">áN</CR:text-match></CR:prop-filter></CR:filter>`).lists(ansBook, "a.vcf").is(207, "UID:a", "!X-OWN")
	query(ansBook, "<prop><getetag/></prop><CR:filter/><CR:limit><CR:nresults>1</CR:nresults></CR:limit>").lists(ansBook, "a.vcf", ":507")
	query(ansBook, `<prop><CR:address-data version="2.1"/></prop>`).is(403, "supported-address-data")
	query(ansBooks+"directory/", "<prop><CR:address-data/></prop>").is(207, binh)
	c.xml("REPORT "+ansBook, "CR:addressbook-multiget", `<prop><getetag/><CR:address-data version="4.0"/></prop><href>`+ansBook+"a.vcf</href><href>a.vcf</href><href>x</href>").
		lists(ansBook, "a.vcf", "x:404").is(207, etag, "VERSION:4.0")
}

// fill imports events into An's calendar: 50 in each month from January 2090 on.
func (s *site) fill(count int) {
	items := make([]calservice.ImportItem, count)
	for i := range items {
		data := strings.Replace(event(fmt.Sprint("uid", i), 1+i%28, "SUMMARY:Weekly review of the project"), "209903", fmt.Sprintf("%d%02d", 2090+i/600, 1+i/50%12), 1)
		items[i] = calservice.ImportItem{Data: []byte(data)}
	}
	_, err := s.Service.Import(s.t.Context(), s.User(an), s.Default(an), items, false)
	s.must(err)
}

func TestLargeResponseIsStreamed(t *testing.T) {
	s := newSite(t)
	s.fill(300)
	a := s.as(an).xml("REPORT "+ansCalendar, "C:calendar-query", "<prop><getetag/><C:calendar-data/></prop>")
	if got := len(a.hrefs("")); got != 300 || a.Header().Get("Content-Length") != "" {
		t.Errorf("%d objects, with %v", got, a.Header())
	}
}

func BenchmarkReports(b *testing.B) {
	s := newSite(b)
	s.fill(10_000)
	c := s.as(an)
	token := c.sync(ansCalendar, "", "").text("sync-token")
	for name, send := range map[string]func() answer{
		"month": func() answer {
			return c.xml("REPORT "+ansCalendar, "C:calendar-query", "<prop><getetag/><C:calendar-data/></prop>"+during("20950301", "20950401"))
		},
		"first sync": func() answer {
			return c.xml("REPORT "+ansCalendar, "sync-collection", "<sync-token/><prop><getetag/><C:calendar-data/></prop>")
		},
		"unchanged sync": func() answer { return c.sync(ansCalendar, token, "") },
	} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				send().is(207)
			}
		})
	}
}
