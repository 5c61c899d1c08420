package pickup

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/ops/internal/applications/maildrop"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
)

// recipient is an element of Envelope.To, as it is submitted.
type recipient struct {
	addresses []smtp.Address // several if the site has several postmasters
	// trusted is false where a front end writes to an address. A front end may have been taken over,
	// so it has the rights of an external sender, except towards the site's administrators.
	trusted bool
}

// plan resolves user names in the latest state.
func (d *delivery) plan(ctx context.Context) error {
	_, badLogin := maildrop.ParseAddress(d.request.Login)
	hostname, badHost := smtp.ParseASCIIDomain(d.request.Hostname)
	if err := cmp.Or(d.request.Check(), badLogin, badHost); err != nil {
		return err
	}
	d.request.Hostname = hostname
	v, err := record.Latest(ctx, d.Store)
	if err != nil {
		return err
	}
	defer v.Close()
	if d.postmaster, err = d.Postmaster(v); err != nil {
		return err
	}
	d.domain = d.Letters.From().Domain
	for _, host := range []string{"localhost", "localhost.localdomain", hostname, strings.ToLower(d.request.SystemName)} {
		if !d.Letters.Local(host) {
			d.localHosts = append(d.localHosts, host)
		}
	}
	for _, to := range d.request.To {
		a, _ := maildrop.ParseAddress(to) // Check has parsed it
		r := recipient{[]smtp.Address{a}, !d.request.frontEnd}
		if d.isUserName(a) {
			if r, err = d.resolveUser(v, a); err != nil {
				return err
			}
		}
		d.recipients = append(d.recipients, r)
	}
	return nil
}

// isUserName reports whether an address names a user of the sending machine.
func (d *delivery) isUserName(a smtp.Address) bool {
	return !a.IsNull() && (a.Domain == "" || slices.Contains(d.localHosts, strings.ToLower(a.Domain)))
}

// resolveUser returns the account or alias of that name, else that of root, else the postmaster.
// A catch-all does not count, because the output of cron jobs is for administrators.
func (d *delivery) resolveUser(v *state.View, name smtp.Address) (recipient, error) {
	for _, local := range []string{name.Local, "root"} {
		if strings.EqualFold(local, "postmaster") {
			break
		}
		a := smtp.Address{Local: local, Domain: d.domain}
		base, _, _ := a.SplitDetail("+")
		_, err := v.AccountByAddress(base.Canonical())
		if errors.Is(err, store.ErrNotFound) {
			_, err = v.Alias(base.Canonical())
		}
		if !errors.Is(err, store.ErrNotFound) {
			return recipient{[]smtp.Address{a}, !d.request.frontEnd || local == "root"}, err
		}
	}
	r := recipient{trusted: true}
	for _, p := range d.postmaster {
		a, err := smtp.ParseAddress(p.Address)
		if err != nil {
			return r, err
		}
		if !slices.Contains(r.addresses, a) {
			r.addresses = append(r.addresses, a)
		}
	}
	return r, nil
}

// complete gives a user name its domain. An external sender cannot use the site's.
func (d *delivery) complete(a smtp.Address, trusted bool) smtp.Address {
	if d.isUserName(a) {
		if a.Domain = d.domain; !trusted {
			a.Domain = d.request.Hostname
		}
	}
	return a
}

// sender returns the envelope sender.
func (d *delivery) sender(trusted bool) smtp.Address {
	if trusted && d.request.frontEnd {
		return smtp.Address{Local: "root", Domain: d.domain}
	}
	a, _ := maildrop.ParseAddress(cmp.Or(d.request.From, d.request.Login)) // fails only for the null sender
	return d.complete(a, trusted)
}
