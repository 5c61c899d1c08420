package alert

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/linklocal"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/health"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
)

const (
	// sealName is what the URL is sealed as: with most receivers it is the password, too.
	sealName    = "alerts.webhook"
	maxURLBytes = 2048
	postTime    = 10 * time.Second
)

// payload is the body of a post.
type payload struct {
	Text    string         `json:"text"` // the field that chat programs show
	Node    string         `json:"node"`
	At      time.Time      `json:"at"`
	Verdict health.Verdict `json:"verdict"`
	Events  []event        `json:"events"`
}

type event struct {
	ID    string `json:"id"`    // the same when it is posted again
	State string `json:"state"` // raised, resolved
	health.Finding
}

func (c change) events(serial string) (out []event) {
	for _, f := range c.raised {
		out = append(out, event{serial + ":" + f.Key(), "raised", f})
	}
	for _, f := range c.over {
		out = append(out, event{serial + ":" + f.Key(), "resolved", f})
	}
	return out
}

// SetWebhook names the receiver, which then hears of all that is wrong; "" names none. store.ErrInvalid.
func (a *Alerter) SetWebhook(ctx context.Context, r admin.WebhookRequest) (out admin.Alerts, err error) {
	hook := webhooks.Delete(record.Site, webhookURL)
	if r.URL != "" {
		if _, err := parseURL(r.URL); err != nil {
			return out, err
		}
		encrypted, err := a.cfg.Sealer.Seal(sealName, []byte(r.URL))
		if err != nil {
			return out, err
		}
		hook = webhooks.Put(record.Site, webhookURL, string(encrypted))
	}
	ctx, cancel := context.WithTimeout(ctx, lookTime)
	defer cancel()
	if err := a.cfg.Store.ReadBarrier(ctx); err != nil {
		return out, err
	}
	told, err := a.readLedger(webhookLedger)
	if err != nil {
		return out, err
	}
	told.Open = nil
	if _, err := record.Commit(ctx, a.cfg.Store, hook, told.save(webhookLedger)); err != nil {
		return out, err
	}
	return a.Show(ctx, admin.Empty{})
}

// parseURL keeps the text out of its error.
func parseURL(text string) (*url.URL, error) {
	u, err := url.Parse(strings.TrimSpace(text))
	if err != nil || len(text) > maxURLBytes || u.Scheme != "https" && u.Scheme != "http" || u.Hostname() == "" {
		return nil, i18n.Errorf(store.ErrInvalid, "alert.bad-webhook", "the webhook must be a URL of at most %d bytes, such as https://chat.example.org/hooks/abc", maxURLBytes)
	}
	return u, nil
}

// readWebhook gives nil where there is none.
func (a *Alerter) readWebhook() (hook *url.URL, revision uint64, err error) {
	m, err := a.encryptedWebhook()
	if !m.Exists() {
		return nil, 0, err
	}
	text, err := a.cfg.Sealer.Open(sealName, []byte(m.Value))
	if err != nil {
		return nil, m.Revision, i18n.Errorf(nil, "alert.webhook-undecryptable", "cannot decrypt the webhook URL (set it again with \"quorumail alert webhook\"): %w", err)
	}
	hook, err = parseURL(string(text))
	return hook, m.Revision, err
}

type webhookFailure struct {
	revision uint64 // of the URL's memo
	err      error
}

// Findings report a webhook that did not accept this node's last post, and a site whose alerts
// cannot reach anybody during an outage.
func (a *Alerter) Findings() []health.Finding {
	if h := a.audience(); h.heard && !h.outside {
		return []health.Finding{health.AlertsLocalOnly()}
	}
	if f := a.failure.Load(); f != nil {
		if m, err := a.encryptedWebhook(); err == nil && m.Revision == f.revision {
			return health.WebhookFails.Of("", f.err.Error())
		}
	}
	return nil
}

// post sends nothing, without an error, where there is no webhook.
func (a *Alerter) post(ctx context.Context, r health.Report, events []event, text wording) (sent bool, err error) {
	hook, revision, err := a.readWebhook()
	if hook != nil {
		var bodies []string
		for _, l := range a.cfg.Letters.Languages() {
			_, body := text(l)
			bodies = append(bodies, body)
		}
		if err = postJSON(ctx, hook, payload{strings.Join(bodies, "\n"), r.SeenBy, r.At, r.Verdict, events}); err != nil {
			err = i18n.Errorf(nil, "alert.webhook-failed", "failed to post to the webhook at %s: %w", hook.Host, err)
		}
	}
	if err != nil {
		a.failure.Store(&webhookFailure{revision, err})
		return false, err
	}
	a.failure.Store(nil)
	return hook != nil, nil
}

func postJSON(ctx context.Context, to *url.URL, p payload) error {
	// Messages are left out, because chat services limit the size of a post.
	p.Verdict.Sentence.Message = nil
	for i := range p.Events {
		p.Events[i].Problem.Message, p.Events[i].Remedy.Message = nil, nil
	}
	body, err := json.Marshal(p)
	if err != nil {
		return err
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, to.String(), bytes.NewReader(body))
	if err != nil {
		return err
	}
	req.Header.Set("Content-Type", "application/json")
	client := http.Client{Timeout: postTime, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		Transport: &http.Transport{DisableKeepAlives: true, MaxResponseHeaderBytes: 64 << 10, DialContext: (&net.Dialer{Control: linklocal.Refuse}).DialContext}}
	res, err := client.Do(req)
	if err != nil {
		return errors.Unwrap(err) // the url.Error around it quotes the URL
	}
	defer res.Body.Close()
	if res.StatusCode/100 != 2 {
		return fmt.Errorf("HTTP status %d %s", res.StatusCode, http.StatusText(res.StatusCode))
	}
	return nil
}
