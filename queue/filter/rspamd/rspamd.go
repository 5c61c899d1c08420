package rspamd

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/plaintext"
	"github.com/quorumail/quorumail/queue/filter"
	"github.com/quorumail/quorumail/queue/filter/reach"
)

// The ports where rspamd listens when nothing else is said.
const (
	WorkerPort     = 11333
	ControllerPort = 11334
)

// Client speaks with the workers at some addresses. It is a filter.Checker.
type Client struct {
	http http.Client
}

var _ filter.Checker = (*Client)(nil)

// New makes a Client for addresses as reach.Parse makes them.
func New(addresses []string) *Client {
	dialer := reach.NewDialer(addresses)
	dial := func(ctx context.Context, _, _ string) (net.Conn, error) { return dialer.Dial(ctx) }
	// A connection for each message: one that rspamd has closed meanwhile would look like its absence, and let a message through.
	return &Client{http.Client{Transport: &http.Transport{DialContext: dial, DisableKeepAlives: true, DisableCompression: true}}}
}

// NeedsContent implements filter.Checker.
func (c *Client) NeedsContent(filter.Direction) bool { return true }

// Check implements filter.Checker.
func (c *Client) Check(ctx context.Context, m *filter.Message) (filter.Verdict, error) {
	if m.Open == nil {
		return filter.Verdict{}, filter.ErrNoContent
	}
	r, err := m.Open()
	if err != nil {
		return filter.Verdict{}, fmt.Errorf("open the message: %w", err)
	}
	defer r.Close()
	raw, err := c.post(ctx, "checkv2", envelope(m), r)
	if err != nil {
		return filter.Verdict{}, err
	}
	var a answer
	if err := json.Unmarshal(raw, &a); err != nil {
		return filter.Verdict{}, fmt.Errorf("read the response from rspamd: %w", err)
	}
	return a.verdict()
}

// envelope tells rspamd what stands outside of the message.
func envelope(m *filter.Message) http.Header {
	h := http.Header{}
	set := func(name, value string) {
		if value = plaintext.ReplaceControls(value, '?'); value != "" {
			h.Add(name, value)
		}
	}
	if m.Client.IsValid() {
		set("IP", m.Client.String())
	}
	set("Helo", m.Helo)
	set("Hostname", m.ReverseName)
	set("From", cmp.Or(m.From.String(), "<>"))
	for _, r := range m.Recipients {
		set("Rcpt", r.String())
	}
	set("Queue-Id", m.QueueID)
	set("User", m.Login)
	set("TLS-Cipher", m.Cipher)
	set("TLS-Version", m.TLS)
	set("Flags", "milter") // it sends the fields that it would have a milter add
	return h
}

// maxAnswer bounds an answer: hundreds of symbols.
const maxAnswer = 4 << 20

func (c *Client) post(ctx context.Context, what string, h http.Header, body io.Reader) ([]byte, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://rspamd/"+what, body)
	if err != nil {
		return nil, err
	}
	req.Header = h
	res, err := c.http.Do(req)
	if err != nil {
		return nil, fmt.Errorf("query rspamd: %w", err)
	}
	defer res.Body.Close()
	raw, err := io.ReadAll(io.LimitReader(res.Body, maxAnswer))
	if err != nil {
		return nil, fmt.Errorf("read the response from rspamd: %w", err)
	}
	if res.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("rspamd returned %s: %.200s", res.Status, raw)
	}
	return raw, nil
}

// Probe asks whether it is rspamd that answers.
func (c *Client) Probe(ctx context.Context) error {
	raw, err := c.post(ctx, "ping", nil, http.NoBody)
	if err != nil {
		return err
	}
	if answer := strings.TrimSpace(string(raw)); answer != "pong" {
		return i18n.Errorf(nil, "scan.not-rspamd", "the service at this address is not rspamd: it replied %.100q", answer)
	}
	return nil
}

// number is a score as people read it.
func number(f float64) string { return strconv.FormatFloat(f, 'f', 1, 64) }
