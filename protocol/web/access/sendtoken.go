package access

import (
	"context"
	"errors"
	"net/netip"

	"github.com/quorumail/quorumail/store"
)

// SendTokenMemos is the kind of the memos that hold send-only tokens.
const SendTokenMemos = string(sendTokens)

// sendTokenSuffix tells in which table to look for a token. It is part of the hashed secret.
const sendTokenSuffix = "_send"

type sendingKey struct{}

// ForSending returns a context in which ByToken also accepts send-only tokens.
func ForSending(ctx context.Context) context.Context {
	return context.WithValue(ctx, sendingKey{}, true)
}

// AddSendToken is AddToken for a token that can send mail and nothing else. It returns ErrUpgrading
// while the cluster may have older nodes, on which "account secure" would miss the token.
func (k *Keeper) AddSendToken(ctx context.Context, account store.AccountID, label string) (id, token string, err error) {
	v, err := k.view(ctx)
	if err != nil {
		return "", "", err
	}
	defer v.Close()
	cluster, err := v.Cluster()
	if err != nil {
		return "", "", err
	}
	if cluster.GetVersion() < store.FormatGuards {
		return "", "", ErrUpgrading
	}
	if _, err := passwordHolder(v, account); errors.Is(err, store.ErrDenied) {
		return "", "", store.Errorf(store.ErrInvalid, "the token would not work: %v", err)
	}
	return k.addToken(ctx, sendTokens, account, label, newSecret(account)+sendTokenSuffix)
}

func (k *Keeper) bySendToken(ctx context.Context, remote netip.Addr, token string) (Login, error) {
	if ctx.Value(sendingKey{}) == nil {
		return Login{}, denied("a send-only token is valid only for the send API")
	}
	return k.bySecret(ctx, sendTokens, remote, token)
}
