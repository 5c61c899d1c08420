package autoconfig

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"
	"unicode/utf16"
)

type clientConfig struct {
	Version  string        `xml:"version,attr"`
	Provider emailProvider `xml:"emailProvider"`
	Contacts *davServer    `xml:"addressBook"`
	Calendar *davServer    `xml:"calendar"`
}

type davServer struct {
	Type           string `xml:"type,attr"`
	Username       string `xml:"username"`
	Authentication string `xml:"authentication"`
	URL            string `xml:"serverURL"`
}

type emailProvider struct {
	ID        string         `xml:"id,attr"`
	Domain    string         `xml:"domain"`
	Name      string         `xml:"displayName"`
	ShortName string         `xml:"displayShortName"`
	Incoming  []configServer `xml:"incomingServer"`
	Outgoing  []configServer `xml:"outgoingServer"`
}

type configServer struct {
	Type           string `xml:"type,attr"`
	Hostname       string `xml:"hostname"`
	Port           uint16 `xml:"port"`
	SocketType     string `xml:"socketType"`
	Username       string `xml:"username"`
	Authentication string `xml:"authentication"`
}

// Thunderbird is config-v1.1.xml for a domain in ASCII, or for any (""). The program fills in the placeholders: on phones it sends no address.
func (d Description) Thunderbird(domain string) ([]byte, error) {
	if _, err := d.Best(); err != nil {
		return nil, err
	}
	servers := func(kind string, list []Server) (out []configServer) {
		for _, s := range list {
			out = append(out, configServer{kind, d.Host, s.Port, either(s.StartTLS, "STARTTLS", "SSL"), "%EMAILADDRESS%", "password-cleartext"})
		}
		return out
	}
	dav := func(kind string) *davServer {
		return either(d.Web != "", &davServer{kind, "%EMAILADDRESS%", "http-basic", d.Web + DAVPath}, nil)
	}
	name := cmp.Or(domain, d.Host)
	return document(clientConfig{"1.1", emailProvider{ID: name, Domain: cmp.Or(domain, "%EMAILDOMAIN%"), Name: name, ShortName: name,
		Incoming: append(servers("imap", d.IMAP), servers("pop3", d.POP3)...), Outgoing: servers("smtp", d.SMTP)}, dav("carddav"), dav("caldav")})
}

// ThunderbirdMobile is the text of the QR code from which Thunderbird for Android imports an account ("Export for Mobile", version 1).
func (d Description) ThunderbirdMobile(u User) (string, error) {
	const (
		version           = 1
		imap, pop3, smtp  = 0, 1, 0
		startTLS, tls     = 2, 3
		passwordCleartext = 1
	)
	best, err := d.Best()
	if err != nil {
		return "", err
	}
	server := func(protocol int, s Server, rest ...any) []any {
		return append([]any{protocol, d.Host, s.Port, either(s.StartTLS, startTLS, tls), passwordCleartext, u.Address}, rest...)
	}
	firstOfOne, identity := []int{1, 1}, []string{u.Address, cmp.Or(u.Name, u.Address)}
	raw, err := json.Marshal([]any{version, firstOfOne, server(either(best.POP3, pop3, imap), best.Incoming, u.Address, u.Password),
		[][]any{{server(smtp, best.Outgoing, u.Password), identity}}})
	return escapeJSON(string(raw)), err
}

// escapeJSON leaves nothing but ASCII: scanners guess the character set of a code, and garble names when they guess wrongly.
func escapeJSON(text string) string {
	var b strings.Builder
	for _, unit := range utf16.Encode([]rune(text)) {
		fmt.Fprintf(&b, either(unit < 0x80, "%c", `\u%04x`), unit)
	}
	return b.String()
}
