package dsn

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	"github.com/quorumail/quorumail/internal/compose"
	"github.com/quorumail/quorumail/internal/plaintext"
	"github.com/quorumail/quorumail/protocol/smtp"
)

// clean makes one line of s without control characters or what changes the direction of text, of at most max bytes.
func clean(s string, max int) string {
	s = strings.Map(func(r rune) rune {
		switch {
		case unicode.IsControl(r), unicode.IsSpace(r):
			return ' '
		case unicode.In(r, unicode.Bidi_Control), r == utf8.RuneError:
			return '?'
		}
		return r
	}, strings.ToValidUTF8(plaintext.Truncate(s, 4*max), "?"))
	return plaintext.Truncate(strings.Join(strings.Fields(s), " "), max)
}

// asciiText is clean with a question mark for each character that is not ASCII.
func asciiText(s string, max int) string {
	return strings.Map(func(r rune) rune {
		if r >= utf8.RuneSelf {
			return '?'
		}
		return r
	}, clean(s, max))
}

// inASCII is a text for a field that has no other characters (RFC 3464 §2.1): letters lose their marks, as Vietnamese is read without them, too, and
// the text as it was follows in a comment, which may be encoded (§2.1.1).
func inASCII(s string) string {
	if plaintext.IsASCII(s) {
		return s
	}
	bare := strings.Map(func(r rune) rune {
		switch {
		case unicode.Is(unicode.Mn, r):
			return -1
		case r == 'đ':
			return 'd'
		case r == 'Đ':
			return 'D'
		case unicode.Is(unicode.Pd, r):
			return '-'
		case unicode.In(r, unicode.Pi, unicode.Pf):
			return '"'
		case r >= utf8.RuneSelf:
			return '?'
		}
		return r
	}, norm.NFKD.String(s))
	return bare + " (" + compose.Encode(s) + ")"
}

// typedAddress is an address with its type, as delivery-status has it: rfc822 where that can be, else utf-8 (RFC 6533 §3), raw or, in 7 bits,
// as utf-8-addr-xtext.
func typedAddress(a smtp.Address, raw bool) string {
	if !a.NeedsUTF8() {
		return "rfc822; " + a.Wire(false)
	}
	if raw {
		return "utf-8; " + a.Wire(true)
	}
	return "utf-8; " + addrXtext(a.Wire(true))
}

// addrXtext: RFC 6533 §3, QCHAR is printable ASCII but for backslash, plus and equals sign.
func addrXtext(s string) string {
	var b strings.Builder
	for _, r := range s {
		if r <= ' ' || r > '~' || r == '\\' || r == '+' || r == '=' {
			fmt.Fprintf(&b, `\x{%02X}`, r)
			continue
		}
		b.WriteRune(r)
	}
	return b.String()
}

// originalRecipient is what ORCPT said, "" if it is not of the form type;address (RFC 3461 §4.2).
func originalRecipient(s string, raw bool) string {
	kind, address, ok := strings.Cut(clean(s, 500), ";")
	kind = strings.ToLower(strings.TrimSpace(kind))
	address = strings.TrimSpace(address)
	if !ok || kind == "" || address == "" || strings.Trim(kind, idText) != "" {
		return ""
	}
	if !plaintext.IsASCII(address) {
		kind = "utf-8" // the only type that can have it, whatever the sender called it
	}
	if kind == "utf-8" && !raw {
		return "utf-8; " + addrXtext(address) // also of ASCII: a plus sign, for instance, is escaped there
	}
	return kind + "; " + address
}
