package push

import (
	"bytes"
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/quorumail/quorumail/protocol/jmap"
)

const sendTimeout = 10 * time.Second

// errGone: the service knows the device no more (RFC 8030 §7.3).
var errGone = errors.New("the subscription no longer exists")

// send posts one message (RFC 8030 §5). No redirect is followed, and no error has the address in it, which is a secret.
func (p *Pusher) send(ctx context.Context, s subscription, message any) error {
	body, err := jmap.Marshal(message)
	if err == nil && s.Keys != nil {
		body, err = s.Keys.encrypt(body)
	}
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, sendTimeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, s.URL, bytes.NewReader(body))
	if err != nil {
		return errGone
	}
	authorization, err := p.authorization(req.URL)
	if err != nil {
		return err
	}
	req.Header = http.Header{"Authorization": {authorization}, "Content-Type": {"application/json"}, "Ttl": {"86400"}}
	if s.Keys != nil {
		req.Header.Set("Content-Encoding", "aes128gcm")
	}
	if _, isAlert := message.(alertMessage); isAlert {
		req.Header.Set("Ttl", "3600")     // a reminder is of no use much later
		req.Header.Set("Urgency", "high") // RFC 8030 §5.3
	} else if s.inboxOnly() && s.VerificationCode != "" {
		req.Header.Set("Topic", "newInbox") // RFC 8030 §5.4: a device that was offline gets only the last message
	}
	res, err := p.cfg.Transport.RoundTrip(req)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	switch {
	case res.StatusCode == http.StatusNotFound || res.StatusCode == http.StatusGone:
		return errGone
	case res.StatusCode/100 != 2:
		return statusError{req.URL.Host, res.StatusCode, retryAfter(res.Header, p.cfg.Now())}
	}
	return nil
}
