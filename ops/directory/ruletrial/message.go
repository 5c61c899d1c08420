package ruletrial

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"net/netip"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/lazy"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/protocol/textfile"
	"github.com/quorumail/quorumail/queue/filter"
	"github.com/quorumail/quorumail/store"
)

// Envelope is the trial's message without its content. An error begins with the name of the field that is wrong.
func Envelope(r admin.RuleTrial) (*filter.Message, error) {
	m := &filter.Message{Direction: map[string]filter.Direction{"in": filter.In, "out": filter.Out}[r.Direction]}
	if m.Direction == 0 {
		return nil, store.Errorf(store.ErrInvalid, `the direction must be "in" or "out"`)
	}
	var err error
	if r.Client != "" {
		if m.Client, err = netip.ParseAddr(r.Client); err != nil {
			return nil, i18n.Errorf(store.ErrInvalid, "directory.trial-client",
				"client: %q is not an IP address, such as 192.0.2.7 or 2001:db8::7", r.Client)
		}
	}
	if from := strings.Trim(r.From, "<> "); from != "" {
		if m.From, err = smtp.ParseAddress(from); err != nil {
			return nil, i18n.Errorf(store.ErrInvalid, "directory.trial-sender", "cannot use sender %q: %w", from, err)
		}
	}
	for _, s := range r.To {
		a, err := smtp.ParseAddress(strings.Trim(s, "<> "))
		if err != nil {
			return nil, i18n.Errorf(store.ErrInvalid, "directory.trial-recipient", "cannot use recipient %q: %w", s, err)
		}
		m.Recipients = append(m.Recipients, a)
	}
	return m, nil
}

// firstField is how a message begins: with a header field, or the line that an mbox has above it.
var firstField = lazy.Regexp(`^([!-9;-~]+[ \t]*:|>?From )`)

// Saved reads a message as it would come in, whatever saved it. What does not begin as a message is refused: rules would find nothing in it, and
// that would look like a verdict.
func Saved(in io.Reader, name string) (io.Reader, error) {
	r := bufio.NewReader(textfile.WireLines(textfile.Message(in)))
	start, err := r.Peek(r.Size())
	if err != nil && err != io.EOF {
		return nil, fmt.Errorf("read the message from %s: %w", name, err)
	}
	fields := bytes.TrimLeft(start, "\r\n")
	switch {
	case len(start) == 0:
		return nil, i18n.Errorf(store.ErrInvalid, "directory.trial-empty", "%s is empty", name)
	case firstField().Match(fields): // lines above it came by copying
		_, err = r.Discard(len(start) - len(fields))
		return r, err
	case len(fields) < len(start) && bytes.IndexByte(start, 0) < 0: // it has no header at all
		return r, nil
	}
	return nil, i18n.Errorf(store.ErrInvalid, "directory.trial-not-message",
		"%s is not an email message: it does not begin with header fields such as From and Subject. Save the message as .eml, or copy its source text", name)
}
