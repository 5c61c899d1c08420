package sendmail

import (
	"fmt"
	"strings"

	"github.com/quorumail/quorumail/internal/lazy"
	"github.com/quorumail/quorumail/ops/internal/applications/maildrop"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/protocol/smtp"
)

// structured matches an address list in which a space need not separate two addresses.
var structured = lazy.Regexp(`[<"(:]|\s@|@\s`)

// argumentList returns a recipient argument as an address list. As in Postfix, spaces separate plain
// addresses. The header parser would take "root" in "root an@example.org" for a display name.
func argumentList(arg string) maildrop.Field {
	if !structured().MatchString(arg) {
		arg = strings.Join(strings.Fields(arg), ",")
	}
	return maildrop.Field{Value: arg}
}

// recipientFields returns the fields that -t reads. A resent message goes only to the recipients of
// its newest block of Resent fields, which is the first (RFC 5322 §3.6.6).
func recipientFields(h maildrop.Header) (fields []maildrop.Field) {
	names := []string{"resent-to", "resent-cc", "resent-bcc"}
	if h.Has(names...) || h.Has("resent-from", "resent-date") {
		h = newestResentBlock(h)
	} else {
		names = []string{"to", "cc", "bcc"}
	}
	for _, f := range h {
		if f.Is(names...) {
			fields = append(fields, f)
		}
	}
	return fields
}

func newestResentBlock(h maildrop.Header) (block maildrop.Header) {
	for _, f := range h {
		name := strings.ToLower(f.Name)
		if f.Is("resent-from", "resent-date") && block.Has(name) || f.Is("received") && len(block) > 0 {
			break
		}
		if strings.HasPrefix(name, "resent-") {
			block = append(block, f)
		}
	}
	return block
}

// addressesIn returns the distinct addresses in address lists, without names, comments and groups.
func addressesIn(lists ...maildrop.Field) (addresses []string, err error) {
	seen := map[string]bool{}
	for _, f := range lists {
		list := f.Addresses()
		if len(list) >= mime.MaxAddresses { // the parser drops the rest
			return nil, fmt.Errorf("too many recipients: one field may list at most %d", mime.MaxAddresses-1)
		}
		for _, a := range list {
			if a.Kind == mime.Mailbox && isMistyped(a, f) {
				return nil, fmt.Errorf("invalid address in %.100q", strings.TrimSpace(f.Value))
			}
			text := smtp.Address{Local: a.Mailbox, Domain: a.Host}.String()
			if a.Kind == mime.Mailbox && text != "" && !seen[text] {
				seen[text], addresses = true, append(addresses, text)
			}
		}
	}
	return addresses, nil
}

// isMistyped reports whether the lenient header parser has made an address out of something else.
func isMistyped(a mime.Address, f maildrop.Field) bool {
	list, isArgument := f.Value, f.Name == ""
	switch {
	case a.Mailbox == "": // in a header, mere words are a placeholder or half of a display name
		return a.Host != "" || isArgument && !strings.Contains(list, "<")
	case a.Host == "": // it would pass for a user name, and go to the postmaster
		return smtp.Quote(a.Mailbox) != a.Mailbox || strings.HasSuffix(strings.TrimRight(list, "> "), a.Mailbox+"@")
	}
	return strings.ContainsAny(a.Mailbox, "@ ") && !strings.Contains(list, smtp.Quote(a.Mailbox))
}
