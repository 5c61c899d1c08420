package access

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// Grant is a session or a token: a random secret that lets its bearer into an account.
type Grant struct {
	ID       string     `json:"id"`    // the hash of the secret
	Label    string     `json:"label"` // a token's name, or a session's browser
	Created  time.Time  `json:"created"`
	LastUsed time.Time  `json:"lastUsed,omitzero"` // to within noteUseEvery
	From     netip.Addr `json:"from,omitzero"`     // where it was used then
}

// grant is a Grant as its memo holds it. What it adds is for sessions.
type grant struct {
	Grant
	Stamp      string    `json:"stamp,omitempty"`
	Remembered bool      `json:"remembered,omitempty"`
	Confirmed  time.Time `json:"confirmed,omitzero"` // when the password was given again

	revision uint64
}

// grantKind is the kind of the memos.
type grantKind string

const (
	sessions grantKind = "web-session"
	tokens   grantKind = "web-token"
)

const (
	// maxGrants of each kind can an account have.
	maxGrants = 50
	// noteUseEvery keeps reading mail from being a write to the log each time.
	noteUseEvery = 10 * time.Minute
)

// hash has no salt and one round, for it is only of what cannot be guessed.
func hash(secret string) string {
	sum := sha256.Sum256([]byte(secret))
	return hex.EncodeToString(sum[:16])
}

// newSecret names its account, among whose memos it is looked for. The prefix is for programs that look for leaked secrets.
func newSecret(account store.AccountID) string {
	return fmt.Sprintf("qm_%x_%s", uint64(account), rand.Text())
}

// accountOf is 0, which no account is, for what is no secret of ours.
func accountOf(secret string) store.AccountID {
	number, _, _ := strings.Cut(strings.TrimPrefix(secret, "qm_"), "_")
	id, err := strconv.ParseUint(number, 16, 64)
	if err != nil {
		return 0
	}
	return store.AccountID(id)
}

func (k *Keeper) bySecret(ctx context.Context, kind grantKind, remote netip.Addr, secret string) (Login, error) {
	v, err := k.view(ctx)
	if err != nil {
		return Login{}, err
	}
	l, g, err := k.admit(v, kind, accountOf(secret), hash(secret))
	v.Close()
	if now := k.cfg.Now(); err == nil && now.Sub(g.LastUsed).Abs() >= noteUseEvery {
		g.LastUsed, g.From = now, remote
		ctx, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()
		// If this fails, the next request tries again. It is no reason to keep somebody from reading.
		_ = k.changeOnce(ctx, func(_ *state.View, op *storepb.ChangeMemos) error { return k.saveGrant(op, kind, l.Account, g) })
	}
	return l, err
}

// admit finds a grant that is good now.
func (k *Keeper) admit(v *state.View, kind grantKind, account store.AccountID, id string) (Login, grant, error) {
	m, err := v.Memo(account, string(kind), []byte(id))
	if err != nil {
		return Login{}, grant{}, err
	}
	if m == nil {
		return Login{}, grant{}, denied("there is no such session or token")
	}
	g, err := decodeGrant(m)
	if err != nil {
		return Login{}, grant{}, err
	}
	l, err := owner(v, account)
	switch {
	case err != nil:
		return Login{}, grant{}, err
	case kind == tokens:
		l.Token, l.Stamp = id, ""
	case k.ended(g, l):
		return Login{}, grant{}, denied("the session has ended")
	default:
		l.Session = id
	}
	return l, g, nil
}

func decodeGrant(m *storepb.Memo) (grant, error) {
	g := grant{revision: m.Revision}
	err := json.Unmarshal(m.Value, &g)
	return g, err
}

// saveGrant depends on the grant being as it was read, so that one which was ended meanwhile does not come back.
func (k *Keeper) saveGrant(op *storepb.ChangeMemos, kind grantKind, account store.AccountID, g grant) (err error) {
	c := &storepb.MemoChange{Account: uint64(account), Kind: string(kind), Key: []byte(g.ID), IfRevision: &g.revision}
	if kind == sessions {
		c.KeepMs = uint64(k.cfg.IdleTime(g.Remembered).Milliseconds())
	}
	c.Value, err = json.Marshal(g)
	op.Changes = append(op.Changes, c)
	return err
}

func (kind grantKind) remove(op *storepb.ChangeMemos, account store.AccountID, id string) {
	op.Changes = append(op.Changes, &storepb.MemoChange{Account: uint64(account), Kind: string(kind), Key: []byte(id), Remove: true})
}

// list has the last used first.
func (kind grantKind) list(v *state.View, account store.AccountID) (list []grant, err error) {
	var damage error
	err = v.EachMemo(account, string(kind), nil, func(_ []byte, m *storepb.Memo) bool {
		var g grant
		g, damage = decodeGrant(m)
		list = append(list, g)
		return damage == nil
	})
	slices.SortStableFunc(list, func(a, b grant) int { return b.LastUsed.Compare(a.LastUsed) })
	return list, errors.Join(err, damage)
}

// Revoke ends sessions and tokens by their ids. An id that none has is no error.
func (k *Keeper) Revoke(ctx context.Context, account store.AccountID, ids ...string) error {
	named := func(id string) bool { return slices.Contains(ids, id) }
	return k.change(ctx, func(v *state.View, op *storepb.ChangeMemos) error {
		return errors.Join(sessions.removeIf(v, op, account, named), tokens.removeIf(v, op, account, named))
	})
}

func (kind grantKind) removeIf(v *state.View, op *storepb.ChangeMemos, account store.AccountID, meant func(id string) bool) error {
	return v.EachMemo(account, string(kind), nil, func(id []byte, _ *storepb.Memo) bool {
		if meant(string(id)) {
			kind.remove(op, account, string(id))
		}
		return true
	})
}
