package access

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/quorumail/quorumail/protocol/sasl"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
)

const recoveryCodes = 10

// The throttle counts by address, which does not stop somebody with many addresses from trying a million codes. So tries are counted for the
// account, too. Only who knows the password can use them up, and a new password, a passkey or a recovery code gets the owner in all the same.
const (
	maxCodeTries = 30
	triesTime    = 24 * time.Hour
)

var (
	// codeTries counts the codes that were tried, by password stamp.
	codeTries = record.DeclareStrings("second-factor-tries", record.OfAccount, record.Transient).Expiring(triesTime)
	// forgivenTries counts the wrong codes that the owner's logins have cleared, by UTC day.
	forgivenTries = record.DeclareStrings("second-factor-forgiven", record.OfAccount, record.Transient).Expiring(triesTime)
)

// Tables lists the tables of this package.
var Tables = record.Tables{codeTries, forgivenTries, revokedSessions, factorTable, Obligations, recoveryAddresses, verifications, resetLinks,
	sessions.table(), tokens.table(), sendTokens.table(), record.DeclareStrings(eventKind, record.OfAccount, record.Transient)}

// ErrCodesBarred means that too many codes were wrong in a row, from whatever addresses.
var ErrCodesBarred = errors.New("too many wrong codes: use a passkey or a recovery code, or try again in 24 hours")

// LogInByCode ends a login with a code of the authenticator app, or a recovery code. store.ErrDenied, store.ErrTooMany, ErrExpired, ErrCodesBarred.
func (k *Keeper) LogInByCode(ctx context.Context, c Client, ticketText, code string) (step Step, err error) {
	t, err := k.readTicket(ticketText, forSecondFactor)
	if err != nil {
		return Step{}, err
	}
	err = k.cfg.Directory.TrySecondFactor(c.Remote, t.Login.Address, func() (err error) {
		if digits := cleanCode(code); len(digits) == totpDigits {
			step, err = k.byTOTP(ctx, c, t, digits)
		} else {
			step, err = k.byRecoveryCode(ctx, c, t, code)
		}
		return err
	})
	return step, err
}

func (k *Keeper) byTOTP(ctx context.Context, c Client, t ticket, code string) (Step, error) {
	tries, err := k.countTry(ctx, t)
	if err != nil {
		return Step{}, err
	}
	step, err := k.finish(ctx, c, t, func(f *factors) error { return k.spendTOTP(f, code) })
	if err != nil && tries == maxCodeTries {
		k.cfg.Tell(ctx, t.Login, CodesGuessed)
	}
	return step, err
}

// countTry comes before the look at a code, so that tries at the same moment cannot slip through.
func (k *Keeper) countTry(ctx context.Context, t ticket) (tries int64, err error) {
	err = k.change(ctx, func(v *state.View) ([]record.Change, error) {
		if _, err := factorsOf(v, t); err != nil {
			return nil, err
		}
		row, err := codeTries.Get(v, t.Login.Account, t.Login.Stamp)
		if err != nil {
			return nil, err
		}
		if tries = row.Count() + 1; tries > maxCodeTries {
			return nil, ErrCodesBarred
		}
		return []record.Change{codeTries.Save(row).Add(1)}, nil
	})
	return tries, err
}

func (k *Keeper) byRecoveryCode(ctx context.Context, c Client, t ticket, code string) (Step, error) {
	step, err := k.finish(ctx, c, t, func(f *factors) error {
		i := slices.IndexFunc(f.RecoveryCodes, func(stored string) bool { return sasl.MatchesRandom(stored, strings.TrimSpace(code)) })
		if i < 0 {
			return denied("the recovery code is wrong or already used")
		}
		f.RecoveryCodes = slices.Delete(f.RecoveryCodes, i, i+1)
		return nil
	})
	if err == nil {
		k.cfg.Tell(ctx, t.Login, RecoveryCodeUsed)
	}
	return step, err
}

// finish concludes a login, in one command with what spend notes of the factor that was used.
func (k *Keeper) finish(ctx context.Context, c Client, t ticket, spend func(*factors) error) (step Step, err error) {
	err = k.change(ctx, func(v *state.View) ([]record.Change, error) {
		f, err := factorsOf(v, t)
		if err != nil {
			return nil, err
		}
		lastStep := f.LastStep // changes only when a code of the authenticator app is spent
		if err := spend(f); err != nil {
			return nil, err
		}
		var opened []record.Change
		t.SecondFactor = true
		if step, opened, err = k.conclude(v, t, c); err != nil {
			return nil, err
		}
		forgiven, err := k.forgiveTries(v, t.Login, f.LastStep != lastStep)
		return append(slices.Concat(opened, forgiven), f.save()), err
	})
	return step, err
}

// forgiveTries returns the changes that clear wrong codes at a login. It clears at most
// maxCodeTries a day, or each login of the owner would give a guesser new tries. counted says that
// the login itself was counted as a try.
func (k *Keeper) forgiveTries(v *state.View, l Login, counted bool) ([]record.Change, error) {
	tries, err := codeTries.Get(v, l.Account, l.Stamp)
	if err != nil || !tries.Exists() {
		return nil, err
	}
	today := k.cfg.Now().UTC().Format(time.DateOnly)
	forgiven, err := forgivenTries.Get(v, l.Account, today)
	if err != nil {
		return nil, err
	}
	wrong := tries.Count()
	if counted {
		wrong--
	}
	cleared := min(wrong, maxCodeTries-forgiven.Count())
	changes := []record.Change{codeTries.Delete(l.Account, l.Stamp)}
	if cleared != wrong {
		changes[0] = codeTries.Put(l.Account, l.Stamp, "").Add(wrong - cleared - tries.Count())
	}
	if cleared > 0 {
		changes = append(changes, forgivenTries.Put(l.Account, today, "").Add(cleared))
	}
	return changes, nil
}

// RenewRecoveryCodes replaces the recovery codes. They cannot be shown again. store.ErrInvalid without a second factor.
func (k *Keeper) RenewRecoveryCodes(ctx context.Context, account store.AccountID) ([]string, error) {
	codes, hashes := newRecoveryCodes()
	return codes, k.change(ctx, func(v *state.View) ([]record.Change, error) {
		f, err := loadFactors(v, account)
		if err != nil {
			return nil, err
		}
		if !f.on() {
			return nil, store.Errorf(store.ErrInvalid, "recovery codes require two-factor authentication")
		}
		f.RecoveryCodes = hashes
		return []record.Change{f.save()}, nil
	})
}

func newRecoveryCodes() (codes, hashes []string) {
	codes, hashes = make([]string, recoveryCodes), make([]string, recoveryCodes)
	for i := range codes {
		codes[i] = sasl.NewAppPassword()
		hashes[i] = sasl.HashRandom(codes[i])
	}
	return codes, hashes
}

// cleanCode drops what apps show between the digits.
func cleanCode(code string) string {
	return strings.Join(strings.FieldsFunc(code, func(r rune) bool { return r == '-' || unicode.IsSpace(r) }), "")
}
