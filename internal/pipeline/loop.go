package pipeline

import (
	"strings"

	"github.com/quorumail/quorumail/internal/lazy"
	"github.com/quorumail/quorumail/protocol/mime"
)

// ownReceived matches the Received fields that this server writes, by the form of their queue id.
// The host name would not do: it differs between nodes, and a migration takes over the old one.
var ownReceived = lazy.Regexp(`(?s)^\s*from\s.*\sby\s.*\sid 0[0-9a-hjkmnp-tv-z]{15}[\s;]`)

// DeliveredTo has a key for the address of each Delivered-To field, in lower case. The value is true
// if this server wrote the field when it forwarded the message, and only that proves a loop.
//
// A field belongs to the server of the next Received field below it. One that has none below it
// counts as ours, because the site's own mail has none and some relays remove them. That does not
// hold for a fetched message, which its provider has delivered.
func DeliveredTo(h mime.Header, isFetched bool) map[string]bool {
	found, received := map[string]bool{}, ""
	for i := len(h) - 1; i >= 0; i-- {
		field := h[i : i+1]
		if value := field.Get("Received"); value != "" {
			received = value
		} else if value := field.Get("Delivered-To"); value != "" {
			// A non-ASCII address leaves for servers without SMTPUTF8 as an encoded word.
			address := strings.ToLower(mime.DecodeHeader(strings.Trim(value, "<> \t")))
			found[address] = found[address] || received == "" && !isFetched || len(received) <= maxOwnReceived && ownReceived().MatchString(received)
		}
	}
	return found
}

// maxOwnReceived is more than the longest Received field that this server writes.
const maxOwnReceived = 2000
