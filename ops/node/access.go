package node

import (
	"context"
	"crypto/hkdf"
	"crypto/sha256"
	"errors"
	"fmt"
	"time"

	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/node/internal/accesspath"
	"github.com/quorumail/quorumail/ops/seal"
	"github.com/quorumail/quorumail/protocol/web/access"
	"github.com/quorumail/quorumail/protocol/web/selfservice"
	"github.com/quorumail/quorumail/queue/dsn"
	"github.com/quorumail/quorumail/queue/letter"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// newAccess makes the keeper of sessions, tokens and second factors. It goes by the time of most nodes: a wrong clock here would refuse every code.
func (n *node) newAccess() *access.Keeper {
	return access.New(access.Config{Store: n.replica, Directory: n.directory.WebAuth(), Sealer: &n.keys.sealer, TicketKey: n.keys.ticketKey,
		IdleTime: n.sessionIdleTime, Tell: n.tellOwner, Now: func() time.Time { return n.member.now() }})
}

func (n *node) selfService() selfservice.Service {
	return selfservice.Service{Access: n.access, Passwords: n.directory.SelfService(), Scripts: n.scripts, Setup: n.clientSetup(),
		AccessPaths:       n.accessPaths(),
		MinPasswordLength: func() int { return config.AuthMinPasswordLength.From(n.directory.Lookup) }}
}

// accessPaths returns the list of all ways into an account. The list has no state of its own.
func (n *node) accessPaths() *accesspath.List {
	return &accesspath.List{Store: n.replica, Directory: n.directory, Access: n.access, Scripts: n.scripts, Logger: n.log}
}

// endAccess is directory.Config.EndAccess.
func (n *node) endAccess(ctx context.Context, a *storepb.Account, removing bool) error {
	if removing {
		return n.accessPaths().EndFor(ctx, a, accesspath.Removal)
	}
	return n.accessPaths().EndFor(ctx, a, accesspath.Suspension)
}

func (n *node) sessionIdleTime(remembered bool) time.Duration {
	if remembered {
		return config.WebRememberedSessionIdle.From(n.directory.Lookup)
	}
	return config.WebSessionIdle.From(n.directory.Lookup)
}

// ticketKey comes from the one key that is in no backup.
func (k *clusterKeys) ticketKey() ([]byte, error) {
	secret := k.sealer.FileContent()
	if secret == nil {
		return nil, fmt.Errorf("%w: %w", seal.ErrNoKey, store.ErrUnavailable)
	}
	return hkdf.Key(sha256.New, secret, nil, "quorumail login tickets 1", sha256.Size)
}

// tellOwner goes on when the client hangs up, or an intruder could keep the letter back.
func (n *node) tellOwner(ctx context.Context, l access.Login, e access.Event) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 10*time.Second)
	defer cancel()
	what, _ := e.Letter(string(dsn.English), l.Address)
	n.log.Info("the way into an account has changed", "pkg", "node", "account", l.Address, "what", what)
	err := n.mailflow.letters().Send(ctx, letter.Letter{To: []state.Recipient{{Account: l.Account, Address: l.Address}}, Memo: e.Memo(l),
		Text: func(language dsn.Language) (string, string) { return e.Letter(string(language), l.Address) }})
	if err != nil && !errors.Is(err, store.ErrConflict) {
		n.log.Warn("tell the owner of an account", "pkg", "node", "account", l.Address, "err", err)
	}
}
