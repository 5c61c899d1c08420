package footer

import (
	"regexp"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"github.com/quorumail/quorumail/internal/lazy"
)

const (
	// maxLines bounds the lines of a part that are examined.
	maxLines = 20_000
	// maxMarkerBytes is the length beyond which a line is no attribution or separator.
	maxMarkerBytes = 500
	// atEnd is the position after a text that was not examined to its end.
	atEnd = -1
)

// line is a line with something visible on it.
type line struct {
	text    string // trimmed, in NFC
	image   bool   // it has an image and no text
	quoted  bool
	history bool // markup says that the earlier messages begin here
	after   int  // where a footer that follows the line goes
}

// document is the start of a body part.
type document struct {
	lines   []line
	start   int  // where a footer goes that precedes all lines
	partial bool // the part goes on after the lines
}

func isBlank(r rune) bool { return unicode.IsSpace(r) || r == '\u200b' || r == '\ufeff' }

// add appends a line unless it is empty, and reports whether there is room for more.
func (d *document) add(l line) bool {
	if d.partial = len(d.lines) == maxLines; d.partial {
		return false
	}
	if l.text = norm.NFC.String(strings.TrimFunc(l.text, isBlank)); l.text != "" || l.image {
		d.lines = append(d.lines, l)
	}
	return true
}

// hasInlinePGP looks for the armor of RFC 9580 §6.2 outside of quotations.
func (d *document) hasInlinePGP() bool {
	return slices.ContainsFunc(d.lines, func(l line) bool {
		return !l.quoted && (strings.HasPrefix(l.text, "-----BEGIN PGP MESSAGE") || strings.HasPrefix(l.text, "-----BEGIN PGP SIGNED MESSAGE"))
	})
}

var (
	// "On Monday, 4 May, An wrote:", which Zimbra begins with dashes.
	attributionStart = lazy.Regexp(`(?i)^[-> ]*(on|vào|ngày) `)
	attributionEnd   = lazy.Regexp(`(?i)(wrote|writes|viết) ?:$`)
	// In other languages an attribution still has a time or an address, and ends in a colon.
	foreignAttribution = lazy.Regexp(`(\d[:.]\d\d|\S@\S).*:$`)

	historyTitle = lazy.Regexp(`(?i)^[> ]*(-{2,} ?(original message|forwarded message|(thư|tin nhắn|thông điệp|email) [^-]{0,20}(gốc|ban đầu|chuyển tiếp)) ?-{2,}` +
		`|begin forwarded message:|(bắt đầu )?thư (đã |được )*chuyển tiếp:)$`)
	foreignTitle = lazy.Regexp(`^-{4,} ?\pL[^-]*-{4,}$`)
	anyField     = lazy.Regexp(`^\*?\pL[\pL -]{0,20}:`)
	fromField    = lazy.Regexp(`(?i)^\*?(from|từ|người gửi) ?:`)
	otherField   = lazy.Regexp(`(?i)^\*?(sent|date|to|cc|subject|đã gửi|gửi|ngày|ngày gửi|đến|tới|người nhận|chủ đề|tiêu đề) ?:`)
	rule         = lazy.Regexp(`^(_{8,}|-{8,})$`)
)

// position returns the place after the author's last line, and whether quoted text follows it.
// That is above the quotation in a top-posted reply, and below the last answer in any other.
func (d *document) position(response bool) (at int, aboveQuote bool) {
	at = d.start
	for rest := d.lines; len(rest) > 0; {
		n := attributionLines(rest)
		switch first := rest[0]; {
		case isHistory(rest, response), aboveQuote && first.text == "--": // a personal signature below the quotation
			return at, true
		case n > 0 && (n == len(rest) || !rest[n].quoted): // the client does not mark what it quotes
			return at, true
		case n > 0, first.quoted && (response || aboveQuote || first.matches(attributionEnd()) || first.matches(historyTitle())):
			response, aboveQuote = true, true
		default:
			at, aboveQuote = first.after, false
		}
		rest = rest[max(n, 1):]
	}
	if d.partial && !aboveQuote {
		return atEnd, false
	}
	return at, aboveQuote
}

func (l line) matches(pattern *regexp.Regexp) bool {
	return len(l.text) <= maxMarkerBytes && pattern.MatchString(l.text)
}

// attributionLines returns the length of the attribution with which the lines begin, or 0. Clients
// wrap a long one.
func attributionLines(lines []line) int {
	first := lines[0]
	if first.quoted {
		return 0
	}
	if len(lines) > 1 && lines[1].quoted && (first.matches(attributionEnd()) || first.matches(foreignAttribution())) {
		return 1
	}
	if !first.matches(attributionStart()) || !strings.ContainsAny(first.text, "0123456789") {
		return 0
	}
	for i, l := range lines[:min(len(lines), 3)] {
		switch {
		case l.quoted, i > 0 && l.matches(attributionStart()):
			return 0
		case !l.matches(attributionEnd()):
		case i+1 < len(lines) && lines[i+1].quoted, l.matches(foreignAttribution()), first.matches(foreignAttribution()):
			return i + 1
		}
	}
	return 0
}

// isHistory reports whether the lines begin with a separator or a block of header fields, below
// which everything is an earlier message.
func isHistory(lines []line, response bool) bool {
	if len(lines) > 1 && !lines[0].history && lines[0].matches(rule()) {
		lines = lines[1:]
	}
	switch first := lines[0]; {
	case first.history:
		return true
	case first.quoted:
		return false
	case first.matches(historyTitle()):
		return true
	case first.matches(foreignTitle()):
		return response && len(lines) > 2 && lines[1].matches(anyField()) && lines[2].matches(anyField())
	case !response || !first.matches(fromField()): // in a new message, such fields are a memo or an itinerary
		return false
	}
	fields := 0
	for _, l := range lines[1:min(len(lines), 7)] {
		if l.matches(otherField()) {
			fields++
		}
	}
	return fields >= 2
}
