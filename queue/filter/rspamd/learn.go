package rspamd

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/lazy"
	"github.com/quorumail/quorumail/queue/filter/reach"
)

// Controller is the part of one rspamd that learns.
type Controller struct {
	// Address is one that reach.Parse made.
	Address string
	// Password is its enable_password; "" where it trusts this machine (secure_ip).
	Password string
}

// ErrPassword says that a controller wants another password.
var ErrPassword = i18n.Errorf(nil, "scan.rspamd-password", "the rspamd controller password is missing or wrong")

// nothingToLearn is how a controller declines a message that it knows, is sure of already, or finds too short. Depending on its version the status is
// 204, 208 or 404, which it also uses for real failures.
var nothingToLearn = lazy.Regexp(`already learned|learn conditions denied|(less|more) tokens than|is skipped for`)

// Learn teaches it that a message is spam, or is not. It takes back by itself what it has learned of that message before.
func (c Controller) Learn(ctx context.Context, spam bool, message []byte) error {
	path := "learnham"
	if spam {
		path = "learnspam"
	}
	answer, err := c.call(ctx, path, message)
	if nothingToLearn().Match(answer) {
		return nil
	}
	return err
}

// Probe asks whether it is a controller that answers, and whether it knows the password.
func (c Controller) Probe(ctx context.Context) error {
	answer, err := c.call(ctx, "auth", nil)
	switch {
	case err != nil:
		return err
	case !bytes.Contains(answer, []byte(`"auth"`)):
		return i18n.Errorf(nil, "scan.not-rspamd-controller", "the service at this address is not an rspamd controller: it replied %.100q", answer)
	}
	return nil
}

// call returns the answer also with the error that its status is.
func (c Controller) call(ctx context.Context, path string, body []byte) ([]byte, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://rspamd/"+path, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	if c.Password != "" {
		req.Header.Set("Password", c.Password)
	}
	dial := func(context.Context, string, string) (net.Conn, error) {
		return reach.NewDialer([]string{c.Address}).Dial(ctx)
	}
	res, err := (&http.Transport{DialContext: dial, DisableKeepAlives: true}).RoundTrip(req)
	if err != nil {
		return nil, fmt.Errorf("query the rspamd controller: %w", err)
	}
	defer res.Body.Close()
	answer, err := io.ReadAll(io.LimitReader(res.Body, 64<<10))
	switch {
	case res.StatusCode == http.StatusUnauthorized || res.StatusCode == http.StatusForbidden:
		return nil, ErrPassword
	case res.StatusCode >= http.StatusMultipleChoices:
		return answer, fmt.Errorf("the rspamd controller returned status %d %.200q", res.StatusCode, answer)
	}
	return answer, err
}
