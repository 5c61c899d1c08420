package sendmail

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/quorumail/quorumail/internal/lazy"
	"github.com/quorumail/quorumail/internal/plaintext"
	"github.com/quorumail/quorumail/ops/internal/applications/maildrop"
)

// session is the SMTP dialogue of -bs. It is separate from the node's SMTP server because it works
// without the node, and accepts user names as addresses.
type session struct {
	in       *bufio.Reader
	out      io.Writer
	spool    maildrop.Spool
	envelope maildrop.Envelope // From is empty outside a transaction
}

// pathPattern matches the argument of MAIL and RCPT, with or without angle brackets.
var pathPattern = lazy.Regexp(`^(?i:(FROM|TO)): *(?:<((?:"(?:\\.|[^"\\])*"|[^">])*)>|([^<\s]+))(?: .*)?$`)

func serveSMTP(in io.Reader, out io.Writer, s maildrop.Spool, defaults maildrop.Envelope) error {
	c := &session{bufio.NewReader(in), out, s, defaults}
	c.reset()
	for reply := "220 localhost ESMTP Quorumail"; ; {
		if err := c.reply(reply); err != nil || strings.HasPrefix(reply, "221") {
			return err
		}
		line, err := c.in.ReadSlice('\n')
		switch {
		case errors.Is(err, bufio.ErrBufferFull):
			return cmp.Or[error](c.reply("500 5.5.2 Line too long"), exitError{exDataErr, errors.New("an SMTP command is too long")})
		case err != nil && err != io.EOF:
			return err
		case len(line) == 0:
			return nil
		}
		if reply, err = c.command(string(line)); err != nil {
			return err
		}
	}
}

func (c *session) reply(text string) error {
	_, err := io.WriteString(c.out, text+"\r\n")
	return err
}

func (c *session) reset() { c.envelope.From, c.envelope.To = "", nil }

func (c *session) command(line string) (reply string, err error) {
	verb, arg, _ := strings.Cut(strings.TrimSpace(line), " ")
	switch strings.ToUpper(verb) {
	case "EHLO":
		c.reset()
		const extensions = "250-PIPELINING\r\n250-8BITMIME\r\n250-SMTPUTF8\r\n250-ENHANCEDSTATUSCODES"
		return fmt.Sprintf("250-localhost\r\n%s\r\n250 SIZE %d", extensions, c.spool.SizeLimit()), nil
	case "HELO":
		c.reset()
		return "250 localhost", nil
	case "MAIL":
		return c.mail(arg), nil
	case "RCPT":
		return c.rcpt(arg), nil
	case "DATA":
		return c.data(strings.HasSuffix(line, "\r\n"))
	case "RSET":
		c.reset()
		return "250 2.0.0 OK", nil
	case "NOOP":
		return "250 2.0.0 OK", nil
	case "VRFY":
		return "252 2.0.0 Cannot verify the address", nil
	case "QUIT":
		return "221 2.0.0 Bye", nil
	}
	return "500 5.5.2 Unknown command", nil
}

func parsePath(keyword, arg string) (address string, ok bool) {
	match := pathPattern().FindStringSubmatch(arg)
	if match == nil || !strings.EqualFold(match[1], keyword) {
		return "", false
	}
	address = match[2] + match[3]
	_, err := maildrop.ParseAddress(address)
	return address, address == "" || err == nil
}

func (c *session) mail(arg string) string {
	address, ok := parsePath("FROM", arg)
	switch {
	case c.envelope.From != "":
		return "503 5.5.1 Mail transaction already in progress"
	case !ok:
		return "501 5.1.7 Invalid sender address"
	}
	c.envelope.From = cmp.Or(address, maildrop.NullSender)
	return "250 2.1.0 Sender ok"
}

func (c *session) rcpt(arg string) string {
	address, ok := parsePath("TO", arg)
	switch {
	case c.envelope.From == "":
		return "503 5.5.1 Send MAIL first"
	case !ok || address == "":
		return "501 5.1.3 Invalid recipient address"
	case len(c.envelope.To) == maildrop.MaxRecipients:
		return "452 4.5.3 Too many recipients"
	}
	c.envelope.To = append(c.envelope.To, address)
	return "250 2.1.5 Recipient ok"
}

func (c *session) data(usesCRLF bool) (reply string, err error) {
	if len(c.envelope.To) == 0 {
		return "503 5.5.1 Send RCPT first", nil
	}
	defer c.reset()
	if err := c.reply("354 End data with <CR><LF>.<CR><LF>"); err != nil {
		return "", err
	}
	content := newInput(c.in, false)
	content.isData, content.needsCRLF = true, usesCRLF
	failed := c.spool.Add(c.envelope, content)
	if _, err := io.Copy(io.Discard, content); err != nil {
		return "", exitError{exDataErr, fmt.Errorf("the message is incomplete and was not sent: %w", err)}
	}
	switch {
	case errors.Is(failed, maildrop.ErrTooLarge):
		return "552 5.3.4 " + failed.Error(), nil
	case failed != nil:
		return "451 4.3.0 " + plaintext.ToPrintableASCII(failed.Error()), nil
	}
	return "250 2.0.0 Queued", nil
}
