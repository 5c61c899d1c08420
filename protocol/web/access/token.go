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
	return k.bySecret(ctx, tokens, remote, token)
}

// AddToken makes a bearer token, which cannot be shown again. Like an app password it outlasts a change of the password.
// store.ErrInvalid, store.ErrOverQuota.
func (k *Keeper) AddToken(ctx context.Context, account store.AccountID, label string) (id, token string, err error) {
	if label, err = cleanLabel(label); err != nil {
		return "", "", err
	}
	token = newSecret(account)
	return hash(token), token, k.change(ctx, func(v *state.View) ([]record.Change, error) {
		others, err := tokens.list(v, account)
		if err != nil {
			return nil, err
		}
		if len(others) >= maxGrants {
			return nil, store.Errorf(store.ErrOverQuota, "the account already has %d tokens: revoke one first", maxGrants)
		}
		return k.saveGrant(tokens, account, grant{Grant: Grant{ID: hash(token), Label: label, Created: k.cfg.Now()}}), nil
	})
}

func cleanLabel(label string) (string, error) {
	label = norm.NFC.String(strings.TrimSpace(label))
	if label == "" || utf8.RuneCountInString(label) > maxLabelLetters || strings.ContainsFunc(label, unicode.IsControl) {
		return "", store.Errorf(store.ErrInvalid, "the label must be a single line of 1 to %d characters", maxLabelLetters)
	}
	return label, nil
}
