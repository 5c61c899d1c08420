package deception

import (
	"bytes"
	"io"
	"net/netip"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/net/html"
	"golang.org/x/text/unicode/norm"

	"github.com/quorumail/quorumail/internal/lazy"
	"github.com/quorumail/quorumail/internal/lookalike"
	"github.com/quorumail/quorumail/ops/internal/people/colleagues"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/queue/filter/score"
)

const (
	maxLinkTextBytes = 1000
	// maxMismatches bounds the distinct links that are compared with the organization's domains.
	maxMismatches = 200
)

// link is one whose text names another site than it opens. Both hosts are in ASCII.
type link struct {
	shown, target string
	hasUser       bool // as in https://bank.example@evil.example
}

// checkLinks warns of the worst link.
func (x *assessor) checkLinks() {
	links := x.mismatches(x.root, nil)
	for _, level := range []Level{Danger, Caution, Note} {
		if i := slices.IndexFunc(links, func(l link) bool { return x.linkLevel(l) == level }); i >= 0 {
			x.warn(MisleadingLink, level, links[i].target, links[i].shown)
			return
		}
	}
}

// linkLevel tells deception from the click counting that most newsletters use.
func (x *assessor) linkLevel(l link) Level {
	_, notIP := netip.ParseAddr(l.target)
	switch {
	case x.Organization.Owns(l.target):
		return Note
	case l.hasUser || notIP == nil || x.Organization.ImitatedBy(l.target) != "":
		return Danger
	case x.familiar || x.Verified && !x.External:
		return Note
	case x.Organization.Owns(l.shown):
		return Caution
	case x.Verified && lookalike.Registered(l.shown) == lookalike.Registered(x.from.domain),
		x.bulk && (x.Verified || !x.Arrival.failed()):
		return Note
	}
	return Caution
}

// mismatches appends the links of a part's HTML. Like webmail, it leaves out attached messages.
func (x *assessor) mismatches(p *mime.Part, links []link) []link {
	for _, child := range p.Parts {
		links = x.mismatches(child, links)
	}
	if p.Type != "text" || p.Subtype != "html" || p.Disposition == "attachment" {
		return links
	}
	text, _ := mime.DecodeText(p, mime.DecodeTransfer(p.Encoding, bytes.NewReader(x.raw[p.BodyStart:p.End])))
	eachLink(text, func(href, text string) {
		if len(links) >= maxMismatches {
			return
		}
		if l, differs := x.compare(href, text); differs && !slices.Contains(links, l) {
			links = append(links, l)
		}
	})
	return links
}

func eachLink(r io.Reader, f func(href, text string)) {
	var href string
	var text []byte
	end := func() {
		if href != "" {
			f(href, string(text))
		}
		href, text = "", text[:0]
	}
	defer end()
	for tokens := html.NewTokenizer(r); ; {
		switch tokens.Next() {
		case html.ErrorToken:
			return
		case html.TextToken:
			if href != "" && len(text) < maxLinkTextBytes {
				text = append(text, bytes.TrimSpace(tokens.Text())...)
			}
		case html.StartTagToken, html.SelfClosingTagToken, html.EndTagToken:
			if name, more := tokens.TagName(); string(name) == "a" {
				for end(); more && href == ""; {
					var key, value []byte
					if key, value, more = tokens.TagAttr(); string(key) == "href" {
						href = string(value)
					}
				}
			}
		}
	}
}

func (x *assessor) compare(href, text string) (l link, differs bool) {
	if l.shown = x.shownHost(text); l.shown == "" {
		return l, false
	}
	// Browsers drop these characters from an address, and webmail completes one without a scheme.
	href = strings.NewReplacer("\t", "", "\r", "", "\n", "").Replace(strings.TrimSpace(href))
	if scheme, rest, found := strings.Cut(href, "//"); found && !strings.Contains(scheme, "/") {
		href = strings.ToLower(scheme) + "//" + strings.TrimLeft(rest, `/\`)
		if scheme == "" {
			href = "https:" + href
		}
	}
	l.target, l.hasUser = score.LinkHost(href)
	l.target = colleagues.DomainOf(l.target)
	return l, l.target != "" && (l.hasUser || lookalike.Registered(l.target) != lookalike.Registered(l.shown))
}

// bareHost matches link text such as "bank.example/login". Many file extensions are top-level
// domains too, such as .zip and .md, so only commonSuffix makes it a host.
var (
	bareHost     = lazy.Regexp(`^([\pL\pN-]+(?:\.[\pL\pN-]+)+)(?:[/?#:]|\.?$)`)
	commonSuffix = lazy.Regexp(`\.(com|net|org|edu|gov|info|biz|io|co|me|vn|us|uk|eu|de|fr|jp|kr|cn|sg|au|ca)$`)
)

// shownHost returns the host that a link's text names, or "".
func (x *assessor) shownHost(text string) string {
	text = strings.Map(func(r rune) rune {
		if unicode.Is(unicode.Cf, r) {
			return -1
		}
		return r
	}, norm.NFKC.String(text[:min(len(text), maxLinkTextBytes)]))
	if host, _ := score.LinkHost(text); host != "" {
		return colleagues.DomainOf(host)
	}
	if match := bareHost().FindStringSubmatch(text); match != nil {
		if host := colleagues.DomainOf(match[1]); commonSuffix().MatchString(host) || x.Organization.Owns(host) {
			return host
		}
	}
	return ""
}
