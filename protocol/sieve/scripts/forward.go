package scripts

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/sieve"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
)

// Forwarding says where all of an account's mail is sent on to. Without addresses it is off.
type Forwarding struct {
	Addresses []string `json:"addresses"`
	KeepCopy  bool     `json:"keep_copy"`
}

// MaxForwardAddresses bounds Forwarding.Addresses.
const MaxForwardAddresses = sieve.DefaultMaxRedirects

const idForward = "forward"

// Forwarding reads an account's setting.
func (k *Keeper) Forwarding(ctx context.Context, account store.AccountID) (Forwarding, error) {
	x, err := k.index(ctx, account)
	return x.Forwarding, err
}

// SetForwarding is an edit by the owner in [Webmail] with [Draft.SetForwarding] alone.
func (k *Keeper) SetForwarding(ctx context.Context, account store.AccountID, f Forwarding) error {
	return k.EditAs(ctx, Webmail, account, func(d *Draft) error { return d.SetForwarding(f) })
}

// SetForwarding changes the setting. Addresses that will not do are store.ErrInvalid.
func (d *Draft) SetForwarding(f Forwarding) (err error) {
	if f.Addresses, err = d.checkAddresses(f.Addresses); err != nil || f.script() == d.Forwarding.script() {
		return err
	}
	if err := d.generate(idForward, f.script()); err != nil {
		return err
	}
	for _, a := range f.Addresses {
		if !slices.Contains(d.Forwarding.Addresses, a) {
			d.newAddresses[a] = true
		}
	}
	d.Forwarding = f
	return nil
}

// checkAddresses gives each address once.
func (d *Draft) checkAddresses(given []string) (out []string, err error) {
	seen := []string{}
	for _, s := range given {
		a, err := smtp.ParseAddress(strings.TrimSpace(s))
		switch {
		case err != nil:
			return nil, &Refusal{i18n.Errorf(store.ErrInvalid, "sieve-script.forward-invalid", "mail cannot be forwarded to %q: %v", s, err)}
		case a.Canonical() == d.owner.GetAddress():
			return nil, &Refusal{i18n.Errorf(store.ErrInvalid, "sieve-script.forward-self", "%s is the account's own address: keep a copy instead", a)}
		case d.leadsNowhere(a):
			return nil, &Refusal{i18n.Errorf(store.ErrInvalid, "sieve-script.forward-unknown", "the local address %s does not exist", a)}
		case slices.Contains(seen, a.Canonical()):
			continue
		case len(out) == MaxForwardAddresses:
			return nil, &Refusal{i18n.Errorf(store.ErrInvalid, "sieve-script.forward-too-many", "mail can be forwarded to at most %d addresses", MaxForwardAddresses)}
		}
		seen, out = append(seen, a.Canonical()), append(out, a.String())
	}
	return out, nil
}

// leadsNowhere finds a slip in an address of this site. Every domain has a postmaster (RFC 5321 §4.5.1).
func (d *Draft) leadsNowhere(a smtp.Address) bool {
	if _, err := d.view.Domain(a.Domain); err != nil || strings.EqualFold(a.Local, "postmaster") {
		return false
	}
	_, err := d.view.Resolve(a.Canonical())
	return errors.Is(err, store.ErrNotFound)
}

func (f Forwarding) script() (text string) {
	command := "redirect "
	if f.KeepCopy && len(f.Addresses) > 0 {
		text, command = "require \"copy\";\r\n", "redirect :copy "
	}
	for _, a := range f.Addresses {
		text += command + sieve.Quote(a) + ";\r\n"
	}
	return text
}
