// Package spamd asks SpamAssassin's daemon what it thinks of a message, and teaches it.
//
// Data flow: the message goes to spamd by its own protocol (SPAMC/1.5); what it calls spam is filed as junk, with its score and rules in the message's
// trace and in the fields that SpamAssassin's users know. Messages over MaxBytes are let pass unseen, as spamc does: spam is short, and spamd slow.
//
// Goroutines: none.
package spamd

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/textproto"
	"strconv"
	"strings"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/queue/filter"
	"github.com/quorumail/quorumail/queue/filter/reach"
)

// Port is where spamd listens when nothing else is said.
const Port = 783

// MaxBytes is how long a message may be that spamd is asked about.
const MaxBytes = 512 << 10

// Client is a filter.Checker.
type Client struct{ dialer *reach.Dialer }

var _ filter.Checker = (*Client)(nil)

// New makes a Client for addresses as reach.Parse makes them.
func New(addresses []string) *Client { return &Client{reach.NewDialer(addresses)} }

// NeedsContent implements filter.Checker.
func (c *Client) NeedsContent(filter.Direction) bool { return true }

// Check implements filter.Checker.
func (c *Client) Check(ctx context.Context, m *filter.Message) (filter.Verdict, error) {
	if m.Open == nil {
		return filter.Verdict{}, filter.ErrNoContent
	}
	message, err := read(m.Open)
	if err != nil {
		return filter.Verdict{}, fmt.Errorf("read the message: %w", err)
	}
	if len(message) > MaxBytes {
		return filter.Verdict{Notes: []string{i18n.Stored("scan.spamd-skipped", "spamassassin: skipped, message too large")}}, nil
	}
	h, rules, err := c.ask(ctx, "SYMBOLS", nil, append([]byte(traceFields(m, time.Now())), message...))
	if err != nil {
		return filter.Verdict{}, err
	}
	return verdict(h.Get("Spam"), strings.TrimSpace(rules))
}

// read takes a byte more than spamd gets, to know of longer messages.
func read(open func() (io.ReadCloser, error)) ([]byte, error) {
	r, err := open()
	if err != nil {
		return nil, err
	}
	defer r.Close()
	return io.ReadAll(io.LimitReader(r, MaxBytes+1))
}

// verdict reads "True ; 7.3 / 5.0".
func verdict(spam, rules string) (filter.Verdict, error) {
	is, score, ok := strings.Cut(spam, ";")
	if !ok {
		return filter.Verdict{}, fmt.Errorf("the response from spamd has no score: %q", spam)
	}
	score = strings.Join(strings.Fields(score), "")
	v := filter.Verdict{Action: filter.Tag, Notes: []string{strings.TrimSpace("spamassassin: " + score + " " + clip(rules))}}
	yes := strings.EqualFold(strings.TrimSpace(is), "true") || strings.EqualFold(strings.TrimSpace(is), "yes")
	word := "No"
	if yes {
		v.Action, word = filter.Junk, "Yes"
		v.Headers = append(v.Headers, "X-Spam-Flag: YES\r\n")
	}
	field, err := filter.Field("X-Spam-Status", word+", score="+strings.Replace(score, "/", " required=", 1)+"\r\n\ttests="+strings.ReplaceAll(clip(rules), ",", ",\r\n\t"))
	if err != nil {
		return filter.Verdict{}, err
	}
	v.Headers = append(v.Headers, field)
	return v, nil
}

// clip bounds the names of rules.
func clip(rules string) string { return strings.TrimRight(rules[:min(len(rules), 500)], ",") }

// Probe asks whether it is spamd that answers.
func (c *Client) Probe(ctx context.Context) error {
	_, _, err := c.ask(ctx, "PING", nil, nil)
	return err
}

// maxAnswer bounds an answer.
const maxAnswer = 64 << 10

// ask sends a command with a message and reads the answer: its fields, and the text below them.
func (c *Client) ask(ctx context.Context, command string, fields []string, message []byte) (textproto.MIMEHeader, string, error) {
	conn, err := c.dialer.Dial(ctx)
	if err != nil {
		return nil, "", err
	}
	defer conn.Close()
	defer reach.Bind(ctx, conn)()
	head := command + " SPAMC/1.5\r\n"
	if message != nil {
		head += "Content-length: " + strconv.Itoa(len(message)) + "\r\n"
	}
	for _, f := range fields {
		head += f + "\r\n"
	}
	pieces := net.Buffers{[]byte(head + "\r\n"), message}
	_, sendErr := pieces.WriteTo(conn)
	r := textproto.NewReader(bufio.NewReader(io.LimitReader(conn, maxAnswer)))
	line, err := r.ReadLine()
	if err != nil {
		return nil, "", fmt.Errorf("query spamd at %s: %w", conn.RemoteAddr(), errors.Join(sendErr, err))
	}
	// SPAMD/1.5 0 EX_OK
	parts := strings.SplitN(line, " ", 3)
	if len(parts) < 3 || !strings.HasPrefix(parts[0], "SPAMD/") {
		return nil, "", i18n.Errorf(nil, "scan.not-spamd", "the service at %s is not spamd: it replied %.100q", conn.RemoteAddr(), line)
	}
	if parts[1] != "0" {
		return nil, "", fmt.Errorf("unexpected response from spamd: %q", line)
	}
	if command == "PING" {
		return nil, "", nil
	}
	h, err := r.ReadMIMEHeader()
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, "", fmt.Errorf("read the response from spamd: %w", err)
	}
	text, err := io.ReadAll(r.R)
	if err != nil {
		return nil, "", fmt.Errorf("read the response from spamd: %w", err)
	}
	return h, string(text), nil
}
