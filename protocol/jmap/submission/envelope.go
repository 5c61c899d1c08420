package submission

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	gosmtp "github.com/emersion/go-smtp"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/email"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/protocol/smtp/smtpd"
	"github.com/quorumail/quorumail/store/state"
)

// envelope is what MAIL and RCPT would say (RFC 8621 §7).
type envelope struct {
	MailFrom *path  `json:"mailFrom"`
	RcptTo   []path `json:"rcptTo"`
}

type path struct {
	Email      string             `json:"email"`
	Parameters map[string]*string `json:"parameters"`
}

const maxHold = state.MaxHoldMs * time.Millisecond

// envelopeOf makes the envelope of a submission that has none. identity is the address of its identity.
func envelopeOf(h mime.Header, identity string) (*envelope, error) {
	field := "sender"
	if h.Get(field) == "" {
		field = "from"
	}
	authors := email.Addresses(strings.Join(h.Values(field), ","))
	if len(authors) != 1 {
		return nil, invalidEmail(field, "without an envelope, %s must be exactly one address", field)
	}
	e := &envelope{MailFrom: &path{Email: identity}}
	if strings.HasPrefix(identity, "*@") { // it stands for any address of its domain, and is none itself
		e.MailFrom.Email = authors[0].Email
	}
	seen := map[string]bool{}
	for _, field := range []string{"to", "cc", "bcc"} {
		value := strings.Join(h.Values(field), ",")
		if len(mime.ParseAddressList(value)) >= mime.MaxAddresses { // the rest would be left out without a word
			return nil, tooManyRecipients(mime.MaxAddresses - 1)
		}
		for _, a := range email.Addresses(value) {
			if key := strings.ToLower(a.Email); !seen[key] {
				seen[key], e.RcptTo = true, append(e.RcptTo, path{Email: a.Email})
			}
		}
	}
	return e, nil
}

// request reads addresses and parameters. Its error is a *jmap.SetError.
func (e *envelope) request(now time.Time, maxRecipients int) (r *smtpd.Request, err error) {
	switch {
	case e.MailFrom == nil:
		return nil, jmap.InvalidProperty("envelope", "mailFrom is required")
	case len(e.RcptTo) == 0:
		return nil, jmap.Refuse("noRecipients", "the message has no recipients")
	case len(e.RcptTo) > maxRecipients:
		return nil, tooManyRecipients(maxRecipients)
	}
	r = &smtpd.Request{To: make([]smtpd.Recipient, len(e.RcptTo))}
	if r.From, err = smtp.ParseAddress(e.MailFrom.Email); err != nil && e.MailFrom.Email != "" {
		return nil, jmap.InvalidProperty("envelope", "mailFrom: %v", err)
	}
	if err := e.MailFrom.eachParameter(func(name, value string) error { return mailParameter(r, now, name, value) }); err != nil {
		return nil, err
	}
	invalid := map[int]string{}
	for i, to := range e.RcptTo {
		if r.To[i].Address, err = smtp.ParseAddress(to.Email); err != nil {
			invalid[i] = err.Error()
		}
		if err := to.eachParameter(func(name, value string) error { return rcptParameter(&r.To[i].Options, name, value) }); err != nil {
			return nil, err
		}
	}
	if len(invalid) > 0 {
		return nil, e.invalidRecipients(invalid)
	}
	return r, nil
}

func (p path) eachParameter(read func(name, value string) error) error {
	seen := map[string]bool{}
	for _, written := range slices.Sorted(maps.Keys(p.Parameters)) {
		name, value := strings.ToUpper(written), ""
		if v := p.Parameters[written]; v != nil {
			value = *v
		}
		if err := read(name, value); err != nil {
			return jmap.InvalidProperty("envelope", "the parameter %.40q: %v", written, err)
		}
		kind := strings.Replace(name, "HOLDUNTIL", "HOLDFOR", 1) // RFC 4865 §4.1: one or the other
		if seen[kind] {
			return jmap.InvalidProperty("envelope", "parameter %s duplicates another parameter", name)
		}
		seen[kind] = true
	}
	return nil
}

var errNoSuchParameter = errors.New("not supported")

func mailParameter(r *smtpd.Request, now time.Time, name, value string) error {
	switch upper := strings.ToUpper(value); name {
	case "HOLDFOR":
		seconds, err := strconv.ParseUint(value, 10, 32)
		r.Hold = time.Duration(seconds) * time.Second
		return mustBe(err == nil && r.Hold <= maxHold, fmt.Sprintf("a number of seconds up to %.0f", maxHold.Seconds()))
	case "HOLDUNTIL":
		until, err := time.Parse(time.RFC3339, value)
		r.Hold = max(0, until.Sub(now))
		return mustBe(err == nil && r.Hold <= maxHold, "a date no later than "+jmap.UTCDate(now.Add(maxHold)))
	case "RET":
		r.Options.Return = gosmtp.DSNReturn(upper)
		return mustBe(upper == "FULL" || upper == "HDRS", "FULL or HDRS")
	case "ENVID":
		r.Options.EnvelopeID = value
		return mustBe(printable(value), "printable ASCII") // RFC 3461 §4.4
	case "REQUIRETLS":
		r.Options.RequireTLS = true
		return mustBe(value == "", "null")
	case "BODY":
		return mustBe(upper == "7BIT" || upper == "8BITMIME", "7BIT or 8BITMIME")
	case "SIZE", "SMTPUTF8": // the message itself tells
		return nil
	}
	return errNoSuchParameter
}

// rcptParameter: RFC 3461 §4.1, §4.2.
func rcptParameter(o *gosmtp.RcptOptions, name, value string) error {
	switch name {
	case "NOTIFY":
		ok := true
		for word := range strings.SplitSeq(strings.ToUpper(value), ",") {
			ok = ok && (word == "SUCCESS" || word == "FAILURE" || word == "DELAY")
			o.Notify = append(o.Notify, gosmtp.DSNNotify(word))
		}
		return mustBe(ok || strings.EqualFold(value, "NEVER"), "NEVER, or a list of SUCCESS, FAILURE and DELAY")
	case "ORCPT":
		kind, address, _ := strings.Cut(value, ";")
		o.OriginalRecipientType, o.OriginalRecipient = gosmtp.DSNAddressType(strings.ToUpper(kind)), address
		return mustBe(strings.EqualFold(kind, "rfc822") && printable(address) || strings.EqualFold(kind, "utf-8") && address != "",
			"an address prefixed with rfc822; or utf-8;")
	}
	return errNoSuchParameter
}

func mustBe(ok bool, what string) error {
	if !ok {
		return errors.New("must be " + what)
	}
	return nil
}

func printable(s string) bool {
	return s != "" && !strings.ContainsFunc(s, func(r rune) bool { return r < ' ' || r > '~' })
}
