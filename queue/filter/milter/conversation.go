package milter

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"strings"

	wire "github.com/d--j/go-milter"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/plaintext"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/queue/filter"
)

// conversation is what a milter is told of one message.
type conversation struct {
	*Client
	*wire.ClientSession
	macros  *wire.MacroBag
	m       *filter.Message
	fields  map[string]int // how many the header has of each name, in lower case
	refused []string       // recipients
}

// run tells all of it, until the milter has decided.
func (t *conversation) run() (filter.Verdict, error) {
	r, err := t.m.Open()
	if err != nil {
		return filter.Verdict{}, fmt.Errorf("open the message: %w", err)
	}
	defer r.Close()
	body := bufio.NewReader(r)
	for _, step := range []func() (*wire.Action, error){t.connect, t.helo, t.mail, t.recipients, t.DataStart, func() (*wire.Action, error) { return t.header(body) }} {
		a, err := step()
		if err != nil {
			return filter.Verdict{}, err
		}
		if a.Type != wire.ActionContinue {
			return t.verdict(a, nil)
		}
	}
	changes, a, err := t.BodyReadFrom(body)
	if err != nil {
		return filter.Verdict{}, err
	}
	return t.verdict(a, changes)
}

func (t *conversation) connect() (*wire.Action, error) {
	t.macros.Set(wire.MacroMTAFQDN, t.hostname)
	t.macros.Set(wire.MacroDaemonName, t.hostname)
	t.macros.Set(wire.MacroQueueId, t.m.QueueID)
	family, address := family(t.m.Client)
	name := cmp.Or(t.m.ReverseName, "["+address+"]")
	if address == "" {
		name = "localhost"
	}
	t.macros.Set(wire.MacroClientName, name)
	t.macros.Set(wire.MacroClientAddr, address)
	return t.Conn(name, family, 0, address)
}

func (t *conversation) helo() (*wire.Action, error) {
	if t.m.TLS != "" {
		t.macros.Set(wire.MacroTlsVersion, t.m.TLS)
		t.macros.Set(wire.MacroCipher, t.m.Cipher)
	}
	return t.Helo(cmp.Or(plaintext.ReplaceControls(t.m.Helo, '?'), "localhost"))
}

func (t *conversation) mail() (*wire.Action, error) {
	if t.m.Login != "" { // by this milters know mail of our own users, which they sign, and do not check as a stranger's
		t.macros.Set(wire.MacroAuthType, "PLAIN")
		t.macros.Set(wire.MacroAuthAuthen, t.m.Login)
	}
	t.macros.Set(wire.MacroMailAddr, t.m.From.String())
	return t.Mail(t.m.From.String(), "")
}

// recipients tells all of them. Who refuses all refuses the message.
func (t *conversation) recipients() (a *wire.Action, err error) {
	for _, r := range t.m.Recipients {
		t.macros.Set(wire.MacroRcptAddr, r.String())
		if a, err = t.Rcpt(r.String(), ""); err != nil {
			return nil, err
		}
		if !a.StopProcessing() && a.Type != wire.ActionContinue {
			return a, nil // it accepts, or drops, the whole message
		}
		if a.Type == wire.ActionTempFail || a.Type == wire.ActionRejectWithCode && a.SMTPCode < 500 {
			return a, nil // one reply speaks for all
		}
		if a.StopProcessing() {
			t.refused = append(t.refused, r.String())
		}
	}
	if len(t.refused) > 0 && len(t.refused) == len(t.m.Recipients) {
		return a, nil
	}
	return &wire.Action{Type: wire.ActionContinue}, nil
}

// maxHeader bounds what a milter is told of one header.
const maxHeader = 1 << 20

func (t *conversation) header(r *bufio.Reader) (*wire.Action, error) {
	raw, err := readHeader(r)
	if err != nil {
		return nil, fmt.Errorf("read the message: %w", err)
	}
	for _, f := range mime.ParseHeader(raw) {
		if f.Name == "" {
			continue
		}
		t.fields[strings.ToLower(f.Name)]++
		_, value, _ := bytes.Cut(f.Raw, []byte(":"))
		text := strings.ReplaceAll(strings.TrimRight(string(value), "\r\n"), "\r\n", "\n") // as Postfix and Sendmail do
		if !t.ProtocolOption(wire.OptHeaderLeadingSpace) {
			text = strings.TrimPrefix(text, " ")
		}
		if a, err := t.HeaderField(f.Name, text, nil); err != nil || a.Type != wire.ActionContinue {
			return a, err
		}
	}
	return t.HeaderEnd()
}

// readHeader reads up to the blank line, and that.
func readHeader(r *bufio.Reader) (raw []byte, err error) {
	for len(raw) < maxHeader {
		line, err := r.ReadSlice('\n')
		begins := len(raw) == 0 || raw[len(raw)-1] == '\n'
		raw = append(raw, line...)
		switch {
		case errors.Is(err, io.EOF):
			return raw, nil
		case err != nil && !errors.Is(err, bufio.ErrBufferFull):
			return nil, err
		case begins && len(bytes.TrimRight(line, "\r\n")) == 0:
			return raw, nil
		}
	}
	return raw, nil
}

// verdict is what follows from the milter's last word, and from what it changes.
func (t *conversation) verdict(a *wire.Action, changes []wire.ModifyAction) (filter.Verdict, error) {
	v, err := t.changed(changes)
	if err != nil {
		return v, err
	}
	switch a.Type {
	case wire.ActionReject:
		v.Action = filter.Reject
	case wire.ActionTempFail:
		v.Action = filter.Tempfail
	case wire.ActionRejectWithCode:
		if v.Action = filter.Reject; a.SMTPCode < 500 {
			v.Action = filter.Tempfail
		}
		v.Reply = replyText(a.SMTPReply)
	case wire.ActionDiscard: // nothing is lost without a trace here
		v.Action = filter.Quarantine
	}
	if len(t.refused) > 0 && v.Action <= filter.Tag { // they have had their 250, and the others must not lose the message
		v.Action, v.Notes = filter.Quarantine, append(v.Notes, i18n.Stored("scan.milter-recipients", "rejected for %s", strings.Join(t.refused, ", ")))
	}
	if v.Action > filter.Tag {
		v.Notes = append(v.Notes, strings.TrimSpace(t.name+": "+v.Action.String()+" "+v.Reply))
	}
	return v, nil
}

// changed is what a milter changes. New fields come on top, wherever it would have them.
func (t *conversation) changed(changes []wire.ModifyAction) (v filter.Verdict, err error) {
	for _, c := range changes {
		field := ""
		if c.HeaderName != "" && c.HeaderValue != "" {
			if field, err = filter.Field(c.HeaderName, c.HeaderValue); err != nil {
				return v, err
			}
		}
		if c.Type == wire.ActionChangeHeader && int(max(1, c.HeaderIndex)) > t.fields[strings.ToLower(c.HeaderName)] {
			c.Type = wire.ActionAddHeader // as smfi_chgheader does with a field that is not there
		}
		switch c.Type {
		case wire.ActionAddHeader, wire.ActionInsertHeader:
			if field != "" {
				v.Headers, v.Action = append(v.Headers, field), max(v.Action, filter.Tag)
			}
		case wire.ActionChangeHeader:
			v.Changes, v.Action = append(v.Changes, mime.HeaderChange{Name: c.HeaderName, Nth: int(max(1, c.HeaderIndex)), Field: field}), max(v.Action, filter.Tag)
		case wire.ActionQuarantine:
			v.Action = filter.Quarantine
			v.Notes = append(v.Notes, "quarantined: "+plaintext.ReplaceControls(c.Reason, '?'))
		default: // it may have taken a virus out, or a recipient: the message must not pass as if it had
			if v.Action != filter.Quarantine {
				v.Action, v.Notes = filter.Quarantine, append(v.Notes, i18n.Stored("scan.milter-unsupported", "a milter asked for an unsupported change to the body or envelope"))
			}
		}
	}
	return v, nil
}

// replyText is a reply's first line without its codes, which are given anew.
func replyText(reply string) string {
	first, _, _ := strings.Cut(reply, "\r\n")
	words := strings.Fields(plaintext.ReplaceControls(first, '?'))
	for range 2 { // "550" or "550-5.7.1", and "5.7.1"
		if len(words) > 0 && strings.Trim(words[0], "0123456789.-") == "" {
			words = words[1:]
		}
	}
	return strings.Join(words, " ")
}
