package setup

import (
	g "maragu.dev/gomponents"
	h "maragu.dev/gomponents/html"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/autoconfig"
)

// view is the content of the setup page. Text and attributes are escaped, but URL schemes are not
// checked, so a URL must never come from the request.
type view struct {
	lang
	User           autoconfig.User
	Typed, Trouble string
	Rows           []row
	Android        bool   // has no use for Apple's profile
	Profile, Text  string // URLs
	Translations   []translation
	Code           string // the data URL of a QR code that leads to Profile
}

// translation links to the page in another language.
type translation struct{ Tag, Name, URL string }

func (v view) text(m i18n.Message) g.Node { return g.Text(v.say(m)) }

func (v view) document() g.Node {
	title := v.text(i18n.New("setup-page.title", "Set up your mail"))
	return h.Doctype(h.HTML(h.Lang(string(v.lang)),
		h.Meta(h.Charset("utf-8")),
		h.Meta(h.Name("viewport"), h.Content("width=device-width, initial-scale=1")),
		h.Meta(h.Name("robots"), h.Content("noindex")),
		h.Link(h.Rel("icon"), h.Href("data:,")),
		h.TitleEl(title),
		h.StyleEl(g.Raw(style)),
		h.Header(h.H1(title), g.Map(v.Translations, func(t translation) g.Node {
			return h.A(h.Href(t.URL), h.Lang(t.Tag), g.Text(t.Name))
		})),
		h.Main(
			g.If(v.Trouble != "", h.P(h.Role("alert"), g.Text(v.Trouble))),
			v.address(),
			g.If(!v.Android, v.apple()),
			v.otherClients(),
			v.manualSettings(),
		),
	))
}

// address asks for the user's address, unless the link's key has supplied it.
func (v view) address() g.Node {
	if v.User.Password != "" {
		return h.P(h.Strong(g.Text(v.User.Address)))
	}
	return h.Section(
		h.Form(h.Action(pagePath),
			h.Label(h.For("address"), v.text(i18n.New("setup-page.address", "Your address"))),
			h.Input(h.ID("address"), h.Name("address"), h.Value(v.Typed), h.InputMode("email"),
				h.AutoComplete("email"), h.AutoCapitalize("none"), h.SpellCheck("false"), h.Required()),
			h.Button(h.Name("lang"), h.Value(string(v.lang)), v.text(i18n.New("setup-page.show-settings", "Show my settings"))),
		),
		h.P(
			v.text(i18n.New("setup-page.phone-hint", "To avoid typing on your phone, or if you use two-factor authentication:")),
			g.Text(" "),
			h.A(h.Href("/#/settings/phone"), v.text(i18n.New("setup-page.phone-link", "Set up my phone"))),
		),
	)
}

func (v view) apple() g.Node {
	steps := i18n.New("setup-page.apple-steps", "Download the profile in Safari. Then open Settings, choose “Profile Downloaded”, and install it.")
	scan := i18n.New("setup-page.apple-scan", "You can also scan the QR code with your phone’s camera.")
	return h.Section(
		g.If(v.Code != "", h.Img(h.Src(v.Code), h.Alt(v.say(i18n.New("setup-page.qr-code", "QR code of the profile"))))),
		h.H2(g.Text("iPhone, iPad, Mac")),
		h.P(v.text(steps), g.Text(" "), g.If(v.Code != "", h.Span(h.Class("scan"), v.text(scan)))),
		h.P(h.A(h.Class("button"), h.Href(v.Profile), v.text(i18n.New("setup-page.download", "Download the profile")))),
	)
}

func (v view) otherClients() g.Node {
	return h.Section(
		h.H2(g.Text("Android, Thunderbird, Outlook")),
		h.P(v.text(i18n.New("setup-page.other-steps", "Add an account with your address and password. If the mail client asks for the account type, choose IMAP."))),
		g.If(v.User.Password != "", g.Group{
			h.P(v.text(i18n.New("setup-page.copy-password", "Copy this app password. It is for this device only:"))),
			h.P(h.Code(h.Translate("no"), g.Text(v.User.Password))),
		}),
	)
}

func (v view) manualSettings() g.Node {
	return h.Section(
		h.H2(v.text(i18n.New("setup-page.manual", "Manual settings"))),
		h.Dl(g.Map(v.Rows, func(r row) g.Node { return g.Group{h.Dt(g.Text(r.Name)), h.Dd(g.Text(r.Value))} })),
		h.P(h.A(h.Href(v.Text), v.text(i18n.New("setup-page.plain-text", "View as plain text")))),
	)
}
