package sendapi

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/quorumail/quorumail/protocol/smtp/smtpd"
	"github.com/quorumail/quorumail/store"
)

// problem is an error response. It extends those of package web, which reports failed logins.
type problem struct {
	Status int    `json:"status"`
	Type   string `json:"type"` // a stable code
	Field  string `json:"field,omitempty"`
	Detail string `json:"detail"`

	retryAfter time.Duration // 0: the error is permanent
}

// Error implements error.
func (p problem) Error() string { return p.Detail }

func (p problem) retryIn(d time.Duration) problem {
	p.retryAfter = d
	return p
}

func refuse(status int, code, field, format string, args ...any) problem {
	p := problem{Status: status, Type: code, Field: fmt.Sprintf("%.200s", field), Detail: fmt.Sprintf(format, args...)}
	if field != "" {
		p.Detail = p.Field + ": " + p.Detail
	}
	return p
}

func invalid(field, format string, args ...any) problem {
	return refuse(http.StatusBadRequest, "invalid", field, format, args...)
}

func tooLarge(maxBytes int64) problem {
	return refuse(http.StatusRequestEntityTooLarge, "tooLarge", "", "the request or the encoded message exceeds %d bytes", maxBytes)
}

var (
	errTooManyRequests = refuse(http.StatusTooManyRequests, "tooMany", "", "the account has %d requests in progress", maxRequests).retryIn(time.Second)
	errInProgress      = refuse(http.StatusConflict, "inProgress", keyHeader, "another request with this key is still in progress").retryIn(time.Second)
)

// explain turns a refusal into a problem. Of several refused recipients it names the first.
func (m *message) explain(r *smtpd.Refusal) problem {
	if len(r.Recipients) == 0 {
		return fromReply(cmp.Or(r.Sender, r.Content), "", "")
	}
	i := slices.Min(slices.Collect(maps.Keys(r.Recipients)))
	return fromReply(r.Recipients[i], m.fields[i], m.To[i].Address.String()+": ")
}

// fromReply is the one table from the replies of SMTP submission to problems. For an error about a
// recipient, field and prefix name the recipient.
func fromReply(err error, field, prefix string) problem {
	reply := smtpd.Reply(err)
	text, subject := reply.Message, reply.EnhancedCode[1] // RFC 3463 §3
	const address, mailbox, policy = 1, 2, 7
	switch {
	case errors.Is(err, store.ErrUnknownOutcome):
		return refuse(http.StatusServiceUnavailable, "unknownOutcome", "",
			"the message may have been accepted: repeat the request with the same %s", keyHeader).retryIn(time.Second)
	case errors.Is(err, store.ErrOutboxFull):
		return refuse(http.StatusTooManyRequests, "overQuota", "", "%s", text).retryIn(time.Minute)
	case reply.Code == 450:
		return refuse(http.StatusTooManyRequests, "rateLimit", "", "%s", text).retryIn(time.Minute)
	case reply.Code == 552 && subject != mailbox:
		return refuse(http.StatusRequestEntityTooLarge, "tooLarge", "", "%s", text)
	case reply.Code == 553 && field == "":
		return refuse(http.StatusForbidden, "forbiddenFrom", "from", "%s", text)
	case reply.EnhancedCode == [3]int{4, 5, 3}: // groups have too many members, which no retry changes
		return refuse(http.StatusUnprocessableEntity, "tooManyRecipients", field, "%s", text)
	case reply.Temporary() && (subject == mailbox || subject == policy):
		return refuse(http.StatusTooManyRequests, "deferred", field, "%s", prefix+text).retryIn(5 * time.Minute)
	case reply.Temporary():
		return refuse(http.StatusServiceUnavailable, "unavailable", "", "%s", text).retryIn(time.Second)
	case subject == policy:
		return refuse(http.StatusForbidden, "forbiddenToSend", field, "%s", prefix+text)
	case field != "" || subject == address || subject == mailbox:
		return refuse(http.StatusUnprocessableEntity, "invalidRecipient", field, "%s", prefix+text)
	}
	return invalid("", "%s", text)
}

func (s *Service) problemOf(err error) problem {
	if p, ok := errors.AsType[problem](err); ok {
		return p
	}
	for _, temporary := range []error{store.ErrUnavailable, store.ErrUnknownOutcome, store.ErrNoSpace, context.Canceled, context.DeadlineExceeded} {
		if errors.Is(err, temporary) {
			return fromReply(err, "", "")
		}
	}
	s.cfg.Logger.Error("failed to handle a request to send mail", "err", err)
	return refuse(http.StatusInternalServerError, "serverFail", "", "internal server error; see the server log").retryIn(time.Minute)
}

func writeProblem(w http.ResponseWriter, p problem) {
	if p.retryAfter > 0 {
		w.Header().Set("Retry-After", strconv.Itoa(int(p.retryAfter.Seconds())))
	}
	switch p.Status {
	case http.StatusMethodNotAllowed:
		w.Header().Set("Allow", http.MethodPost)
	case http.StatusServiceUnavailable:
		w.Header().Set("Connection", "close") // so that the retry can reach another node
	}
	writeJSON(w, p.Status, "application/problem+json", p)
}

func writeJSON(w http.ResponseWriter, status int, mediaType string, v any) {
	w.Header().Set("Content-Type", mediaType)
	w.WriteHeader(status)
	encoder := json.NewEncoder(w)
	encoder.SetEscapeHTML(false) // keeps the Message-ID readable
	_ = encoder.Encode(v)        // a client that is gone will retry
}
