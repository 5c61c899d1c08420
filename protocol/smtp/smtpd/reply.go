package smtpd

import (
	"context"
	"errors"
	"fmt"

	gosmtp "github.com/emersion/go-smtp"

	"github.com/quorumail/quorumail/protocol/srs"
	"github.com/quorumail/quorumail/store"
)

// reply makes an answer with an enhanced status code (RFC 3463).
func reply(code, class, subject, detail int, text string) *gosmtp.SMTPError {
	return &gosmtp.SMTPError{Code: code, EnhancedCode: gosmtp.EnhancedCode{class, subject, detail}, Message: text}
}

// The errors of a session's own.
var (
	errBareLineEnd = errors.New("bare CR, bare LF or NUL in the message")
	errHeaderSize  = errors.New("header too large")
	errLoop        = errors.New("too many Received fields")
	errAliasLoop   = errors.New("alias loop")
	errBody        = errors.New("incomplete message data")
	errRate        = errors.New("message or recipient rate limit exceeded")
	errNoMore      = errors.New("too many recipients for one message")
	errGroupSize   = errors.New("the address expands to too many mailboxes")
)

// replies is the one table from errors to answers; the first that matches counts. An outcome that is not known is a temporary failure
// (store.ErrUnknownOutcome): the client may send again, which may double the message but never loses it.
var replies = []struct {
	err   error
	reply *gosmtp.SMTPError
}{
	// First: whatever else an error of unknown outcome wraps is no promise that nothing happened.
	{store.ErrUnknownOutcome, reply(451, 4, 3, 0, "Could not confirm that the message was stored, try again later")},
	{errBody, reply(421, 4, 4, 2, "Incomplete message data, closing connection")},
	{errBareLineEnd, reply(550, 5, 6, 0, "Message has a bare CR, a bare LF or a NUL; lines must end with CR LF (RFC 5321 2.3.8)")},
	{errHeaderSize, reply(552, 5, 3, 4, "Message header is too large")},
	{errLoop, reply(554, 5, 4, 6, "Mail loop: too many Received header fields")},
	{errRate, reply(450, 4, 7, 1, "Rate limit exceeded, try again later")},
	{errAliasLoop, reply(554, 5, 4, 6, "Mail loop: this message already passed through an alias here")},
	{errNoMore, reply(452, 4, 5, 3, "Too many recipients, send the rest in another message")}, // RFC 5321 §4.5.3.1.10; sayNoMore
	{errGroupSize, reply(550, 5, 5, 3, "Address expands to too many mailboxes; the group must be split")},
	{ErrNoDomains, reply(451, 4, 3, 5, "No domains are configured yet, try again later")}, // before ErrNotLocal, which it is as well
	{ErrNotLocal, reply(550, 5, 7, 1, "Relay access denied")},
	{store.ErrNoSpace, reply(452, 4, 3, 1, "Not enough disk space, try again later")},
	{store.ErrOutboxFull, reply(452, 4, 3, 1, "Too much of your mail is still queued or scheduled; try again when some of it has been delivered")},
	{store.ErrOverQuota, reply(452, 4, 2, 2, "Mailbox is full")}, // as RCPT says: the sender keeps it, and tries again,
	{store.ErrTooLarge, reply(552, 5, 3, 4, "Message is too large")},
	{ErrReturnForged, reply(550, 5, 1, 1, "Invalid SRS return address")}, // these two before ErrNotFound
	{ErrReturnExpired, reply(550, 5, 1, 1, fmt.Sprintf("SRS return address has expired: bounces are accepted for %d days", srs.Days))},
	{store.ErrNotFound, reply(550, 5, 1, 1, "No such mailbox here")},
	{store.ErrDenied, reply(550, 5, 7, 1, "Not allowed")},
	{store.ErrUnavailable, reply(451, 4, 3, 2, "Temporarily not accepting mail, try again later")},
	{store.ErrConflict, reply(451, 4, 3, 0, "Conflict with a concurrent change, try again")},
	{context.DeadlineExceeded, reply(451, 4, 3, 2, "Timed out, try again later")},
	{context.Canceled, reply(451, 4, 3, 2, "Shutting down, try again later")},
}

// replyTo finds the answer for an error. An unknown one is temporary: mail is not lost for a fault of ours.
func replyTo(err error) *gosmtp.SMTPError {
	if own, ok := errors.AsType[*gosmtp.SMTPError](err); ok {
		return own
	}
	for _, r := range replies {
		if errors.Is(err, r.err) {
			return r.reply
		}
	}
	return reply(451, 4, 3, 0, "Internal error, try again later")
}

// result is an answer's label in metrics.
func result(err error) string {
	if err == nil {
		return "accepted"
	}
	switch code := replyTo(err).Code; {
	case code < 400:
		return "accepted"
	case code < 500:
		return "deferred"
	}
	return "refused"
}
