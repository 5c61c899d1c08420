// Package lookalike finds names and domains that a reader could mistake for others.
//
// All functions are pure. Goroutines: none.
package lookalike

import (
	"slices"
	"strings"
	"unicode"

	"golang.org/x/net/idna"
	"golang.org/x/net/publicsuffix"
	"golang.org/x/text/unicode/norm"
)

// Short names resemble unrelated names by chance, so each rule has a minimum length for the label
// that identifies a domain: "example" in example.com.vn.
const (
	minReusedLabel = 4 // under another suffix, or with letters swapped or doubled
	minPartLabel   = 5 // as a part of a longer label
	minTypoLabel   = 6 // with any one letter changed
)

// Domain reports whether a domain imitates the genuine one. Both are in lower-case ASCII. Domains
// with the same registered domain have the same owner, and do not imitate each other.
func Domain(domain, genuine string) bool {
	genuine = Registered(genuine)
	if domain == "" || Registered(domain) == genuine {
		return false
	}
	// This finds homoglyphs, and also example.com.evil.net and example-com.net.
	if strings.Contains(dotted(domain), dotted(genuine)) {
		return true
	}
	theirs, _, _ := strings.Cut(domainSkeleton(Registered(domain)), ".")
	ours, _, _ := strings.Cut(domainSkeleton(genuine), ".")
	if len(ours) >= minPartLabel && strings.Contains(dotted(theirs), dotted(ours)) {
		return true
	}
	theirs, ours = joined(theirs), joined(ours)
	switch {
	case theirs == joined(domainSkeleton(genuine)):
		return true
	case len(ours) < minReusedLabel || !OneEditApart(theirs, ours):
		return false
	}
	return len(ours) >= minTypoLabel || strings.Trim(theirs, ours) == "" && strings.Trim(ours, theirs) == ""
}

// Registered returns the domain that somebody has registered: example.com.vn of www.example.com.vn.
func Registered(host string) string {
	if domain, err := publicsuffix.EffectiveTLDPlusOne(host); err == nil {
		return domain
	}
	return host
}

func domainSkeleton(domain string) string {
	if shown, err := idna.ToUnicode(domain); err == nil {
		domain = shown
	}
	return Skeleton(domain)
}

// dotted returns the skeleton of a domain with a dot before and after each word.
func dotted(domain string) string {
	return "." + strings.ReplaceAll(domainSkeleton(domain), "-", ".") + "."
}

func joined(domain string) string { return strings.NewReplacer("-", "", ".", "").Replace(domain) }

// Cyrillic, Greek and other letters, and the Latin letters that they resemble.
var (
	foreign = []rune("АВЕКМНОРСТХУІЈЅаеорсхуіјѕԁһԛԝӏкΑΒΕΖΗΙΚΜΝΟΡΤΥΧαικνορυχɑɡıłøđĐÐðɖօսո")
	latin   = []rune("abekmhopctxyijsaeopcxyijsdhqwlkabezhikmnoptyxaikvopuxagilodddddoun")

	similarLatin = strings.NewReplacer("rn", "m", "vv", "w", "0", "o", "1", "l", "i", "l")
)

// Skeleton returns a form of text that is equal for texts that look alike. It ignores case,
// diacritics and invisible characters. The result is for comparing, not for reading.
func Skeleton(text string) string {
	return similarLatin.Replace(strings.Map(func(r rune) rune {
		if r <= unicode.MaxASCII {
			return unicode.ToLower(r)
		}
		if unicode.In(r, unicode.Mn, unicode.Cf, unicode.Other_Default_Ignorable_Code_Point) {
			return -1
		}
		if i := slices.Index(foreign, r); i >= 0 {
			return latin[i]
		}
		return unicode.ToLower(r)
	}, norm.NFKD.String(text)))
}

// OneEditApart reports whether at most one byte was added, left out or replaced, or two were swapped.
func OneEditApart(a, b string) bool {
	for a != "" && b != "" && a[0] == b[0] {
		a, b = a[1:], b[1:]
	}
	for a != "" && b != "" && a[len(a)-1] == b[len(b)-1] {
		a, b = a[:len(a)-1], b[:len(b)-1]
	}
	return len(a) <= 1 && len(b) <= 1 || len(a) == 2 && len(b) == 2 && a[0] == b[1] && a[1] == b[0]
}
