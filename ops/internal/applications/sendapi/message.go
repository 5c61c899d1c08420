package sendapi

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"net/http"
	"strings"

	"github.com/quorumail/quorumail/internal/compose"
	"github.com/quorumail/quorumail/internal/plaintext"
	"github.com/quorumail/quorumail/protocol/jmap/email"
	"github.com/quorumail/quorumail/protocol/membudget"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/protocol/smtp/smtpd"
	"github.com/quorumail/quorumail/protocol/textfile"
)

// message is an RFC 5322 message with the envelope that its header implies.
type message struct {
	smtpd.Request
	source *buffer
	id     string   // its Message-ID
	fields []string // where each recipient was named, such as "cc[1]"
}

const (
	// maxMessageIDBytes is as much of a Message-ID as the trace keeps.
	maxMessageIDBytes = 900
	// submitBytes is the memory in which a large message is compressed and stored.
	submitBytes = 3 << 20
)

// readMessage prepares a spooled message for submission.
func readMessage(ctx context.Context, source *buffer, maxRecipients int) (*message, error) {
	scratch, buffers := membudget.From(ctx).Scratch(), min(submitBytes, 4*source.Size())
	if err := scratch.Need(buffers + mime.HeaderMemory(source.Size())); err != nil {
		return nil, err
	}
	defer scratch.Keep(buffers)
	// Submit refuses a longer header.
	h, err := mime.ReadHeader(io.LimitReader(textfile.Message(source.NewReader()), mime.MaxSearchedHeaderBytes))
	if err != nil {
		return nil, err
	}
	m := &message{source: source}
	m.Content, m.Options.Size = textfile.Message(source.NewReader()), source.Size()
	if err := cmp.Or(source.Err(), checkHeader(h), m.setSender(h), m.setRecipients(h, maxRecipients)); err != nil {
		return nil, err
	}
	return m, m.setID(h)
}

// checkHeader refuses a header from which the wrong recipients could be taken.
func checkHeader(h mime.Header) error {
	for _, f := range h {
		switch {
		case f.Name == "":
			return invalid("", "%.60q is not a header field; an empty line must separate the header from the body", f.Raw)
		case strings.Contains(strings.ReplaceAll(string(f.Raw), "\r\n", ""), "\r"): // Submit would start a new line there
			return invalid(f.Name, "contains a carriage return without a line feed")
		case strings.HasPrefix(strings.ToLower(f.Name), "resent-"):
			return invalid(f.Name, "Resent- fields are not supported; use SMTP submission to resend a message")
		}
	}
	return nil
}

func (m *message) setSender(h mime.Header) (err error) {
	authors := email.Addresses(strings.Join(h.Values("from"), ","))
	if len(authors) != 1 {
		return invalid("from", "must be exactly one address")
	}
	m.From, err = parseAddress("from", authors[0].Email)
	return err
}

func (m *message) setRecipients(h mime.Header, limit int) error {
	seen := map[string]bool{}
	for _, name := range []string{"to", "cc", "bcc"} {
		value := strings.Join(h.Values(name), ",")
		if len(mime.ParseAddressList(value)) >= mime.MaxAddresses { // the parser drops the rest
			return tooManyRecipients(name, min(limit, mime.MaxAddresses-1))
		}
		for i, given := range email.Addresses(value) {
			field := fmt.Sprintf("%s[%d]", name, i)
			a, err := parseAddress(field, given.Email)
			if err != nil {
				return err
			}
			if !seen[a.Canonical()] {
				seen[a.Canonical()] = true
				m.To, m.fields = append(m.To, smtpd.Recipient{Address: a}), append(m.fields, field)
			}
		}
		if len(m.To) > limit {
			return tooManyRecipients(name, limit)
		}
	}
	if len(m.To) == 0 {
		return invalid("to", "the message needs at least one recipient in to, cc or bcc")
	}
	return nil
}

func tooManyRecipients(field string, limit int) error {
	return refuse(http.StatusUnprocessableEntity, "tooManyRecipients", field, "a message can have at most %d recipients", limit)
}

// setID adds a Message-ID if there is none. Submit would add one too, but does not return it.
func (m *message) setID(h mime.Header) error {
	ids := h.Values("message-id")
	if len(ids) == 0 {
		m.id = "<" + rand.Text() + "@" + asciiDomain(m.From) + ">"
		m.Content = io.MultiReader(strings.NewReader(compose.Field("Message-ID", m.id)), m.Content)
		return nil
	}
	m.id = strings.TrimSpace(ids[0])
	if len(ids) > 1 || m.id == "" || len(m.id) > maxMessageIDBytes || !plaintext.IsPrintableASCII(m.id) {
		return invalid("Message-ID", "must be one identifier of at most %d ASCII characters", maxMessageIDBytes)
	}
	return nil
}

func asciiDomain(a smtp.Address) string {
	wire := a.Wire(false)
	return wire[strings.LastIndexByte(wire, '@')+1:]
}

func parseAddress(field, text string) (smtp.Address, error) {
	a, err := smtp.ParseAddress(text)
	if err != nil || a.Domain == "" {
		return a, invalid(field, "%.254q is not a valid email address", text)
	}
	return a, nil
}
