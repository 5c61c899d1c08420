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
func (k *Keeper) countTry(ctx context.Context, t ticket) (tries uint64, err error) {
	err = k.change(ctx, func(v *state.View, op *storepb.ChangeMemos) error {
		if _, err := factorsOf(v, t); err != nil {
			return err
		}
		m, err := v.Memo(t.Login.Account, triesKind, []byte(t.Login.Stamp))
		if err != nil {
			return err
		}
		if tries = 1; len(m.GetCounts()) > 0 {
			tries += m.Counts[0]
		}
		if tries > maxCodeTries {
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
		if err := spend(f); err != nil {
			return err
		}
		if step, err = k.openSession(v, op, t.Login, c); err != nil {
			return err
		}
		op.Changes = append(op.Changes, &storepb.MemoChange{Account: uint64(t.Login.Account), Kind: triesKind, Key: []byte(t.Login.Stamp), Remove: true})
		return f.save(op)
	})
	return step, err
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
