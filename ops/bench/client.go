package bench

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"net/netip"
	"strconv"
	"strings"
	"time"
)

// replyTimeout bounds each wait for an answer.
const replyTimeout = 30 * time.Second

// conn is a line-wise conversation with a server.
type conn struct {
	net.Conn
	r *bufio.Reader
}

// dial connects from the given local address, or from any if that is the zero value.
func dial(ctx context.Context, local netip.Addr, address string) (*conn, error) {
	d := net.Dialer{Timeout: 5 * time.Second}
	if local.IsValid() {
		d.LocalAddr = &net.TCPAddr{IP: local.AsSlice()}
	}
	c, err := d.DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	return &conn{c, bufio.NewReader(c)}, nil
}

// startTLS does the handshake, after the server at address has accepted STARTTLS.
func (c *conn) startTLS(ctx context.Context, address string, config *tls.Config) error {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return err
	}
	config = config.Clone()
	config.ServerName = cmp.Or(config.ServerName, host)
	secure := tls.Client(c.Conn, config)
	c.Conn = secure
	c.r.Reset(secure)
	return secure.HandshakeContext(ctx) // the deadlines of the STARTTLS command still apply
}

func (c *conn) line() (string, error) {
	if err := c.SetReadDeadline(time.Now().Add(replyTimeout)); err != nil {
		return "", err
	}
	s, err := c.r.ReadString('\n')
	return strings.TrimRight(s, "\r\n"), err
}

func (c *conn) send(s string) error { return c.write([]byte(s)) }

func (c *conn) write(b []byte) error {
	if err := c.SetWriteDeadline(time.Now().Add(replyTimeout)); err != nil {
		return err
	}
	_, err := c.Write(b)
	return err
}

// reply reads one SMTP reply and demands its first digit.
func (c *conn) reply(digit byte) error {
	for {
		s, err := c.line()
		if err != nil {
			return err
		}
		if len(s) >= 4 && s[3] == '-' {
			continue
		}
		if s == "" || s[0] != digit {
			return fmt.Errorf("the server answered %q", s)
		}
		return nil
	}
}

// ask sends an SMTP command and requires a positive reply.
func (c *conn) ask(command string) error {
	if err := c.send(command + "\r\n"); err != nil {
		return err
	}
	return c.reply('2')
}

// dialer opens SMTP and IMAP sessions. The zero value uses neither TLS nor the PROXY protocol.
type dialer struct {
	tls   *tls.Config
	proxy netip.Addr
}

// smtp opens a session as the given server, which may be the zero value.
func (d dialer) smtp(ctx context.Context, address string, as Server) (*conn, error) {
	c, err := dial(ctx, d.proxy, address)
	if err != nil {
		return nil, err
	}
	if err := d.greet(ctx, c, address, as); err != nil {
		c.Close()
		return nil, err
	}
	return c, nil
}

func (d dialer) greet(ctx context.Context, c *conn, address string, as Server) error {
	if d.proxy.IsValid() {
		if err := c.send(fmt.Sprintf("PROXY TCP4 %s 192.0.2.25 40000 25\r\n", as.Address)); err != nil {
			return err
		}
	}
	if err := c.reply('2'); err != nil {
		return err
	}
	hello := "EHLO " + cmp.Or(as.Name, "bench.invalid")
	if err := c.ask(hello); err != nil || d.tls == nil {
		return err
	}
	if err := c.ask("STARTTLS"); err != nil {
		return err
	}
	if err := c.startTLS(ctx, address, d.tls); err != nil {
		return err
	}
	return c.ask(hello)
}

// deliver sends one message in the form that appendData returns, and waits for its 250.
func (c *conn) deliver(from, to string, data []byte) error {
	if err := c.send("MAIL FROM:<" + from + ">\r\nRCPT TO:<" + to + ">\r\nDATA\r\n"); err != nil {
		return err
	}
	for _, digit := range []byte{'2', '2', '3'} {
		if err := c.reply(digit); err != nil {
			return err
		}
	}
	if err := c.write(data); err != nil {
		return err
	}
	return c.reply('2')
}

// appendData appends a message that ends in CRLF, dot-stuffed and with the final dot
// (RFC 5321 §4.5.2). It looks for dots instead of line endings because base64 has none.
func appendData(dst, msg []byte) []byte {
	copied := 0
	for i := 0; ; i++ {
		n := bytes.IndexByte(msg[i:], '.')
		if n < 0 {
			return append(append(dst, msg[copied:]...), ".\r\n"...)
		}
		if i += n; i == 0 || msg[i-1] == '\n' {
			dst, copied = append(append(dst, msg[copied:i]...), '.'), i
		}
	}
}

// imap logs in and selects INBOX. It returns the number of messages there.
func (d dialer) imap(ctx context.Context, address string, a Account) (*conn, int, error) {
	c, err := dial(ctx, netip.Addr{}, address)
	if err != nil {
		return nil, 0, err
	}
	exists := 0
	note := func(s string) { exists = max(exists, existsIn(s)) }
	_, err = c.line()
	if err == nil && d.tls != nil {
		if err = c.command("s", "STARTTLS", note); err == nil {
			err = c.startTLS(ctx, address, d.tls)
		}
	}
	if err == nil {
		err = c.command("a", fmt.Sprintf("LOGIN %q %q", a.Address, a.Password), note)
	}
	if err == nil {
		err = c.command("b", "SELECT INBOX", note)
	}
	if err != nil {
		c.Close()
		return nil, 0, err
	}
	return c, exists, nil
}

// command sends an IMAP command and requires OK. It discards the literals of the responses.
func (c *conn) command(tag, cmd string, untagged func(string)) error {
	if err := c.send(tag + " " + cmd + "\r\n"); err != nil {
		return err
	}
	for {
		s, err := c.line()
		if err != nil {
			return err
		}
		if rest, ok := strings.CutPrefix(s, tag+" "); ok {
			if !strings.HasPrefix(rest, "OK") {
				return fmt.Errorf("the server answered %q to %s", rest, strings.Fields(cmd)[0])
			}
			return nil
		}
		untagged(s)
		if _, err := c.r.Discard(literalIn(s)); err != nil {
			return err
		}
	}
}

// literalIn returns the size of the literal that follows a line, or 0.
func literalIn(s string) int {
	s, ok := strings.CutSuffix(s, "}")
	if !ok {
		return 0
	}
	n, _ := strconv.Atoi(s[strings.LastIndexByte(s, '{')+1:])
	return max(n, 0)
}

func existsIn(s string) int {
	f := strings.Fields(s)
	if len(f) == 3 && f[0] == "*" && f[2] == "EXISTS" {
		n, err := strconv.Atoi(f[1])
		if err == nil {
			return n
		}
	}
	return 0
}
