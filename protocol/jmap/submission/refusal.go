package submission

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	gosmtp "github.com/emersion/go-smtp"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/smtp/smtpd"
	"github.com/quorumail/quorumail/store"
)

// refused is the one table from what an SMTP client would be answered to the errors of RFC 8621 §7.5.
func (e *envelope) refused(r *smtpd.Refusal, limits smtpd.Counts) error {
	if r.Recipients != nil {
		return e.refusedRecipients(r.Recipients)
	}
	err := cmp.Or(r.Sender, r.Content)
	if own, ok := errors.AsType[*jmap.SetError](err); ok { // from making the record
		return own
	}
	switch reply := smtpd.Reply(err); {
	case errors.Is(err, store.ErrOutboxFull):
		return jmap.Refuse("overQuota", "%s", reply.Message)
	case reply.Code == 553 && r.Sender != nil:
		return jmap.Refuse("forbiddenMailFrom", "%s", reply.Message)
	case reply.Code == 553:
		return jmap.Refuse("forbiddenFrom", "%s", reply.Message)
	case reply.Code == 552:
		return &jmap.SetError{Type: "tooLarge", Description: reply.Message, MaxSize: limits.MessageBytes}
	case reply.Code == 501:
		return jmap.InvalidProperty("envelope", "%s", reply.Message)
	case aboutMailbox(reply): // after DATA it speaks for all
		all := map[int]error{}
		for i := range e.RcptTo {
			all[i] = err
		}
		return e.refusedRecipients(all)
	case reply.Temporary():
		return postponed(err)
	case reply.EnhancedCode[1] == 7:
		return jmap.Refuse("forbiddenToSend", "%s", reply.Message)
	default:
		return jmap.Refuse("invalidEmail", "%s", reply.Message)
	}
}

func (e *envelope) refusedRecipients(errs map[int]error) error {
	invalid := map[int]string{}
	for _, i := range slices.Sorted(maps.Keys(errs)) {
		reply := smtpd.Reply(errs[i])
		switch {
		case reply.EnhancedCode == gosmtp.EnhancedCode{4, 5, 3}: // the groups among them have too many members
			return tooManyRecipients(i)
		case reply.Temporary() && !aboutMailbox(reply):
			return postponed(errs[i])
		}
		invalid[i] = reply.Message
	}
	return e.invalidRecipients(invalid)
}

// aboutMailbox tells whether an address or its mailbox is at fault (RFC 3463 §3.2, §3.3).
func aboutMailbox(reply *gosmtp.SMTPError) bool {
	return reply.EnhancedCode[1] == 1 || reply.EnhancedCode[1] == 2
}

// postponed tells what the site's policy puts off, which the user must hear of, from what another node may do at once.
func postponed(err error) error {
	switch reply := smtpd.Reply(err); {
	case reply.Code == 450:
		return jmap.Refuse("rateLimit", "%s", reply.Message)
	case reply.EnhancedCode[1] == 7:
		return jmap.Refuse("forbiddenToSend", "%s", reply.Message)
	case errors.Is(err, reply): // it is only a reply, with no error of the store behind it
		return fmt.Errorf("%w: %w", store.ErrUnavailable, err)
	}
	return err
}

// invalidRecipients takes the reasons by the recipients' places, and tells the first few.
func (e *envelope) invalidRecipients(reasons map[int]string) error {
	refusal := &jmap.SetError{Type: "invalidRecipients"}
	var told []string
	for _, i := range slices.Sorted(maps.Keys(reasons)) {
		refusal.InvalidRecipients = append(refusal.InvalidRecipients, e.RcptTo[i].Email)
		told = append(told, fmt.Sprintf("%.254s: %s", e.RcptTo[i].Email, reasons[i]))
	}
	refusal.Description = strings.Join(told[:min(len(told), 5)], "; ")
	return refusal
}

func tooManyRecipients(most int) error {
	return &jmap.SetError{Type: "tooManyRecipients", Description: fmt.Sprintf("this message can have at most %d recipients", most), MaxRecipients: most}
}

func invalidEmail(property, format string, args ...any) error {
	return &jmap.SetError{Type: "invalidEmail", Description: fmt.Sprintf(format, args...), Properties: []string{property}}
}
