package setup

import (
	"errors"
	"html"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
	"time"

	"golang.org/x/text/encoding/unicode"

	"github.com/quorumail/quorumail/protocol/autoconfig"
	"github.com/quorumail/quorumail/store"
)

const (
	origin         = "https://mail.example.org"
	outlookRequest = `<?xml version="1.0" encoding="utf-8"?>
<Autodiscover xmlns="http://schemas.microsoft.com/exchange/autodiscover/outlook/requestschema/2006">
  <Request>
    <EMailAddress>R&amp;D@Example.org</EMailAddress>
    <AcceptableResponseSchema>http://schemas.microsoft.com/exchange/autodiscover/outlook/responseschema/2006a</AcceptableResponseSchema>
  </Request>
</Autodiscover>`
)

func TestThunderbird(t *testing.T) {
	s := newSite(t)
	const login = " %EMAILADDRESS% password-cleartext mail.example.org "
	for url, domain := range map[string]string{
		"https://autoconfig.example.org/mail/config-v1.1.xml?emailaddress=an%40example.org": "example.org",
		"https://example.org/.well-known/autoconfig/mail/config-v1.1.xml":                   "example.org",
		"http://AutoConfig.example.org:80/mail/config-v1.1.xml":                             "example.org",
		origin + "/mail/config-v1.1.xml?emailaddress=a+b@B%C3%BCcher.test":                  "xn--bcher-kva.test",
		origin + "/mail/config-v1.1.xml":                                                    "%EMAILDOMAIN%",
	} {
		answer := s.ask("GET", url, "", 200)
		s.has(answer, "<domain>"+domain+"<", `</displayShortName> <incomingServer type="imap">`, `<outgoingServer type="smtp">`)
		s.has(answer, `<addressBook type="carddav">`, `<calendar type="caldav">`, "<serverURL>"+origin+"/dav/<")
		s.has(s.valid("thunderbird.xsd", answer), strings.Join([]string{"993 SSL", "143 STARTTLS", "995 SSL", "465 SSL", "587 STARTTLS"}, login))
	}
	s.ask("GET", origin+"/mail/config-v1.1.xml?emailaddress=an@elsewhere.test", "", 404)
	clear(s.ports)
	s.ask("GET", origin+"/mail/config-v1.1.xml", "", 404)
}

func TestOutlook(t *testing.T) {
	s := newSite(t)
	post := func(path, body string) string {
		return s.valid("autodiscover.xsd", s.ask("POST", "https://autodiscover.example.org"+path, body, 200))
	}
	with := func(old, new string) string { return strings.ReplaceAll(outlookRequest, old, new) }
	wide, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(with("utf-8", "utf-16"))
	s.must(err)
	for path, body := range map[string]string{outlookPath: outlookRequest, "/Autodiscover/Autodiscover.xml": with("EMail", "Email"), "/AutoDiscover/AutoDiscover.XML": wide} {
		s.has(post(path, body), "settings IMAP mail.example.org 993 r&d@example.org off off on SSL on SMTP mail.example.org 465 r&d@example.org off off on SSL on")
	}
	for body, code := range map[string]string{"": "600", "<a": "600", with("EMailAddress", "LegacyDN"): "600", outlookRequest + strings.Repeat(" ", maxRequestBytes): "600",
		with("Example.org", "elsewhere.test"): "500", with("outlook", "mobilesync"): "601"} {
		s.has(post(outlookPath, body), code)
	}
	for _, path := range []string{"/autodiscover/autodiscover.json?Email=an@example.org&Protocol=", "/Autodiscover/Autodiscover.json/v1.0/an@example.org?protocol="} {
		s.has(s.ask("GET", origin+path+"Autodiscoverv1", "", 200), `{"Protocol":"AutodiscoverV1","Url":"`+origin+outlookPath+`"}`)
		s.has(s.ask("GET", origin+path+"ActiveSync", "", 400), `"ErrorCode":"InvalidProtocol"`)
	}
	s.ports = map[string]uint16{"pop3": 110, "submission": 587}
	s.has(post(outlookPath, outlookRequest), "POP3 mail.example.org 110", "587 r&d@example.org off off on TLS")
}

func FuzzOutlookRequest(f *testing.F) {
	f.Add([]byte(outlookRequest))
	f.Fuzz(func(t *testing.T, body []byte) {
		address, err := autoconfig.ParseOutlook(body)
		if _, refused := errors.AsType[autoconfig.OutlookError](err); refused == (address != "") {
			t.Errorf("%q, %v", address, err)
		}
	})
}

func TestPlainHTTPLeadsToOurOwnName(t *testing.T) {
	s := newSite(t)
	s.ports["https"] = 8443
	for _, path := range []string{"/", outlookPath, "/.well-known/jmap", pagePath, profilePath, textPath + "?key=x", "//elsewhere.test"} {
		s.has(s.ask("GET", "http://autodiscover.example.org"+path, "", 302), origin+":8443"+path)
	}
	s.has(s.ask("GET", "http://example.org/setup.txt", "", 200), "Incoming (IMAP): port 993 (SSL/TLS) or port 143 (STARTTLS)")
	s.ports["https"] = 0
	s.ask("GET", "http://example.org/", "", 404)
}

func TestPublicCodeLeadsToASignedProfile(t *testing.T) {
	s := newSite(t)
	s.majority = store.ErrUnavailable
	page := s.ask("GET", origin+"/setup?address=an@example.org", "", 200)
	url := s.scan(html.UnescapeString(regexp.MustCompile(`data:image/png[^"]+`).FindString(page)))
	profile := s.install(url, s.certify("-newkey", "rsa:1024"))
	s.has(profile, `"PayloadType": "Configuration"`, `"PayloadType": "com.apple.mail.managed"`, `"PayloadVersion": 1`, `"EmailAccountType": "EmailTypeIMAP"`)
	for way, port := range map[string]string{`"IncomingMailServer`: "993", `"OutgoingMailServer`: "465"} {
		s.has(profile, way+`HostName": "mail.example.org"`, way+`PortNumber": `+port, way+`UseSSL": true`, way+`Authentication": "EmailAuthPassword"`, way+`Username": "an@example.org"`)
	}
	for _, dav := range []string{`"CalDAV`, `"CardDAV`} {
		s.has(profile, dav+`HostName": "mail.example.org"`, dav+`Port": 443`, dav+`UseSSL": true`, dav+`Username": "an@example.org"`)
	}
	if strings.Contains(profile, "EmailAccountName") || strings.Contains(profile, "DAVPassword") || strings.Contains(profile, `"IncomingPassword"`) {
		t.Errorf("a stranger learns of the account: %s", profile)
	}
}

func TestPageSpeaksTheBrowsersLanguage(t *testing.T) {
	s := newSite(t)
	r := httptest.NewRequest("GET", pagePath, nil)
	if r.Header.Set("Accept-Language", "fr, en;q=0.5, vi-VN;q=0.8"); languageOf(r) != "vi" {
		t.Error("the browser's order of languages is ignored")
	}
	s.has(s.ask("GET", origin+"/setup?lang=vi&address=%22%3E%3Cb%3E", "", 400), "có dấu @", `value="&#34;&gt;&lt;b&gt;"`, "cổng 993")
	s.has(s.ask("GET", origin+"/setup?address=an@elsewhere.test", "", 404), "does not host mail for that domain")
}

func TestLinkCarriesThePasswordForAWhile(t *testing.T) {
	s := newSite(t)
	p, err := s.AddPhone(1, "mail.example.org", func() (string, string, error) { return "id", "se-cr-et", nil })
	s.must(err)
	link := s.scan(p.LinkCode)
	s.has(s.ask("GET", link, "", 200), "se-cr-et")
	s.has(s.install(strings.Replace(link, pagePath, profilePath, 1), s.certify("-newkey", "ec", "-pkeyopt", "group:P-256")),
		`"IncomingPassword": "se-cr-et"`, `"OutgoingPassword": "se-cr-et"`, `"CalDAVPassword": "se-cr-et"`, `"CardDAVPassword": "se-cr-et"`,
		`"EmailAccountName": "V\u0103n <An>"`)
	s.has(s.scan(p.ThunderbirdCode), `[1,[1,1],[0,"mail.example.org",993,3,1,"an@example.org","an@example.org","se-cr-et"],`+
		`[[[0,"mail.example.org",465,3,1,"an@example.org","se-cr-et"],["an@example.org","V\u0103n \u003cAn\u003e"]]]]`)

	refused := func(at *site, link string, status int) {
		t.Helper()
		if strings.Contains(at.ask("GET", link, "", status), "se-cr-et") {
			t.Error("a refusal shows the password")
		}
	}
	refused(s, link[:len(link)-4], 410)
	refused(newSite(t), link, 410)
	s.majority = store.ErrUnavailable
	refused(s, link, 503)
	s.majority, s.revoked = nil, true
	refused(s, link, 410)
	s.revoked, s.now = false, s.now.Add(linkTime+time.Second)
	refused(s, link, 410)
}

func TestNoPasswordIsMadeThatCannotBeHandedOver(t *testing.T) {
	s := newSite(t)
	for host, port := range map[string]uint16{"": 465, "a/b": 465, "a@b": 465, "mail.example.org": 0} {
		s.ports = map[string]uint16{"imaps": 993, "submissions": port}
		if _, err := s.AddPhone(1, host, func() (string, string, error) { return "", "", errors.New("made") }); !errors.Is(err, store.ErrInvalid) {
			t.Errorf("%q: %v", host, err)
		}
	}
}
