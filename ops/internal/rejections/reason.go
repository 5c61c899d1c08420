package rejections

import (
	"strings"

	"github.com/quorumail/quorumail/protocol/smtp/smtpd"
	"github.com/quorumail/quorumail/queue/filter/dnslist"
)

// reasons map the beginning of a reply, after its reply code, to a reason. The first match counts.
// A sender can influence the end of a reply, but not its beginning.
var reasons = []struct{ prefix, reason string }{
	{"4.7.1 Greylisted", "greylisted"},
	{"4.7.1 Rate limit", "rate-limit"},
	{"4.7.1 Sending is blocked", "account-blocked"},
	{"4.7.1 Mail filtering is temporarily unavailable", "unavailable"},
	{"5.7.1 Message rejected as spam", "spam"},
	{"5.7.1 Message contains a virus", "virus"},
	{"5.7.1 Rejected because of an attachment", "attachment"},
	{"5.7.1 Rejected by DMARC", "authentication"},
	{"5.7.1 Relay access denied", "relay-denied"},
	{"5.7.0 ", "login-required"},
	{"5.1.1 ", "unknown-recipient"},
	{"4.2.2 ", "quota"},
	{"4.3.1 Too much of your mail", "quota"},
	{"5.3.4 ", "size"},
	{"5.4.6 ", "loop"},
	{"4.5.3 ", "too-many-recipients"},
	{"5.5.3 ", "too-many-recipients"},
	{"4.7.0 ", "rate-limit"},
	{"4.4.2 ", "interrupted"},
	{"4.3.", "unavailable"},
	{"4.7.", "policy"},
	{"5.7.", "policy"},
}

// reasonOf classifies a rejection. The admin UI has a label for each reason.
func reasonOf(r smtpd.Rejection) string {
	code, text, _ := strings.Cut(r.Reply, " ")
	if status, rest, ok := strings.Cut(text, " <"); ok && !strings.Contains(status, " ") { // LMTP names the recipient
		_, rest, _ = strings.Cut(rest, "> ")
		text = status + " " + rest
	}
	if code == "553" && strings.HasPrefix(text, "5.7.1 ") {
		return "sender-denied"
	}
	for _, known := range reasons {
		switch {
		case !strings.HasPrefix(text, known.prefix):
		case known.reason == "spam" && strings.Contains(r.Checks, dnslist.Blocked):
			return "blocklist"
		default:
			return known.reason
		}
	}
	if len(code) > 3 { // only a Sieve script's rejection has several lines
		return "policy"
	}
	return "protocol"
}
