package setup

import (
	"bytes"
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"text/tabwriter"

	"golang.org/x/text/language"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/autoconfig"
)

const pagePolicy = "default-src 'none'; style-src 'unsafe-inline'; img-src data:; form-action 'self'; base-uri 'none'; frame-ancestors 'none'"

// lang is one of i18n.Languages.
type lang string

func (l lang) say(m i18n.Message) string { return m.In(string(l)) }

func languageOf(r *http.Request) lang {
	wishes := cmp.Or(r.URL.Query().Get("lang"), r.Header.Get("Accept-Language"))
	tags, _, _ := language.ParseAcceptLanguage(wishes[:min(len(wishes), 200)]) // what cannot be read wishes for nothing
	for _, tag := range tags {
		base, _ := tag.Base()
		if supported, ok := i18n.Match(base.String()); ok {
			return lang(supported)
		}
	}
	return i18n.English
}

// row is one setting for people to type.
type row struct{ Name, Value string }

func rows(d autoconfig.Description, u autoconfig.User, l lang) (out []row) {
	add := func(name i18n.Message, value string) {
		if value != "" {
			out = append(out, row{l.say(name), value})
		}
	}
	add(i18n.New("client-setup.user-name", "User name"), cmp.Or(u.Address, l.say(i18n.New("client-setup.your-address", "your full email address"))))
	add(i18n.New("client-setup.password", "Password"), cmp.Or(u.Password, l.say(i18n.New("client-setup.your-password", "your account password or an app password"))))
	add(i18n.New("client-setup.server", "Server"), d.Host)
	add(i18n.New("client-setup.incoming-imapparenthesis", "Incoming (IMAP)"), ports(d.IMAP, l))
	add(i18n.New("client-setup.outgoing-smtpparenthesis", "Outgoing (SMTP)"), ports(d.SMTP, l))
	add(i18n.New("client-setup.authentication", "Authentication"), l.say(i18n.New("client-setup.normal-password", "normal password, also for outgoing mail")))
	add(i18n.Literal("POP3"), ports(d.POP3, l))
	if d.Web != "" {
		add(i18n.Literal("JMAP"), d.Web+"/.well-known/jmap")
		add(i18n.Literal("CalDAV, CardDAV"), d.Web+autoconfig.DAVPath)
	}
	return out
}

func ports(servers []autoconfig.Server, l lang) string {
	var ways []string
	for _, s := range servers {
		security := "SSL/TLS"
		if s.StartTLS {
			security = "STARTTLS"
		}
		ways = append(ways, l.say(i18n.New("client-setup.port", "port %d (%s)", s.Port, security)))
	}
	return strings.Join(ways, " "+l.say(i18n.New("client-setup.or", "or"))+" ")
}

func (s *Service) text(w http.ResponseWriter, r *http.Request) error {
	user, err := s.user(r)
	if err != nil {
		return err
	}
	var body bytes.Buffer
	table := tabwriter.NewWriter(&body, 0, 0, 2, ' ', 0)
	for _, row := range rows(s.Describe(), user, languageOf(r)) {
		fmt.Fprintf(table, "%s:\t%s\n", row.Name, row.Value)
	}
	if err := table.Flush(); err != nil {
		return err
	}
	return send(w, http.StatusOK, "text/plain; charset=utf-8", body.Bytes())
}

func (s *Service) page(w http.ResponseWriter, r *http.Request) (err error) {
	v := view{lang: languageOf(r), Typed: parameter(r, "address"), Android: strings.Contains(r.UserAgent(), "Android")}
	status, who := http.StatusOK, url.Values{}
	switch v.User, err = s.user(r); {
	case err != nil:
		status, v.Trouble = s.refusal(err, v.lang)
	case v.User.Password != "":
		who.Set("key", r.URL.Query().Get("key"))
	case v.User.Address != "":
		who.Set("address", v.User.Address)
	}
	link := func(path, language string) string {
		who.Set("lang", language)
		return path + "?" + who.Encode()
	}
	v.Profile, v.Text = link(profilePath, string(v.lang)), link(textPath, string(v.lang))
	for _, other := range i18n.Languages() {
		if other != string(v.lang) {
			name := i18n.New("client-setup.language-name", "English").In(other)
			v.Translations = append(v.Translations, translation{other, name, link(pagePath, other)})
		}
	}
	v.Rows = rows(s.Describe(), v.User, v.lang)
	if !who.Has("key") && isHost(r.Host) { // who has a key is at the device already
		if v.Code, err = qrCode("https://" + r.Host + v.Profile); err != nil {
			return err
		}
	}
	var body bytes.Buffer
	if err := v.document().Render(&body); err != nil {
		return err
	}
	w.Header().Set("Content-Security-Policy", pagePolicy)
	return send(w, status, "text/html; charset=utf-8", body.Bytes())
}
