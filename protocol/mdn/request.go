package mdn

import (
	"slices"
	"strings"

	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/protocol/smtp"
)

// MaxRecipients bounds the addresses of a request. RFC 8098 §6.4 warns of mail bombing.
const MaxRecipients = 3

// Request is a message's request for a notification.
type Request struct {
	To []smtp.Address
	// NeedsConsent says that no notification may be sent automatically, because To is not exactly
	// the address in Return-Path (RFC 8098 §2.1).
	NeedsConsent bool
}

// ParseRequest returns the request in a header. found is false if there is none that may be answered.
func ParseRequest(h mime.Header) (r Request, found bool) {
	fields := h.Values("Disposition-Notification-To")
	// RFC 8098 §2.1: the field occurs at most once, and a notification is never answered.
	if len(fields) != 1 || isReport(h) || requiresOption(h) {
		return r, false
	}
	if r.To = addresses(fields[0]); len(r.To) == 0 || len(r.To) > MaxRecipients {
		return Request{}, false
	}
	r.NeedsConsent = len(r.To) > 1 || !slices.Equal(r.To, addresses(h.Get("Return-Path")))
	return r, true
}

func isReport(h mime.Header) bool {
	mediaType, _ := mime.ParseValue(h.Get("Content-Type"))
	return mediaType == "multipart/report"
}

// requiresOption reports whether a parameter is required. None is supported, and then RFC 8098 §2.2
// forbids a notification.
func requiresOption(h mime.Header) bool {
	options := strings.Join(strings.Fields(strings.Join(h.Values("Disposition-Notification-Options"), ";")), "")
	return strings.Contains(strings.ToLower(options), "=required")
}

// addresses returns the distinct valid addresses of a field. Only their domains are put in lower
// case, because RFC 8098 §2.1 compares local parts exactly.
func addresses(value string) (list []smtp.Address) {
	for _, a := range mime.ParseAddressList(value) {
		parsed, err := smtp.ParseAddress(smtp.Quote(a.Mailbox) + "@" + a.Host)
		if err == nil && a.Kind == mime.Mailbox && !slices.Contains(list, parsed) {
			list = append(list, parsed)
		}
	}
	return list
}
