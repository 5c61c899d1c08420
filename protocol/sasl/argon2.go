package sasl

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/subtle"
	"encoding/base64"
	"fmt"
	"strconv"
	"strings"

	"golang.org/x/crypto/argon2"
	"golang.org/x/sync/semaphore"
)

// Argon2 says what one hash costs (RFC 9106 §3.1).
type Argon2 struct {
	MemoryKiB uint32 // at least 8 per lane
	Passes    uint32
	Lanes     uint8
}

// DefaultArgon2 costs 19 MiB and about 20 ms. A server hashes for many users at once, so that memory is what has to be kept low; the
// strength for the same memory is in the passes.
var DefaultArgon2 = Argon2{MemoryKiB: 19 << 10, Passes: 2, Lanes: 1}

// Bounds of what a stored hash may ask for: one that is damaged, or was brought in from elsewhere, must not take the node's memory.
const (
	maxMemoryKiB = 256 << 10
	maxPasses    = 64
	maxLanes     = 16
	saltBytes    = 16
	hashBytes    = 32
	maxHashBytes = 64
)

func (p Argon2) validate() error {
	if p.Lanes < 1 || p.Lanes > maxLanes || p.Passes < 1 || p.Passes > maxPasses || p.MemoryKiB < 8*uint32(p.Lanes) || p.MemoryKiB > maxMemoryKiB {
		return fmt.Errorf("argon2id with m=%d, t=%d, p=%d: the limits are m=%d, t=%d, p=%d, and m must be at least 8 times p", p.MemoryKiB, p.Passes, p.Lanes,
			maxMemoryKiB, maxPasses, maxLanes)
	}
	return nil
}

// argon2Hash is a stored hash.
type argon2Hash struct {
	Argon2
	salt, hash []byte
}

const argon2Prefix = "$argon2id$"

func (h argon2Hash) String() string {
	enc := base64.RawStdEncoding.EncodeToString
	return fmt.Sprintf("%sv=%d$m=%d,t=%d,p=%d$%s$%s", argon2Prefix, argon2.Version, h.MemoryKiB, h.Passes, h.Lanes, enc(h.salt), enc(h.hash))
}

// parseArgon2 reads the PHC string format. Errors wrap ErrStored.
func parseArgon2(s string) (argon2Hash, error) {
	bad := func(what string) (argon2Hash, error) {
		return argon2Hash{}, fmt.Errorf("%w: argon2id: %s", ErrStored, what)
	}
	rest, ok := strings.CutPrefix(s, argon2Prefix)
	parts := strings.Split(rest, "$")
	if !ok || len(parts) != 4 || len(s) > 512 {
		return bad("not of the form $argon2id$v=19$m=,t=,p=$salt$hash")
	}
	if parts[0] != "v="+strconv.Itoa(argon2.Version) {
		return bad("only version 19 is supported")
	}
	var h argon2Hash
	if !h.parseCosts(parts[1]) {
		return bad("costs not of the form m=,t=,p=")
	}
	if err := h.validate(); err != nil {
		return bad(err.Error())
	}
	var err error
	if h.salt, err = base64.RawStdEncoding.Strict().DecodeString(parts[2]); err != nil || len(h.salt) < 8 {
		return bad("salt is malformed or too short")
	}
	if h.hash, err = base64.RawStdEncoding.Strict().DecodeString(parts[3]); err != nil || len(h.hash) < 16 || len(h.hash) > maxHashBytes {
		return bad("hash is malformed or not 16 to 64 bytes long")
	}
	return h, nil
}

func (p *Argon2) parseCosts(s string) bool {
	parts := strings.Split(s, ",")
	if len(parts) != 3 {
		return false
	}
	var n [3]uint64
	for i, prefix := range []string{"m=", "t=", "p="} {
		digits, ok := strings.CutPrefix(parts[i], prefix)
		v, err := strconv.ParseUint(digits, 10, 32)
		if !ok || err != nil {
			return false
		}
		n[i] = v
	}
	if n[2] > maxLanes {
		return false
	}
	p.MemoryKiB, p.Passes, p.Lanes = uint32(n[0]), uint32(n[1]), uint8(n[2])
	return true
}

// HasherConfig says how a Hasher works.
type HasherConfig struct {
	// Costs of new hashes, asked for at each one so that they can follow a setting. Nil: DefaultArgon2.
	Costs func() Argon2
	// Concurrent hashes at once; 0: 4. The memory in use is at most this times the costs' memory.
	Concurrent int
	// Waiting is the number of callers that may wait for a turn; 0: 256. Beyond it, the newest call
	// of the client with the most waiting calls fails with ErrBusy (see WithClient).
	Waiting int
	// MemoryBytes bounds the memory of the running hashes, except that two can always run. 0: no bound.
	MemoryBytes int64
}

// Hasher makes and verifies slow hashes, a bounded number at once.
type Hasher struct {
	costs func() Argon2
	queue *hashQueue
	count func() // tests count hashes here

	memory        *semaphore.Weighted
	maxShareBytes int64 // the most that one hash takes from memory
}

// NewHasher makes a Hasher.
func NewHasher(cfg HasherConfig) (*Hasher, error) {
	if cfg.Costs == nil {
		cfg.Costs = func() Argon2 { return DefaultArgon2 }
	}
	cfg.Concurrent = cmp.Or(cfg.Concurrent, 4)
	cfg.Waiting = cmp.Or(cfg.Waiting, 256)
	if cfg.Concurrent < 0 || cfg.Waiting < 0 {
		return nil, fmt.Errorf("sasl: invalid Hasher limits: %d concurrent, %d waiting", cfg.Concurrent, cfg.Waiting)
	}
	if err := cfg.Costs().validate(); err != nil {
		return nil, fmt.Errorf("sasl: %w", err)
	}
	h := &Hasher{costs: cfg.Costs, queue: &hashQueue{maxRunning: cfg.Concurrent, maxWaiting: cfg.Waiting}, count: func() {}}
	h.memory, h.maxShareBytes = semaphore.NewWeighted(max(cfg.MemoryBytes, 0)), max(cfg.MemoryBytes, 0)/2
	return h, nil
}

// Hash makes the stored form of a password. It waits for its turn until ctx ends. Errors wrap ErrPassword, ErrBusy, or what ended ctx.
func (h *Hasher) Hash(ctx context.Context, password string) (string, error) {
	prepared, err := Prepare(password)
	if err != nil {
		return "", err
	}
	stored := argon2Hash{Argon2: h.costs(), salt: random(saltBytes)}
	if err := stored.validate(); err != nil {
		return "", fmt.Errorf("hash a password: %w", err)
	}
	if stored.hash, err = h.compute(ctx, stored, prepared, hashBytes); err != nil {
		return "", err
	}
	return stored.String(), nil
}

// Verify tells whether password is the one behind a stored form of any kind. It takes as long for a wrong password as for the right one.
// Errors wrap ErrStored, ErrBusy, or what ended ctx, and say nothing about the password: one that Prepare refuses is merely wrong.
func (h *Hasher) Verify(ctx context.Context, stored, password string) (bool, error) {
	prepared, err := Prepare(password)
	if err != nil {
		return false, nil // it cannot have been set
	}
	switch {
	case IsImported(stored):
		return h.verifyImported(ctx, stored, password, prepared)
	case strings.HasPrefix(stored, randomPrefix):
		return verifyRandom(stored, password)
	case strings.HasPrefix(stored, scramPrefix):
		keys, err := ParseSCRAM(stored)
		if err != nil {
			return false, err
		}
		return h.verifySCRAM(ctx, keys, prepared)
	}
	want, err := parseArgon2(stored)
	if err != nil {
		return false, err
	}
	got, err := h.compute(ctx, want, prepared, uint32(len(want.hash)))
	if err != nil {
		return false, err
	}
	return subtle.ConstantTimeCompare(got, want.hash) == 1, nil
}

// VerifyNobody takes the time of Verify with today's costs, for an account that does not exist, so that the time does not tell who does.
func (h *Hasher) VerifyNobody(ctx context.Context, password string) error {
	prepared, err := Prepare(password)
	if err != nil {
		return nil // Verify is quick here too
	}
	_, err = h.compute(ctx, argon2Hash{Argon2: h.costs(), salt: make([]byte, saltBytes)}, prepared, hashBytes)
	return err
}

// NeedsRehash tells whether a stored form was made with other costs than new ones are, so that it should be replaced while the password is at
// hand.
func (h *Hasher) NeedsRehash(stored string) bool {
	if strings.HasPrefix(stored, randomPrefix) {
		return false
	}
	have, err := parseArgon2(stored)
	return err != nil || have.Argon2 != h.costs()
}

func (h *Hasher) compute(ctx context.Context, p argon2Hash, prepared string, size uint32) ([]byte, error) {
	leave, err := h.enterWithMemory(ctx, int64(p.MemoryKiB)<<10)
	if err != nil {
		return nil, err
	}
	defer leave()
	h.count()
	return argon2.IDKey([]byte(prepared), p.salt, p.Passes, p.MemoryKiB, p.Lanes, size), nil
}

// enter waits for a turn.
func (h *Hasher) enter(ctx context.Context) (leave func(), err error) {
	if ctx.Value(turnKey{}) == h {
		return func() {}, nil
	}
	if err := h.queue.enter(ctx); err != nil {
		return nil, err
	}
	return h.queue.leave, nil
}

// enterWithMemory waits for a turn, and then for the memory of one hash.
func (h *Hasher) enterWithMemory(ctx context.Context, sizeBytes int64) (leave func(), err error) {
	endTurn, err := h.enter(ctx)
	if err != nil || h.maxShareBytes == 0 {
		return endTurn, err
	}
	sizeBytes = min(sizeBytes, h.maxShareBytes)
	if h.memory.Acquire(ctx, sizeBytes) != nil {
		endTurn()
		return nil, fmt.Errorf("wait to check a password: %w", context.Cause(ctx))
	}
	return func() { h.memory.Release(sizeBytes); endTurn() }, nil
}

type turnKey struct{}

// InTurn waits for a turn and calls f, which can then decide whether it still needs a hash. Calls
// that f makes one after another with the given context do not wait again. Errors are those of f,
// or wrap ErrBusy or what ended ctx.
func (h *Hasher) InTurn(ctx context.Context, f func(context.Context) error) error {
	leave, err := h.enter(ctx)
	if err != nil {
		return err
	}
	defer leave()
	return f(context.WithValue(ctx, turnKey{}, h))
}

// Waiting returns the number of callers that are waiting for a turn.
func (h *Hasher) Waiting() int {
	h.queue.mu.Lock()
	defer h.queue.mu.Unlock()
	return h.queue.waiting.size
}

// random never fails: crypto/rand ends the program rather than return an error.
func random(n int) []byte {
	b := make([]byte, n)
	_, _ = rand.Read(b)
	return b
}
