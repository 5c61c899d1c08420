package sasl

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"math"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/quorumail/quorumail/internal/ratelimit"
	"github.com/quorumail/quorumail/protocol/sharedcount"
)

// How failures turn into delays.
const (
	firstDelay   = time.Second // doubled with each further failure
	halfLife     = time.Hour   // of a failure's weight
	maxScore     = 1000        // so that what was heaped up decays within hours
	repeatWeight = 0.1         // of a password that failed here just before: a forgotten device, not a guess
	prefixFactor = 10          // an address may fail this many times more often over all accounts than for one
	newcomerWait = time.Minute // the longest delay that an address's failures mean for an account without failures of its own from there
	maxInFlight  = 100         // tries of one address for one account at once
	fewInFlight  = 8           // the same, once one has failed
	remembered   = 3           // wrong passwords whose repetition is recognised
	evictSample  = 16
)

// ThrottleConfig says how failed logins are slowed.
type ThrottleConfig struct {
	// Free is how many failures for one account from one address prefix pass without a delay; asked for at each try. Nil: 10.
	Free func() int
	// MaxDelay bounds the delay; asked for at each try. Nil: 15 minutes.
	MaxDelay func() time.Duration
	// Entries is the most counters that are kept, 0: 131,072 (some 20 MiB). Over it, the lightest of a sample goes.
	Entries int
	// Now is the clock. Required.
	Now func() time.Time
}

// Throttle slows the guessing of passwords. It counts failures for each pair of address prefix (IPv4 /32, IPv6 /64) and account, and for
// each prefix over all accounts; a count beyond what is free delays the next try, twice as long each time, and fades with a half-life of an
// hour. The account alone is never counted: else a stranger could lock its owner out. Nor does the prefix's count delay an account that logged in
// from there lately, or one guesser would lock out everybody behind his router.
type Throttle struct {
	free     func() int
	maxDelay func() time.Duration
	limit    int
	now      func() time.Time
	key      []byte // of the digests of wrong passwords

	mu       sync.Mutex
	entries  map[throttleKey]*counter
	dirty    map[throttleKey]struct{} // what Export has to tell
	exchange *sharedcount.Exchange
	known    *knownLogins
}

type throttleKey [16]byte

// counter is guarded by Throttle.mu.
type counter struct {
	score    float64   // failures, as of at
	repeated float64   // the part of score that repeated a wrong password, as of at
	forgiven float64   // failures that successful logins took off score, as of at
	at       time.Time // when the fading counts were last updated
	last     time.Time // the last failure
	inFlight int
	trying   uint64             // digest of the password of the latest attempt
	wrong    [remembered]uint64 // digests of passwords that failed, newest first
	refused  float64            // other passwords that came while the pair had to wait, as of at
	unlocked uint64             // the last number given to Unlock
	unsent   uint16             // tenths of failures here that the other nodes do not know; resetMark for a success
}

// NewThrottle makes one without any counts.
func NewThrottle(cfg ThrottleConfig) (*Throttle, error) {
	if cfg.Now == nil {
		return nil, errors.New("sasl: a Throttle needs a clock")
	}
	if cfg.Free == nil {
		cfg.Free = func() int { return 10 }
	}
	if cfg.MaxDelay == nil {
		cfg.MaxDelay = func() time.Duration { return 15 * time.Minute }
	}
	if cfg.Entries <= 0 {
		cfg.Entries = 1 << 17
	}
	t := &Throttle{free: cfg.Free, maxDelay: cfg.MaxDelay, limit: cfg.Entries, now: cfg.Now, key: random(sha256.Size),
		entries: map[throttleKey]*counter{}, dirty: map[throttleKey]struct{}{}, exchange: sharedcount.NewExchange(BatchKind, batchEntryBytes),
		known: newKnownLogins(cfg.Entries)}
	return t, nil
}

// Attempt is a try that was let through. Exactly one of its methods must be called when it is over.
type Attempt struct {
	t        *Throttle
	pair     throttleKey
	prefix   throttleKey
	password uint64 // its digest
	noPrefix bool   // what becomes of it says nothing about the prefix
	over     bool   // guarded by t.mu
}

// Try asks whether this address may try a password for this account now. The account is named by what the client sent, in canonical form,
// whether there is such an account or not. The password is "" where it is not known, as with SCRAM. If wait is not 0, the password must not be
// checked, and the client has to come back after that time at the earliest; there is no attempt then.
func (t *Throttle) Try(remote netip.Addr, account, password string) (attempt *Attempt, wait time.Duration) {
	a := &Attempt{t: t, password: t.digest(password)}
	p := ratelimit.Network(remote)
	a.pair, a.prefix = keyOf('p', p, account), keyOf('a', p, "")
	free := t.free()
	t.mu.Lock()
	defer t.mu.Unlock()
	now := t.now()
	a.noPrefix = remote.Unmap().IsLoopback() || t.known.has(a.pair, now)
	pair, most := t.entries[a.pair], t.maxDelay()
	wait = t.wait(pair, now, free, most)
	if wait > 0 && t.isOwner(pair, a, free, now) {
		wait = 0
	}
	if !a.noPrefix {
		if !pair.failedLately(now) {
			most = min(most, newcomerWait) // so that a device that fails again and again does not take each turn
		}
		wait = max(wait, t.wait(t.entries[a.prefix], now, free*prefixFactor, most))
	}
	if wait > 0 {
		return nil, wait
	}
	if pair != nil && pair.inFlight >= pair.concurrentLimit(a.password, now) {
		return nil, firstDelay
	}
	pair = t.entry(a.pair, now)
	pair.inFlight++
	pair.trying = a.password
	return a, 0
}

// Unlock forgets the failures of an account from an address, once for each number, which identifies
// an administrator's request. Call it before Try. The prefix's failures stay.
func (t *Throttle) Unlock(remote netip.Addr, account string, number uint64) {
	pair := keyOf('p', ratelimit.Network(remote), account)
	t.mu.Lock()
	defer t.mu.Unlock()
	now := t.now()
	if c := t.entry(pair, now); c.unlocked != number {
		*c = counter{at: now, inFlight: c.inFlight, unlocked: number}
		delete(t.dirty, pair)
	}
}

// concurrentLimit returns how many attempts may be in progress when another one begins. The limit is
// low after a failure, except for the password that is being checked already: the connections that
// a mail client opens together are one guess.
func (c *counter) concurrentLimit(password uint64, now time.Time) int {
	if c.failedLately(now) && (password == 0 || password != c.trying || slices.Contains(c.wrong[:], password)) {
		return fewInFlight
	}
	return maxInFlight
}

// isOwner tells whether the password is the one that was right here last. Its owner does not wait because of a device that goes on with an old one, or
// a guesser beside him. Since this answers a guess without a delay, it does so only until a few other passwords have come. It needs t.mu.
func (t *Throttle) isOwner(pair *counter, a *Attempt, free int, now time.Time) bool {
	pair.fade(now)
	if a.password == 0 || math.Round(pair.refused) >= float64(free) {
		return false
	}
	if t.known.password(a.pair) == a.password {
		return true
	}
	if !pair.repeats(a.password) {
		pair.refused++
	}
	return false
}

// wait is how long a counter delays the next try, at most so long after the last failure; it needs t.mu.
func (t *Throttle) wait(c *counter, now time.Time, free int, most time.Duration) time.Duration {
	if c == nil {
		return 0
	}
	excess := int(math.Round(c.now(now))) - free
	if excess < 0 {
		return 0
	}
	delay := most
	if excess < 30 {
		delay = min(delay, firstDelay<<excess)
	}
	return max(0, c.last.Add(delay).Sub(now))
}

func (c *counter) failedLately(now time.Time) bool { return c != nil && c.now(now) >= 0.5 }

// now is the score at a time.
func (c *counter) now(now time.Time) float64 { return c.score * c.remaining(now) }

// remaining returns the fraction of each count that has not faded yet.
func (c *counter) remaining(now time.Time) float64 {
	return math.Exp2(-max(now.Sub(c.at), 0).Hours() / halfLife.Hours())
}

// fade brings the counts up to date.
func (c *counter) fade(now time.Time) {
	f := c.remaining(now)
	c.score, c.repeated, c.forgiven, c.refused, c.at = c.score*f, c.repeated*f, c.forgiven*f, c.refused*f, now
}

func (c *counter) add(weight float64, now time.Time) {
	c.fade(now)
	c.score, c.last = min(c.score+weight, maxScore), now
}

// forgive takes failures off the score after a successful login, and reports whether none is left.
// The owner may share an address with a guesser, so all logins together forgive only budget
// failures, and that budget recovers as slowly as failures fade. Repeats of a wrong password are
// not guesses, and are forgiven outside the budget.
func (c *counter) forgive(budget int, now time.Time) bool {
	c.fade(now)
	guesses := max(c.score-c.repeated, 0)
	taken := min(guesses, max(float64(budget)-c.forgiven, 0))
	c.score, c.repeated, c.forgiven = guesses-taken, 0, c.forgiven+taken
	return c.score == 0
}

// Failed ends the attempt: the password was wrong. A password that failed lately for the same pair weighs little, so that a device with an
// old password does not lock out its owner's others.
func (a *Attempt) Failed() {
	t := a.t
	t.mu.Lock()
	defer t.mu.Unlock()
	if a.over {
		return
	}
	now := t.now()
	c := t.finish(a, now)
	weight := 1.0
	t.known.failed(a.pair, a.password)
	if a.password != 0 && c.repeats(a.password) {
		weight = repeatWeight
	}
	c.add(weight, now)
	if weight == repeatWeight {
		c.repeated += weight
	}
	t.tell(a.pair, c, weight)
	if !a.noPrefix {
		p := t.entry(a.prefix, now)
		p.add(weight, now)
		t.tell(a.prefix, p, weight)
	}
}

// Succeeded ends the attempt: the password was right. It forgives the pair's failures, up to a
// budget of ThrottleConfig.Free that recovers over hours. The prefix's failures stay, or a guesser
// could clear them with an account of their own.
func (a *Attempt) Succeeded() {
	t := a.t
	free := t.free()
	t.mu.Lock()
	defer t.mu.Unlock()
	if a.over {
		return
	}
	now := t.now()
	c := t.finish(a, now)
	t.known.succeeded(a.pair, a.password, now)
	if c.score > 0 && c.forgive(free, now) {
		c.unsent = resetMark
		t.dirty[a.pair] = struct{}{}
		return
	}
	t.forgetIdle(a.pair, c)
}

// Cancelled ends the attempt: the password was not checked.
func (a *Attempt) Cancelled() {
	t := a.t
	t.mu.Lock()
	defer t.mu.Unlock()
	if a.over {
		return
	}
	t.forgetIdle(a.pair, t.finish(a, t.now()))
}

// finish needs t.mu.
func (t *Throttle) finish(a *Attempt, now time.Time) *counter {
	a.over = true
	c := t.entry(a.pair, now)
	c.inFlight = max(0, c.inFlight-1) // it was 0 only if a flood of others pushed the counter out
	return c
}

// forgetIdle needs t.mu. It keeps successful logins from filling the table.
func (t *Throttle) forgetIdle(k throttleKey, c *counter) {
	if c.inFlight == 0 && c.score == 0 && c.unsent == 0 && c.forgiven+c.refused < 0.5 {
		delete(t.entries, k)
	}
}

// entry finds or makes a counter; it needs t.mu.
func (t *Throttle) entry(k throttleKey, now time.Time) *counter {
	c := t.entries[k]
	if c == nil {
		if len(t.entries) >= t.limit {
			t.evict(now)
		}
		c = &counter{at: now}
		t.entries[k] = c
	}
	return c
}

// evict drops the lightest of a few counters, in the random order of a map: a flood from many addresses pushes out mostly itself.
func (t *Throttle) evict(now time.Time) {
	var victim throttleKey
	least, n := math.Inf(1), 0
	for k, c := range t.entries {
		if s := (c.score+c.forgiven)*c.remaining(now) + float64(c.inFlight); s < least {
			victim, least = k, s
		}
		if n++; n == evictSample {
			break
		}
	}
	delete(t.entries, victim)
	delete(t.dirty, victim)
}

// repeats tells whether the password failed before, and notes it.
func (c *counter) repeats(d uint64) bool {
	for i, w := range c.wrong {
		if w == d {
			return true
		}
		if i == remembered-1 {
			copy(c.wrong[1:], c.wrong[:])
			c.wrong[0] = d
		}
	}
	return false
}

// digest is 0 for no password, and never else.
func (t *Throttle) digest(password string) uint64 {
	if password == "" {
		return 0
	}
	m := hmac.New(sha256.New, t.key)
	m.Write([]byte(password))
	return binary.BigEndian.Uint64(m.Sum(nil)) | 1
}

// Len is how many counters there are.
func (t *Throttle) Len() int {
	t.mu.Lock()
	defer t.mu.Unlock()
	return len(t.entries)
}

// keyOf has a fixed size whatever the client sent, and is the same on every node.
func keyOf(kind byte, p netip.Prefix, account string) (k throttleKey) {
	sum := sha256.Sum256([]byte(string(kind) + p.String() + "\x00" + account))
	copy(k[:], sum[:])
	return k
}
