package dsn

import (
	"strings"

	"github.com/quorumail/quorumail/internal/compose"
	"github.com/quorumail/quorumail/internal/plaintext"
)

// globalStatus tells whether the second part is message/global-delivery-status: it holds UTF-8, and travels with SMTPUTF8 anyhow.
func (r *Report) globalStatus() bool {
	if !r.NeedsUTF8() {
		return false
	}
	for _, to := range r.Recipients {
		if to.Final.NeedsUTF8() || !plaintext.IsASCII(to.Original) || !plaintext.IsASCII(to.Diagnostic) {
			return true
		}
	}
	return false
}

// statusPart is the second part (RFC 3464 §2): the fields of the message, then those of each recipient.
func (r *Report) statusPart() compose.Part {
	mediaType, global := "message/delivery-status", r.globalStatus()
	if global { // RFC 6533 §4
		mediaType = "message/global-delivery-status"
	}
	groups := []string{compose.Line("Original-Envelope-Id", asciiText(r.EnvID, 100)) + // RFC 3461 §4.4: 100 characters
		compose.Line("Reporting-MTA", "dns; "+r.ReportingMTA) + compose.Date("Arrival-Date", r.Arrival)}
	for _, to := range r.Recipients {
		groups = append(groups, r.recipientFields(to, global))
	}
	return compose.Part{Type: mediaType, Open: compose.String(strings.Join(groups, "\r\n"))}
}

// recipientFields: RFC 3464 §2.3.
func (r *Report) recipientFields(to Recipient, raw bool) (f string) {
	action := r.actionOf(to)
	f += compose.Line("Original-Recipient", originalRecipient(to.Original, raw))
	f += compose.Line("Final-Recipient", typedAddress(to.Final, raw))
	f += compose.Line("Action", action.action())
	f += compose.Line("Status", r.statusOf(to))
	if to.answered() { // §2.3.5: the MTA that reported this to us
		f += compose.Line("Remote-MTA", "dns; "+to.RemoteMTA)
	}
	text := clean(to.Diagnostic, maxDiagnostic)
	if !raw {
		text = inASCII(text)
	}
	switch {
	case text == "":
	case to.answered(): // §2.3.6: smtp is for replies of other servers alone
		f += compose.Field("Diagnostic-Code", "smtp; "+text)
	default:
		f += compose.Field("Diagnostic-Code", "x-quorumail; "+text)
	}
	f += compose.Date("Last-Attempt-Date", to.LastAttempt)
	if action == Delayed { // §2.3.9
		f += compose.Date("Will-Retry-Until", to.WillRetryUntil)
	}
	return f
}
