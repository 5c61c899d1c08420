package email

import (
	"fmt"
	"slices"
	"strings"
)

// headerProperty is a property that stands for the header fields of one name (RFC 8621 §4.1.3).
type headerProperty struct {
	field string
	form  form
	all   bool // every field of the name, and not only the last
}

// form is a way to read a header field (RFC 8621 §4.1.2).
type form string

const (
	asRaw        form = "asRaw"
	asText       form = "asText"
	asAddresses  form = "asAddresses"
	asGroups     form = "asGroupedAddresses"
	asMessageIDs form = "asMessageIds"
	asDate       form = "asDate"
	asURLs       form = "asURLs"
)

var forms = []form{asRaw, asText, asAddresses, asGroups, asMessageIDs, asDate, asURLs}

// shorthands are the convenience properties of an Email (RFC 8621 §4.1.3).
var shorthands = map[string]headerProperty{
	"messageId":  {field: "Message-ID", form: asMessageIDs},
	"inReplyTo":  {field: "In-Reply-To", form: asMessageIDs},
	"references": {field: "References", form: asMessageIDs},
	"sender":     {field: "Sender", form: asAddresses},
	"from":       {field: "From", form: asAddresses},
	"to":         {field: "To", form: asAddresses},
	"cc":         {field: "Cc", form: asAddresses},
	"bcc":        {field: "Bcc", form: asAddresses},
	"replyTo":    {field: "Reply-To", form: asAddresses},
	"subject":    {field: "Subject", form: asText},
	"sentAt":     {field: "Date", form: asDate},
}

// maxFieldNameBytes leaves a value room on the first line of its field.
const maxFieldNameBytes = 200

// emailHeaderProperty is parseHeaderProperty for an Email, which also has shorthands.
func emailHeaderProperty(name string) (headerProperty, error) {
	if p, ok := shorthands[name]; ok {
		return p, nil
	}
	return parseHeaderProperty(name)
}

// parseHeaderProperty reads header:{name}[:as{form}][:all].
func parseHeaderProperty(name string) (headerProperty, error) {
	words := strings.SplitN(name, ":", 5)
	if len(words) < 2 || words[0] != "header" {
		return headerProperty{}, fmt.Errorf("unknown property %.80q", name)
	}
	p := headerProperty{field: words[1], form: asRaw}
	if p.field == "" || len(p.field) > maxFieldNameBytes || !visibleASCII(p.field) {
		return p, fmt.Errorf("%.80q is not a valid header field name", p.field)
	}
	words = words[2:]
	if n := len(words); n > 0 && words[n-1] == "all" {
		p.all, words = true, words[:n-1]
	}
	if len(words) == 0 {
		return p, nil
	}
	asked := strings.Join(words, ":")
	i := slices.IndexFunc(forms, func(f form) bool { return strings.EqualFold(string(f), asked) })
	if i < 0 {
		return p, fmt.Errorf("%.80q is not a header form", asked)
	}
	p.form = forms[i]
	return p, nil
}

// parsedForms returns the forms that RFC 8621 §4.1.2 allows for a field, besides the raw one. They
// restrict only writing: any field can be read in any form, because Twake Mail reads all as text.
func parsedForms(field string) []form {
	switch strings.ToLower(field) {
	case "subject", "comments", "keywords":
		return []form{asText}
	case "from", "sender", "reply-to", "to", "cc", "bcc", "resent-from", "resent-sender", "resent-reply-to", "resent-to", "resent-cc", "resent-bcc":
		return []form{asAddresses, asGroups}
	case "message-id", "in-reply-to", "references", "resent-message-id":
		return []form{asMessageIDs}
	case "date", "resent-date":
		return []form{asDate}
	case "list-help", "list-unsubscribe", "list-subscribe", "list-post", "list-owner", "list-archive":
		return []form{asURLs}
	case "received", "return-path":
		return nil
	}
	return forms
}

func visibleASCII(s string) bool {
	return !strings.ContainsFunc(s, func(r rune) bool { return r <= ' ' || r > '~' })
}
