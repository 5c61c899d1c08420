package footer

import (
	"strings"

	"golang.org/x/net/html"

	"github.com/quorumail/quorumail/internal/plaintext"
)

// spellLinks adds the address of each link after its text, for the plain text form of a footer.
func spellLinks(markup string) string {
	var out strings.Builder
	var l link
	z := html.NewTokenizer(strings.NewReader(markup))
	for z.Next() != html.ErrorToken {
		raw := string(z.Raw())
		switch t := z.Token(); {
		case t.Type == html.TextToken:
			l.text += t.Data
		case t.Data == "img":
			l.alt += exactAttribute(t, "alt")
		case t.Data == "a": // a start tag ends an open link too
			out.WriteString(l.suffix())
			l = link{address: strings.TrimSpace(exactAttribute(t, "href"))}
		}
		out.WriteString(raw)
	}
	return out.String() + l.suffix()
}

type link struct{ address, text, alt string }

// suffix returns the address in angle brackets, as HTML. It returns "" if
// the link's text shows the address already, or the link leads nowhere outside the message.
func (l link) suffix() string {
	address, text := bareAddress(l.address), bareAddress(l.text)
	if address == "" || address[0] == '#' || address == text {
		return ""
	}
	suffix := " <" + strings.NewReplacer(" ", "%20", "<", "%3C", ">", "%3E").Replace(plaintext.ReplaceControls(l.address, -1)) + ">"
	if text == "" {
		suffix = " " + l.alt + suffix
	}
	return html.EscapeString(suffix)
}

// bareAddress removes what people omit or add when they write an address as text.
func bareAddress(s string) string {
	s = strings.Join(strings.FieldsFunc(s, isBlank), "")
	for _, scheme := range []string{"https://", "http://", "mailto:", "tel:"} {
		s = strings.TrimPrefix(s, scheme)
	}
	return strings.TrimSuffix(s, "/")
}
