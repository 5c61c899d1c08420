package ldapsource

import (
	"context"
	"sync"
	"time"

	"github.com/quorumail/quorumail/ops/internal/logincache"
	"github.com/quorumail/quorumail/protocol/web/access"
	"github.com/quorumail/quorumail/store"
)

// passwordVersions is one reading of a directory, which replaces the binds of a failed node's users.
type passwordVersions struct {
	mu      sync.Mutex
	read    time.Time
	byEntry map[string]string // of the users who are neither disabled nor locked out
}

// sharedAs binds a shared digest to the cached password, so that whatever ends one ends the other.
func (l *login) sharedAs(hash string) logincache.Credential {
	return logincache.Credential{Account: store.AccountID(l.account.Id), Stamp: access.Stamp(l.placeholder), Hash: hash}
}

// failsOver reports whether the login needs no bind: the user's node has failed, and the password
// has not changed since the directory accepted it. Other logins do bind, because only a bind shows
// an expired password or logon hours.
func (l *login) failsOver(ctx context.Context) bool {
	if _, down := l.src.client.Failing(); down || l.version == "" || !l.cfg.Shared.Displaced(ctx, store.AccountID(l.account.Id)) {
		return false
	}
	v := &l.src.versions
	v.mu.Lock()
	defer v.mu.Unlock()
	if now := l.cfg.Now(); now.Sub(v.read) >= trustAccepted {
		v.read, v.byEntry = now, l.src.readVersions(ctx)
	}
	return v.byEntry[l.account.Source.Entry] == l.version
}

// readVersions returns the users that it could read in time. The others have to bind.
func (src *source) readVersions(ctx context.Context) map[string]string {
	// Other logins wait for the result. It is cancelled, because a deadline marks the server as down.
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	defer time.AfterFunc(readVersionsTimeout, cancel).Stop()
	listing, _ := src.client.Read(ctx)
	versions := map[string]string{}
	for _, p := range listing.People {
		if p.Disabled == "" && !p.LockedOut {
			versions[p.ID] = passwordVersion(p)
		}
	}
	return versions
}

const readVersionsTimeout = 5 * time.Second
