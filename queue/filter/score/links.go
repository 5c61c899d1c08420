package score

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/lookalike"
)

// link is an address of the web in a message.
type link struct {
	host      string
	hasUser   bool   // https://bank.example@elsewhere.example
	shownHost string // where its text says that it leads; "": its text is no address
}

func (b *body) addLink(target, text string) {
	if len(b.links) >= maxLinks {
		return
	}
	var l link
	l.host, l.hasUser = destinationOf(target)
	l.shownHost, _ = destinationOf(text)
	if l.host != "" && !slices.Contains(b.links, l) {
		b.links = append(b.links, l)
	}
}

// hostOf is as lenient as browsers are: net/url refuses addresses that they follow.
func hostOf(address string) (host string, hasUser bool) {
	address = strings.ToLower(clip(strings.TrimSpace(address), maxLineBytes))
	scheme, host, _ := strings.Cut(address, "://")
	if strings.HasPrefix(address, "www.") {
		host = address
	} else if scheme != "http" && scheme != "https" {
		return "", false
	}
	if end := strings.IndexAny(host, `/\?# `); end >= 0 {
		host = host[:end]
	}
	user := strings.LastIndexByte(host, '@')
	host, closer := host[user+1:], ":"
	if strings.HasPrefix(host, "[") {
		host, closer = host[1:], "]"
	}
	host, _, _ = strings.Cut(host, closer)
	return strings.TrimSuffix(host, "."), user >= 0
}

var shorteners = strings.Fields("bit.ly tinyurl.com cutt.ly is.gd rb.gy t.ly shorturl.at ow.ly rebrand.ly s.id")

func (s *Sample) linkSigns(authenticated bool) (signs Signs) {
	some := func(f func(link) bool) bool { return slices.ContainsFunc(s.links, f) }
	signs.add("LINK_TO_IP", 2, some(func(l link) bool {
		a, err := netip.ParseAddr(l.host)
		return err == nil && a.IsGlobalUnicast() && !a.IsPrivate()
	}))
	signs.add("LINK_MISLEADS", 2, some(func(l link) bool {
		if l.hasUser || l.shownHost == "" {
			return l.hasUser
		}
		shown := lookalike.Registered(l.shownHost)
		own := authenticated && shown == lookalike.Registered(s.from.Domain) // a newsletter that has another firm count its clicks
		return !own && shown != lookalike.Registered(l.host)
	}))
	signs.add("LINK_SHORTENED", 1, some(func(l link) bool { return slices.Contains(shorteners, l.host) }))
	return signs
}
