package push

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"maps"
	"net/url"
	"slices"
	"time"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
)

// maxLife is how far ahead a subscription can expire. RFC 8620 §7.2: a week at least.
const maxLife = 30 * 24 * time.Hour

var shownProperties = []string{"deviceClientId", "verificationCode", "expires", "types"}

// subscription is a record as it is stored.
type subscription struct {
	ID, DeviceClientID, URL, VerificationCode, Expires string
	Keys                                               *deviceKeys
	Types                                              []string

	// What clients never see: the code that was sent, the login, and the server's key of that time.
	Code, Credential, ServerKey string
}

func readSubscription(record jmap.Object) (s subscription, err error) {
	raw, err := json.Marshal(record)
	if err == nil {
		err = json.Unmarshal(raw, &s)
	}
	return s, err
}

// get is RFC 8620 §7.2.1.
func (p *Pusher) get(ctx context.Context, c *jmapd.Call, args *jmap.GetArgs) (*jmap.GetResult, error) {
	if slices.Contains(args.Properties, "url") || slices.Contains(args.Properties, "keys") {
		return nil, jmap.Fail("forbidden", "url and keys cannot be read")
	}
	own, err := p.subscriptions.List(ctx, c)
	if err != nil {
		return nil, err
	}
	return args.Answer("", own, shownProperties)
}

// set is RFC 8620 §7.2.2.
func (p *Pusher) set(ctx context.Context, c *jmapd.Call, args *jmap.SetArgs) (*jmap.SetResult, error) {
	res, err := p.subscriptions.Set(ctx, c, args)
	if err != nil {
		return nil, err
	}
	res.OldState, res.NewState = "", ""
	for creationID, created := range res.Created {
		id := created["id"].(string)
		if err := p.verify(ctx, c, id); err != nil {
			// It could never be verified. Why is not told: that would show what is behind an address.
			p.cfg.Logger.Info("failed to send push verification", "account", c.User.Address, "err", errors.Join(err, p.remove(ctx, c.Account, id)))
			delete(res.Created, creationID)
			c.Created(creationID, "")
			jmap.Put(&res.NotCreated, creationID, jmap.InvalidProperty("url", "no public push service accepted the verification request at this URL"))
		}
	}
	return res, nil
}

func (p *Pusher) verify(ctx context.Context, c *jmapd.Call, id string) error {
	record, err := p.subscriptions.Read(c.View(), c.Account, id)
	if record == nil {
		return err
	}
	s, err := readSubscription(record)
	if err != nil {
		return err
	}
	return p.send(ctx, s, jmap.Object{"@type": "PushVerification", "pushSubscriptionId": id, "verificationCode": s.Code})
}

func (p *Pusher) check(_ context.Context, c *jmapd.Call, old, record jmap.Object) error {
	var errs []error
	for _, name := range slices.Sorted(maps.Keys(record)) {
		if _, err := readSubscription(jmap.Object{name: record[name]}); err != nil {
			errs = append(errs, jmap.InvalidProperty(name, "%s has the wrong type", name))
		}
	}
	s, _ := readSubscription(record) // it skips the properties of a wrong type
	if s.VerificationCode != "" && s.VerificationCode != s.Code {
		errs = append(errs, jmap.InvalidProperty("verificationCode", "wrong verification code"))
	}
	latest := p.cfg.Now().Add(maxLife)
	if expires, err := time.Parse(time.RFC3339, s.Expires); s.Expires == "" || expires.After(latest) {
		record["expires"] = jmap.UTCDate(latest)
	} else if err != nil || expires.Before(p.cfg.Now()) {
		errs = append(errs, jmap.InvalidProperty("expires", "expires must be a future date, such as %s", jmap.UTCDate(latest)))
	}
	if old == nil {
		errs = append(errs, s.checkNew()...)
	}
	if err := jmap.JoinInvalid(errs...); err != nil || old != nil {
		return err
	}
	if !p.creations.Allow(c.Account, p.cfg.Now()) {
		return jmap.Refuse("rateLimit", "too many subscriptions were created recently: try again later")
	}
	key, err := p.vapid()
	if err == nil {
		record["code"], record["credential"], record["serverKey"] = rand.Text(), c.User.Credential, key.public
	}
	return err
}

// checkNew checks the properties that can be set only on creation.
func (s subscription) checkNew() (errs []error) {
	if s.DeviceClientID == "" {
		errs = append(errs, jmap.InvalidProperty("deviceClientId", "deviceClientId is required"))
	}
	if u, err := url.Parse(s.URL); err != nil || u.Scheme != "https" || u.Host == "" || u.User != nil {
		errs = append(errs, jmap.InvalidProperty("url", "url must be an https:// URL with a host name"))
	}
	if s.Keys != nil {
		if _, _, err := s.Keys.parse(); err != nil {
			errs = append(errs, jmap.InvalidProperty("keys", "p256dh must be a P-256 point and auth must be 16 bytes, both in base64url"))
		}
	}
	return errs
}
