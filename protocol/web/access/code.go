package access

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/quorumail/quorumail/protocol/sasl"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

const recoveryCodes = 10

// The throttle counts by address, which does not stop somebody with many addresses from trying a million codes. So tries are counted for the
// account, too. Only who knows the password can use them up, and a new password, a passkey or a recovery code gets the owner in all the same.
const (
	triesKind    = "second-factor-tries"
	maxCodeTries = 30
	triesTime    = 24 * time.Hour
)

// forgivenKind counts, for each UTC day, the wrong codes that the owner's logins have cleared.
const forgivenKind = "second-factor-forgiven"

// ErrCodesBarred means that too many codes were wrong in a row, from whatever addresses.
var ErrCodesBarred = errors.New("too many wrong codes: use a passkey or a recovery code, or wait for a day")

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
	err = k.change(ctx, func(v *state.View, op *storepb.ChangeMemos) error {
		if _, err := factorsOf(v, t); err != nil {
			return err
		}
		m, err := v.Memo(t.Login.Account, triesKind, []byte(t.Login.Stamp))
		if err != nil {
			return err
		}
		if tries = countOf(m) + 1; tries > maxCodeTries {
			return ErrCodesBarred
		}
		op.Changes = append(op.Changes, &storepb.MemoChange{Account: uint64(t.Login.Account), Kind: triesKind, Key: []byte(t.Login.Stamp),
			Add: []int64{1}, KeepMs: uint64(triesTime.Milliseconds()), IfRevision: new(m.GetRevision())})
		return nil
	})
	return tries, err
}

func (k *Keeper) byRecoveryCode(ctx context.Context, c Client, t ticket, code string) (Step, error) {
	step, err := k.finish(ctx, c, t, func(f *factors) error {
		i := slices.IndexFunc(f.RecoveryCodes, func(stored string) bool { return sasl.MatchesRandom(stored, strings.TrimSpace(code)) })
		if i < 0 {
			return denied("the recovery code is wrong or was used")
		}
		f.RecoveryCodes = slices.Delete(f.RecoveryCodes, i, i+1)
		return nil
	})
	if err == nil {
		k.cfg.Tell(ctx, t.Login, RecoveryCodeUsed)
	}
	return step, err
}

// finish makes a session, in one command with what spend notes of the factor that was used.
func (k *Keeper) finish(ctx context.Context, c Client, t ticket, spend func(*factors) error) (step Step, err error) {
	err = k.change(ctx, func(v *state.View, op *storepb.ChangeMemos) error {
		f, err := factorsOf(v, t)
		if err != nil {
			return err
		}
		lastStep := f.LastStep // changes only when a code of the authenticator app is spent
		if err := spend(f); err != nil {
			return err
		}
		if step, err = k.openSession(v, op, t.Login, c); err != nil {
			return err
		}
		if err := k.forgiveTries(v, op, t.Login, f.LastStep != lastStep); err != nil {
			return err
		}
		return f.save(op)
	})
	return step, err
}

// forgiveTries adds to a login's command the clearing of wrong codes. It clears at most
// maxCodeTries a day, or each login of the owner would give a guesser new tries. counted says that
// the login itself was counted as a try.
func (k *Keeper) forgiveTries(v *state.View, op *storepb.ChangeMemos, l Login, counted bool) error {
	tries, err := v.Memo(l.Account, triesKind, []byte(l.Stamp))
	if err != nil || tries == nil {
		return err
	}
	today := []byte(k.cfg.Now().UTC().Format(time.DateOnly))
	forgiven, err := v.Memo(l.Account, forgivenKind, today)
	if err != nil {
		return err
	}
	wrong, keepMs := countOf(tries), uint64(triesTime.Milliseconds())
	if counted {
		wrong--
	}
	cleared := min(wrong, maxCodeTries-countOf(forgiven))
	op.Changes = append(op.Changes, &storepb.MemoChange{Account: uint64(l.Account), Kind: triesKind, Key: []byte(l.Stamp),
		Remove: cleared == wrong, Add: []int64{wrong - cleared - countOf(tries)}, KeepMs: keepMs})
	if cleared > 0 {
		op.Changes = append(op.Changes, &storepb.MemoChange{Account: uint64(l.Account), Kind: forgivenKind, Key: today, Add: []int64{cleared}, KeepMs: keepMs})
	}
	return nil
}

// countOf returns the first count of a memo, or 0 if there is none.
func countOf(m *storepb.Memo) int64 {
	if len(m.GetCounts()) == 0 {
		return 0
	}
	return int64(m.Counts[0])
}

// RenewRecoveryCodes replaces the recovery codes. They cannot be shown again. store.ErrInvalid without a second factor.
func (k *Keeper) RenewRecoveryCodes(ctx context.Context, account store.AccountID) ([]string, error) {
	codes, hashes := make([]string, recoveryCodes), make([]string, recoveryCodes)
	for i := range codes {
		codes[i] = sasl.NewAppPassword()
		hashes[i] = sasl.HashRandom(codes[i])
	}
	return codes, k.change(ctx, func(v *state.View, op *storepb.ChangeMemos) error {
		f, err := loadFactors(v, account)
		if err != nil {
			return err
		}
		if !f.on() {
			return fmt.Errorf("recovery codes are for accounts with a second factor: %w", store.ErrInvalid)
		}
		f.RecoveryCodes = hashes
		return f.save(op)
	})
}

// cleanCode drops what apps show between the digits.
func cleanCode(code string) string {
	return strings.Join(strings.FieldsFunc(code, func(r rune) bool { return r == '-' || unicode.IsSpace(r) }), "")
}
