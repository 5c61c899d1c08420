package access

import (
	"context"
	"net/netip"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
)

// maxLabelLetters bounds the names that people give to tokens and passkeys.
const maxLabelLetters = 60

// ByToken finds whose a bearer token is (RFC 6750). store.ErrDenied, store.ErrUnavailable.
func (k *Keeper) ByToken(ctx context.Context, remote netip.Addr, token string) (Login, error) {
	if strings.HasSuffix(token, sendTokenSuffix) {
		return k.bySendToken(ctx, remote, token)
	}
	return k.bySecret(ctx, tokens, remote, token)
}

// AddToken makes a bearer token, which cannot be shown again. Like an app password it outlasts a change of the password.
// store.ErrInvalid, store.ErrOverQuota.
func (k *Keeper) AddToken(ctx context.Context, account store.AccountID, label string) (id, token string, err error) {
	return k.addToken(ctx, tokens, account, label, newSecret(account))
}

func (k *Keeper) addToken(ctx context.Context, kind grantKind, account store.AccountID, label, token string) (_, _ string, err error) {
	if label, err = cleanLabel(label); err != nil {
		return "", "", err
	}
	return hash(token), token, k.change(ctx, func(v *state.View) ([]record.Change, error) {
		others, err := allTokens(v, account)
		if err != nil {
			return nil, err
		}
		if len(others) >= maxGrants {
			return nil, store.Errorf(store.ErrOverQuota, "the account already has %d tokens: revoke one first", maxGrants)
		}
		g := Grant{ID: hash(token), Label: label, Created: k.cfg.Now(), SendOnly: kind == sendTokens}
		return k.saveGrant(kind, account, grant{Grant: g}), nil
	})
}

// allTokens returns an account's full tokens, and then its send-only tokens.
func allTokens(v *state.View, account store.AccountID) ([]Grant, error) {
	full, err := tokens.grants(v, account)
	if err != nil {
		return nil, err
	}
	sendOnly, err := sendTokens.grants(v, account)
	return append(full, sendOnly...), err
}

func cleanLabel(label string) (string, error) {
	label = norm.NFC.String(strings.TrimSpace(label))
	if label == "" || utf8.RuneCountInString(label) > maxLabelLetters || strings.ContainsFunc(label, unicode.IsControl) {
		return "", store.Errorf(store.ErrInvalid, "the label must be a single line of 1 to %d characters", maxLabelLetters)
	}
	return label, nil
}
