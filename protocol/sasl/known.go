package sasl

import (
	"fmt"
	"net/netip"
	"time"

	"github.com/quorumail/quorumail/internal/ratelimit"
	"github.com/quorumail/quorumail/protocol/sharedcount"
)

// KnownKind is the kind of the batches of accounts that logged in (sharedcount.Kind). Their entries are keys of pairs.
const KnownKind = 4

const (
	knownEntryBytes = 16
	knownFor        = 30 * 24 * time.Hour // a login speaks for its pair so long
	knownAgain      = 10 * time.Minute    // a pair that goes on logging in is told to the others again: one of them may have been started since
)

// knownLogins are the pairs of address prefix and account that logged in not long ago. Who shares an address with guessers, as in an office behind one
// router, must not wait for them. Its fields are guarded by Throttle.mu.
type knownLogins struct {
	limit    int
	seen     map[throttleKey]knownLogin
	dirty    map[throttleKey]struct{} // what ExportKnown has to tell
	exchange *sharedcount.Exchange
}

type knownLogin struct {
	last  time.Time // the last login
	told  time.Time // when the other nodes were to be told of one
	right uint64    // digest of the password that was right last; 0: not known, or wrong since. Of this node only.
}

func newKnownLogins(limit int) *knownLogins {
	return &knownLogins{limit: limit, seen: map[throttleKey]knownLogin{}, dirty: map[throttleKey]struct{}{}, exchange: sharedcount.NewExchange(KnownKind, knownEntryBytes)}
}

func (k *knownLogins) has(pair throttleKey, now time.Time) bool {
	l, ok := k.seen[pair]
	return ok && now.Sub(l.last) < knownFor
}

func (k *knownLogins) password(pair throttleKey) uint64 { return k.seen[pair].right }

// succeeded notes a login at this node.
func (k *knownLogins) succeeded(pair throttleKey, password uint64, now time.Time) {
	l := k.seen[pair]
	l.last = now
	if password != 0 {
		l.right = password
	}
	if now.Sub(l.told) >= knownAgain {
		l.told = now
		k.dirty[pair] = struct{}{}
	}
	k.put(pair, l)
}

// heard notes a login at another node, which has told all others.
func (k *knownLogins) heard(pair throttleKey, now time.Time) {
	l := k.seen[pair]
	l.last, l.told = now, now
	k.put(pair, l)
}

// failed forgets a password that is right no longer.
func (k *knownLogins) failed(pair throttleKey, password uint64) {
	if l, ok := k.seen[pair]; ok && l.right == password {
		l.right = 0
		k.seen[pair] = l
	}
}

func (k *knownLogins) put(pair throttleKey, l knownLogin) {
	if _, ok := k.seen[pair]; !ok && len(k.seen) >= k.limit {
		k.evict()
	}
	k.seen[pair] = l
}

// evict drops the oldest of a few, in the random order of a map.
func (k *knownLogins) evict() {
	var victim throttleKey
	var oldest time.Time
	n := 0
	for pair, l := range k.seen {
		if n == 0 || l.last.Before(oldest) {
			victim, oldest = pair, l.last
		}
		if n++; n == evictSample {
			break
		}
	}
	delete(k.seen, victim)
	delete(k.dirty, victim)
}

// LoggedIn notes a login that forgives no failure, because it does not show that the client knows the password which may have been guessed at.
func (t *Throttle) LoggedIn(remote netip.Addr, account string) {
	pair := keyOf('p', ratelimit.Network(remote), account)
	t.mu.Lock()
	defer t.mu.Unlock()
	t.known.succeeded(pair, 0, t.now())
}

// KnownAndFailing tells whether an account has both logged in and failed to from an address lately.
func (t *Throttle) KnownAndFailing(remote netip.Addr, account string) bool {
	pair := keyOf('p', ratelimit.Network(remote), account)
	t.mu.Lock()
	defer t.mu.Unlock()
	now := t.now()
	return t.known.has(pair, now) && t.entries[pair].failedLately(now)
}

// ExportKnown returns who logged in here, as a batch of at most maxBytes for the other nodes, or nil when there is nothing to tell. It is called as
// Export is.
func (t *Throttle) ExportKnown(maxBytes int) []byte {
	t.mu.Lock()
	defer t.mu.Unlock()
	k := t.known
	room := min(k.exchange.Room(maxBytes), len(k.dirty))
	if room < 1 {
		return nil
	}
	b := k.exchange.Begin(room)
	for pair := range k.dirty {
		if room--; room < 0 {
			break
		}
		b = append(b, pair[:]...)
		delete(k.dirty, pair)
	}
	return b
}

// ImportKnown takes who logged in at another node. Errors wrap ErrBatch.
func (t *Throttle) ImportKnown(batch []byte) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	entries, err := t.known.exchange.Take(batch)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrBatch, err)
	}
	for now := t.now(); len(entries) > 0; entries = entries[knownEntryBytes:] {
		t.known.heard(throttleKey(entries[:knownEntryBytes]), now)
	}
	return nil
}
