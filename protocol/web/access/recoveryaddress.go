package access

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"errors"
	"fmt"
	"math/big"
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
)

// Recovery configures password resets by a recovery address. All fields are required.
type Recovery struct {
	// Enabled reports whether the site allows it.
	Enabled func() bool
	// IsAdministrator reports whether an account has a role. Such an account cannot use it.
	IsAdministrator func(*state.View, store.AccountID) (bool, error)
	// WebmailURL returns the configured address of webmail, such as "https://mail.example.org".
	// A link is never built from a request's Host header, which its sender chooses.
	WebmailURL func() string
	// Send sends a message in the same command as a change. On store.ErrConflict, nothing is sent.
	Send func(ctx context.Context, to state.Recipient, subject, body i18n.Message, with record.Change) error
	// Failed reports a reset link that could not be sent.
	Failed func(address string, err error)
}

const (
	verificationTime     = 30 * time.Minute
	maxVerificationTries = 5
	// maxVerificationsPerDay bounds the mail that one account can cause to addresses of its choice.
	maxVerificationsPerDay = 5
)

var (
	// ErrRecoveryUnavailable means that the site or the account cannot use a recovery address.
	ErrRecoveryUnavailable = errors.New("password recovery is not available for this account")
	// ErrRecoveryAddress means that an address cannot be a recovery address.
	ErrRecoveryAddress = errors.New("the recovery address must be a valid address of one personal mailbox other than this account")
	// ErrTooManyVerifications means that the day's verification codes are used up.
	ErrTooManyVerifications = errors.New("too many verification codes were sent: try again tomorrow")
)

// recoveryAddress is where reset links are sent.
type recoveryAddress struct {
	Address string `json:"address"`
	// Holder is the local account that had the address when it was verified; 0 if it is external.
	Holder store.AccountID `json:"holder,omitempty"`
}

// verification is a recovery address whose code has not been entered yet.
type verification struct {
	recoveryAddress
	Code  string      `json:"code,omitempty"` // a hash
	Stamp string      `json:"stamp,omitempty"`
	Tries int         `json:"tries,omitempty"`
	Sent  []time.Time `json:"sent"` // the codes of the last day, this one last
}

var (
	recoveryAddresses = record.Declare[recoveryAddress]("recovery-address", record.OfAccount, record.Credential)
	verifications     = record.Declare[verification]("recovery-verification", record.OfAccount, record.Transient).Expiring(24 * time.Hour)
)

// RecoveryStatus describes an account's recovery address to its owner.
type RecoveryStatus struct {
	Address   string `json:"address,omitempty"`
	Available bool   `json:"available"` // the account can use a recovery address now
}

// RecoveryAddress returns an account's verified recovery address, or "".
func RecoveryAddress(v *state.View, account store.AccountID) (string, error) {
	row, err := recoveryAddresses.Get(v, account, "")
	return row.Value.Address, err
}

// RecoveryHolder returns the account of this site that gets an account's reset links, or 0.
func RecoveryHolder(v *state.View, account store.AccountID) (store.AccountID, error) {
	row, err := recoveryAddresses.Get(v, account, "")
	return row.Value.Holder, err
}

// RecoveryStatus returns the state of an account's recovery address.
func (k *Keeper) RecoveryStatus(ctx context.Context, account store.AccountID) (s RecoveryStatus, err error) {
	v, err := k.view(ctx)
	if err != nil {
		return s, err
	}
	defer v.Close()
	if _, err = k.recoverable(v, account); err != nil && !errors.Is(err, ErrRecoveryUnavailable) {
		return s, err
	}
	s.Available = err == nil
	s.Address, err = RecoveryAddress(v, account)
	return s, err
}

// RecoveryEnabled reports whether the site offers password recovery. It waits for data format 9,
// because "account secure" on an older node would leave the recovery address in place.
func (k *Keeper) RecoveryEnabled() bool {
	if k.cfg.Recovery == nil || !k.cfg.Recovery.Enabled() {
		return false
	}
	v := k.cfg.Store.View()
	defer v.Close()
	cluster, err := v.Cluster()
	return err == nil && cluster.GetVersion() >= store.FormatPasswordReset
}

// recoverable returns the login of an account that may use a recovery address now, or
// ErrRecoveryUnavailable.
func (k *Keeper) recoverable(v *state.View, account store.AccountID) (Login, error) {
	if !k.RecoveryEnabled() {
		return Login{}, ErrRecoveryUnavailable
	}
	a, password, err := ownPassword(v, account)
	if errors.Is(err, store.ErrDenied) || a.GetSource() != nil || a.GetShared() != "" {
		return Login{}, ErrRecoveryUnavailable
	}
	if err != nil {
		return Login{}, err
	}
	administrator, err := k.cfg.Recovery.IsAdministrator(v, account)
	if administrator {
		return Login{}, ErrRecoveryUnavailable
	}
	return Login{Account: account, Address: a.GetAddress(), Stamp: Stamp(password)}, err
}

// recoveryRecipient returns who gets the mail for a recovery address of an account. A local
// address must lead to exactly one other personal account, so that a team never gets a reset link.
func recoveryRecipient(v *state.View, account store.AccountID, text string) (state.Recipient, error) {
	a, err := smtp.ParseAddress(strings.TrimSpace(text))
	if err != nil || !strings.Contains(a.Domain, ".") || strings.HasPrefix(a.Domain, "[") {
		return state.Recipient{}, ErrRecoveryAddress
	}
	if _, err := v.Domain(smtp.DomainOf(a.Canonical())); err != nil {
		return state.Recipient{Address: a.String(), Remote: true}, store.IgnoreNotFound(err)
	}
	list, err := v.Resolve(a.Canonical())
	if store.IgnoreNotFound(err) != nil {
		return state.Recipient{}, err
	}
	if len(list) != 1 || list[0].Remote || list[0].Account == account {
		return state.Recipient{}, ErrRecoveryAddress
	}
	holder, err := v.Account(list[0].Account)
	if holder.GetShared() != "" {
		return state.Recipient{}, ErrRecoveryAddress
	}
	return state.Recipient{Account: list[0].Account, Address: a.Canonical()}, err
}

// BeginRecoveryAddress sends a verification code to an address. The account's current recovery
// address stays until the code is entered.
func (k *Keeper) BeginRecoveryAddress(ctx context.Context, l Login, address string) error {
	number, err := rand.Int(rand.Reader, big.NewInt(100_000_000))
	if err != nil {
		return err
	}
	code := fmt.Sprintf("%08d", number)
	return k.sendWith(ctx, func(v *state.View) (*recoveryMail, error) {
		own, err := k.recoverable(v, l.Account)
		if err != nil {
			return nil, err
		}
		to, err := recoveryRecipient(v, l.Account, address)
		if err != nil {
			return nil, err
		}
		row, err := verifications.Get(v, l.Account, "")
		if err != nil {
			return nil, err
		}
		now := k.cfg.Now()
		sent := slices.DeleteFunc(row.Value.Sent, func(t time.Time) bool { return now.Sub(t) > verifications.TTL })
		if len(sent) >= maxVerificationsPerDay {
			return nil, ErrTooManyVerifications
		}
		row.Value = verification{recoveryAddress: recoveryAddress{to.Address, to.Account}, Code: hash(code), Stamp: own.Stamp, Sent: append(sent, now)}
		return &recoveryMail{to: to, change: verifications.Save(row),
			subject: i18n.New("recovery.verify-subject", "Verify your recovery address"),
			body: i18n.New("recovery.verify-body", "To make this address the recovery address of %s, enter this code in webmail within 30 minutes:\n\n"+
				"%s\n\nIf you did not ask for this, ignore this message and do not give the code to anyone.\n", own.Address, code)}, nil
	})
}

// VerifyRecoveryAddress makes the address to which the code was sent the account's recovery
// address, and tells the owner. Errors: store.ErrDenied for a wrong code, ErrExpired.
func (k *Keeper) VerifyRecoveryAddress(ctx context.Context, l Login, code string) error {
	return k.Telling(ctx, l, RecoveryAddressChanged, func(ctx context.Context) error {
		var right bool
		err := k.change(ctx, func(v *state.View) ([]record.Change, error) {
			row, err := k.openVerification(v, l.Account)
			if err != nil {
				return nil, err
			}
			// The try is counted in the command that decides it, so parallel tries gain nothing.
			row.Value.Tries++
			if right = subtle.ConstantTimeCompare([]byte(hash(cleanCode(code))), []byte(row.Value.Code)) == 1; !right {
				return []record.Change{verifications.Save(row)}, nil
			}
			row.Value.Code = ""
			return []record.Change{verifications.Save(row), recoveryAddresses.Put(l.Account, "", row.Value.recoveryAddress)}, nil
		})
		if err == nil && !right {
			return denied("the verification code is wrong")
		}
		return err
	})
}

// openVerification returns the verification whose code may be entered now, or ErrExpired.
func (k *Keeper) openVerification(v *state.View, account store.AccountID) (row record.Row[verification], err error) {
	own, err := k.recoverable(v, account)
	if err != nil {
		return row, err
	}
	if row, err = verifications.Get(v, account, ""); err != nil {
		return row, err
	}
	if p := row.Value; p.Code == "" || p.Stamp != own.Stamp || p.Tries >= maxVerificationTries ||
		k.cfg.Now().Sub(p.Sent[len(p.Sent)-1]) > verificationTime {
		return row, ErrExpired
	}
	return row, nil
}

// RemoveRecoveryAddress removes an account's recovery address, which ends the links that were sent
// to it. It succeeds if there is none.
func (k *Keeper) RemoveRecoveryAddress(ctx context.Context, account store.AccountID) error {
	return k.change(ctx, func(*state.View) ([]record.Change, error) {
		return []record.Change{recoveryAddresses.Delete(account, "")}, nil
	})
}

// recoveryMail is a message to a recovery address, with the change that records it.
type recoveryMail struct {
	to            state.Recipient
	subject, body i18n.Message
	change        record.Change
}

// sendWith sends the message that write derives from the latest state, if it returns one. It starts
// again if the record has changed in the meantime.
func (k *Keeper) sendWith(ctx context.Context, write func(*state.View) (*recoveryMail, error)) error {
	return record.Retry(ctx, func() error {
		v, err := k.view(ctx)
		if err != nil {
			return err
		}
		m, err := write(v)
		if v.Close(); m == nil || err != nil {
			return err
		}
		return k.cfg.Recovery.Send(ctx, m.to, m.subject, m.body, m.change)
	})
}
