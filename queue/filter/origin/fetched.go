package origin

import (
	"net/netip"
	"strings"

	"github.com/quorumail/quorumail/protocol/mime"
)

// OriginalSender returns the envelope sender with which a message was sent, or "" for a bounce. It
// proves nothing, and no mail may be addressed to it.
//
// Fetched mail has an empty envelope sender. Its original sender is in Return-Path, or else is taken
// from From.
func OriginalSender(envelopeFrom, client string, h mime.Header) string {
	if !IsFetched(client) || envelopeFrom != "" {
		return envelopeFrom
	}
	field := "Return-Path"
	if len(h.Values(field)) == 0 {
		field = "From"
	}
	list := mime.ParseAddressList(h.Get(field))
	if len(list) == 0 || list[0].Mailbox == "" || list[0].Host == "" || strings.EqualFold(list[0].Mailbox, "mailer-daemon") {
		return ""
	}
	return list[0].Mailbox + "@" + list[0].Host
}

// IsFetched reports whether a message was fetched from an external account. No other mail has a
// client with a port.
func IsFetched(client string) bool {
	_, err := netip.ParseAddrPort(client)
	return err == nil
}
