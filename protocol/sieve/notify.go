package sieve

import (
	"cmp"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/lazy"
)

// RFC 5435 §3. The one method is mailto, which has no options (RFC 5436 §2.5).
var notifyCommand = &definition{
	needs: "enotify",
	tags: slices.Concat(fccTags(), []parameter{
		fromTag, {name: ":importance", takes: aString, valid: oneOf("1", "2", "3")},
		{name: ":options", takes: aList, valid: validOption}, {name: ":message", takes: aString},
	}),
	positional: []parameter{{name: "the destination", takes: aString, valid: validURI}},
	check:      noteDestination,
	do:         (*run).notify,
}

var (
	uriScheme    = lazy.Regexp(`^[A-Za-z][A-Za-z0-9+.-]*:`)
	notifyOption = lazy.Regexp(`^[A-Za-z0-9][\w.-]*=[^\x00\r\n]*$`) // RFC 5435 §3.5
	mailtoField  = lazy.Regexp(`^[\w%.~!$'()*+,;@-]+=`)             // RFC 6068 §2
)

// validURI lets other methods pass: they fail only when they are reached, so that a script can ask first (RFC 5435 §3.2).
func validURI(uri string) error {
	if scheme := uriScheme().FindString(uri); scheme != "" && !strings.EqualFold(scheme, "mailto:") {
		return nil
	}
	return readableBy(parseMailto)(uri)
}

func validOption(option string) error {
	if !notifyOption().MatchString(option) {
		return i18n.Errorf(nil, "sieve.invalid-option", `%.100q is not of the form "name=value"`, option)
	}
	return nil
}

func (r *run) notify(n *node) {
	notice, err := parseMailto(n.text("the destination"))
	if err == nil && len(notice.To)+len(notice.Cc) == 0 {
		err = i18n.Errorf(nil, "sieve.no-recipient", "%.100q has no recipient", n.text("the destination"))
	}
	if err != nil {
		r.fail(i18n.FromError(err))
		return
	}
	if r.dropNotified(notice); len(notice.To)+len(notice.Cc) == 0 {
		return
	}
	subject := subjectLine(r.firstField("Subject"))
	notice.From, notice.Fcc = n.text(":from"), r.fcc(n)
	notice.Importance, _ = strconv.Atoi(cmp.Or(n.text(":importance"), "2"))
	notice.Subject = subjectLine(cmp.Or(n.text(":message"), notice.Subject, subject)) // RFC 5436 §2.7
	notice.Body = plainText(cmp.Or(notice.Body, subjectLine(r.firstField("From"))+"\n"+subject+"\n"))
	r.add(Action{Kind: Notify, Notice: notice})
}

// dropNotified sees to it that nobody hears twice of one message.
func (r *run) dropNotified(notice *Notice) {
	var notified []string
	for _, a := range r.actions {
		if a.Kind == Notify {
			notified = slices.Concat(notified, a.Notice.To, a.Notice.Cc)
		}
	}
	known := func(address string) bool {
		if containsFold(notified, address) {
			return true
		}
		notified = append(notified, address)
		return false
	}
	notice.To, notice.Cc = slices.DeleteFunc(notice.To, known), slices.DeleteFunc(notice.Cc, known)
	if len(notified) > maxNotified {
		r.fail(i18n.New("sieve.too-many-recipients", "more than %d recipients for one message", maxNotified))
	}
}

// parseMailto reads recipients, subject and body from a URI (RFC 6068). Other header fields are passed over as unsafe (§4).
func parseMailto(uri string) (*Notice, error) {
	scheme, rest, found := strings.Cut(uri, ":")
	if !found || !strings.EqualFold(scheme, "mailto") {
		return nil, i18n.Errorf(nil, "sieve.unsupported-method", `%.100q does not begin with "mailto:", the only supported method`, uri)
	}
	notice := &Notice{}
	to, query, _ := strings.Cut(rest, "?")
	for _, pair := range append([]string{"to=" + to}, strings.SplitN(query, "&", 100)...) {
		if pair != "" && !mailtoField().MatchString(pair) {
			return nil, i18n.Errorf(nil, "sieve.invalid-option", `%.100q is not of the form "name=value"`, pair)
		}
		name, escaped, _ := strings.Cut(pair, "=")
		text, err := url.PathUnescape(escaped)
		if err != nil {
			return nil, i18n.Errorf(nil, "sieve.invalid-escape", "%.100q has a percent sign without two hexadecimal digits", escaped)
		}
		switch strings.ToLower(name) {
		case "to":
			notice.To, err = appendAddresses(notice.To, text)
		case "cc":
			notice.Cc, err = appendAddresses(notice.Cc, text)
		case "subject":
			notice.Subject = text
		case "body":
			notice.Body = text
		}
		if err != nil {
			return nil, err
		}
	}
	if len(notice.To)+len(notice.Cc) > maxNotified {
		return nil, i18n.Errorf(nil, "sieve.too-many-recipients", "more than %d recipients for one message", maxNotified)
	}
	return notice, nil
}

func appendAddresses(addresses []string, list string) ([]string, error) {
	for s := range strings.SplitSeq(list, ",") {
		if s == "" || len(addresses) > maxNotified {
			continue
		}
		address, err := parseAddress(s)
		if err != nil {
			return nil, err
		}
		addresses = append(addresses, address)
	}
	return addresses, nil
}

func (r *run) validMethod(uri string) bool {
	return r.spend(10, workPerStep) && readableBy(parseMailto)(uri) == nil
}

// RFC 5435 §4
var validMethodTest = &definition{
	needs:      "enotify",
	positional: []parameter{{name: "the methods", takes: aList}},
	holds:      func(r *run, n *node) bool { return all(n.list("the methods"), r.validMethod) },
}

// mailtoCapabilities are those of RFC 5436 §2.2 and RFC 8580 §6.1.
var mailtoCapabilities = map[string]string{"online": "maybe", "fcc": "yes"}

// RFC 5435 §5
var methodCapabilityTest = &definition{
	needs:      "enotify",
	tags:       matchTags,
	positional: []parameter{{name: "the method", takes: aString}, {name: "the capability", takes: aString}, keyList},
	holds: func(r *run, n *node) bool {
		answer, known := mailtoCapabilities[strings.ToLower(n.text("the capability"))]
		return known && r.validMethod(n.text("the method")) && r.match(n, answer)
	},
}
