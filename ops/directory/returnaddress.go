package directory

import (
	"crypto/hkdf"
	"crypto/sha256"
	"errors"
	"fmt"

	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/protocol/smtp/smtpd"
	"github.com/quorumail/quorumail/protocol/srs"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
)

// ReturnAddress is the envelope sender with which mail leaves that an address of this site passes on to another system. That system asks the
// sender's domain which machines may send for it (SPF), and a stranger's does not name ours: so it becomes one of ours, from which bounces
// find back (package srs). Senders of our own domains and the null sender stay.
func (d *Directory) ReturnAddress(sender smtp.Address, passedBy string) (smtp.Address, error) {
	if sender.IsNull() || !config.DeliverySRS.From(d.Lookup) {
		return sender, nil
	}
	by, err := smtp.ParseAddress(passedBy)
	if err != nil {
		return smtp.Address{}, fmt.Errorf("parse the forwarding address: %w", err)
	}
	known := false
	err = d.local(func(v *state.View) error {
		_, err := v.Domain(sender.Domain)
		if errors.Is(err, store.ErrNotFound) {
			_, err = v.Domain(by.Domain)
			known = err == nil
		}
		return store.IgnoreNotFound(err)
	})
	if err != nil || !known { // ours, or no domain is to which bounces could come
		return sender, err
	}
	key, err := d.returnKey()
	if err != nil {
		return smtp.Address{}, err
	}
	a, err := key.Forward(sender, by.Domain, d.cfg.Now())
	if errors.Is(err, srs.ErrLength) {
		return sender, nil // it may pass as it is; with no sender, nobody would hear that it did not
	}
	return a, err
}

// returnKey is the same at all nodes, as SaltKey is.
func (d *Directory) returnKey() (srs.Key, error) {
	secret, err := d.saltKey()
	if err != nil {
		return nil, fmt.Errorf("read the SRS key: %w", unavailable(err))
	}
	return hkdf.Key(sha256.New, secret, nil, "quorumail return addresses 1", sha256.Size)
}

// returned lists who gets a bounce that came to a return address of ours: who sent the message that was passed on.
func (d *Directory) returned(v *state.View, address smtp.Address) ([]state.Recipient, error) {
	key, err := d.returnKey()
	if err != nil {
		return nil, err
	}
	sender, err := key.Reverse(address, d.cfg.Now())
	switch {
	case errors.Is(err, srs.ErrExpired):
		return nil, smtpd.ErrReturnExpired
	case err != nil:
		return nil, smtpd.ErrReturnForged
	}
	if _, err := v.Domain(sender.Domain); !errors.Is(err, store.ErrNotFound) { // it became ours meanwhile
		if err != nil {
			return nil, err
		}
		return v.Resolve(sender.Canonical())
	}
	return []state.Recipient{{Address: sender.String(), Remote: true}}, nil
}
