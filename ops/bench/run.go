package bench

import (
	"context"
	"crypto/tls"
	"errors"
	"math"
	"math/rand/v2"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// Account is a mailbox to send to and to watch.
type Account struct{ Address, Password string }

// Options say what to send where.
type Options struct {
	SMTP      []string  // addresses to send at, taken in turn by the clients of each account
	IMAP      []string  // addresses to watch at, of the same nodes in the same order; no message is sent at the node where its account is watched, unless there is one only
	Accounts  []Account // client i sends to account i % len
	Clients   int       // at once
	Messages  int       // in all
	SizeBytes int       // of each
	Seed      uint64    // of the bodies
	// Spent reads what all nodes together have used so far; nil when that is not known.
	Spent func(context.Context) (Spent, error)

	// Mail, if set, is sent instead of generated text, and replaces Messages, SizeBytes and Seed.
	// Each message must be addressed to one of Accounts. The next free client takes the next message.
	Mail []Mail
	// Next, if set, is used like Mail for a run of unknown length. The clients call it concurrently
	// with n = 0, 1, 2 and so on, and each stops when it gets false. The result has no sizes.
	Next func(n int) (Mail, bool)
	// Reconnect makes the clients open a connection for each message, as remote servers do. The time
	// to the 250 then includes connecting.
	Reconnect bool
	// TLS, if set, makes all SMTP and IMAP sessions use STARTTLS.
	TLS *tls.Config
	// Proxy, if set, is the local address that SMTP clients connect from. They then name Mail.Server
	// as the client in a PROXY header. It requires Mail or Next, and Reconnect.
	Proxy netip.Addr
	// Read makes the IMAP clients fetch each new message in full. It counts as visible after that.
	Read bool
	// PerSecond, if set, starts messages at this fixed rate. Latencies are then measured from the
	// scheduled start, so a stall also counts against the messages that had to wait for a client.
	PerSecond float64
}

// Spent is what processes have used: seconds of processor time and bytes written to disk.
type Spent struct {
	CPUSeconds   float64 `json:"cpu_seconds"`
	WrittenBytes int64   `json:"written_bytes"`
}

// Result is one measurement.
type Result struct {
	Clients         int     `json:"clients"`
	SizeBytes       int     `json:"size_bytes"`
	Messages        int     `json:"messages"`
	CompressedBytes int     `json:"compressed_bytes"` // of each after zstd, as nodes store them, on average
	Ratio           float64 `json:"zstd_ratio"`
	PerSecond       float64 `json:"delivered_per_second"`
	AckP50Ms        float64 `json:"ack_p50_ms"`
	AckP99Ms        float64 `json:"ack_p99_ms"`
	VisibleP50Ms    float64 `json:"visible_p50_ms"` // from the start of sending until visible elsewhere
	VisibleP99Ms    float64 `json:"visible_p99_ms"`
	AckMaxMs        float64 `json:"ack_max_ms"`
	CPUMsPerMessage float64 `json:"cpu_ms_per_message"`
	WrittenPer      int64   `json:"written_bytes_per_message"`
}

// Run sends the messages, waits until each is visible, and reports. It fails if one is refused or does not appear.
func Run(ctx context.Context, o Options) (Result, error) {
	accounts := min(len(o.Accounts), o.Clients)
	if len(o.Mail) > 0 {
		o.Next = func(n int) (Mail, bool) { return o.Mail[min(n, len(o.Mail)-1)], n < len(o.Mail) }
	}
	if o.Next != nil {
		accounts = len(o.Accounts)
	}
	res, err := o.describe()
	if err != nil {
		return res, err
	}
	b := &run{o: o, dialer: dialer{tls: o.TLS, proxy: o.Proxy}, accounts: make([]watched, accounts)}
	var watchers sync.WaitGroup
	watching, stop := context.WithCancel(ctx)
	defer func() { stop(); watchers.Wait() }()
	if err := b.watchAll(watching, &watchers); err != nil {
		return res, err
	}
	var before, after Spent
	if o.Next == nil {
		b.sources = o.plan().sources()
	}
	if o.Spent != nil {
		if before, err = o.Spent(ctx); err != nil {
			return res, err
		}
	}
	b.start = time.Now()
	if err := b.sendAll(ctx); err != nil {
		return res, err
	}
	if res.Messages = len(b.acks); res.Messages == 0 {
		return res, errors.New("there were no messages to send")
	}
	if err := b.allVisible(ctx, res.Messages); err != nil {
		return res, err
	}
	took := time.Since(b.start)
	if o.Spent != nil {
		if after, err = o.Spent(ctx); err != nil {
			return res, err
		}
	}
	res.PerSecond = float64(res.Messages) / took.Seconds()
	res.CPUMsPerMessage = (after.CPUSeconds - before.CPUSeconds) * 1000 / float64(res.Messages)
	res.WrittenPer = (after.WrittenBytes - before.WrittenBytes) / int64(res.Messages)
	ack, visible := b.latencies()
	res.AckP50Ms, res.AckP99Ms, res.AckMaxMs = percentile(ack, 50), percentile(ack, 99), percentile(ack, 100)
	res.VisibleP50Ms, res.VisibleP99Ms = percentile(visible, 50), percentile(visible, 99)
	return res, nil
}

// describe returns the part of the result that is known before the run.
func (o Options) describe() (Result, error) {
	res := Result{Clients: o.Clients, SizeBytes: o.SizeBytes, Messages: o.Messages}
	var raw, packed float64
	var err error
	switch {
	case o.Next == nil:
		raw, packed, err = compressed(rand.New(rand.NewPCG(o.Seed, 0)), o.SizeBytes)
	case len(o.Mail) == 0:
		return res, nil
	default:
		raw, packed, err = compressedSizes(len(o.Mail), func(n int) []byte { return o.Mail[n].Data })
		res.SizeBytes = int(math.Round(raw))
	}
	res.CompressedBytes, res.Ratio = int(math.Round(packed)), raw/packed
	return res, err
}

type run struct {
	o        Options
	dialer   dialer
	taken    atomic.Int64 // messages of o.Next that clients have taken
	start    time.Time    // of sending
	accounts []watched
	sources  []*source // of the clients
	mu       sync.Mutex
	acks     []time.Duration // guarded by mu
	failed   error           // of the first watcher that failed; guarded by mu
}

// watched is one account.
type watched struct {
	conn *conn // of its watcher
	base int   // messages there before
	// wake interrupts the watcher's IDLE. It sends DONE at most once for each IDLE command.
	wake func() error

	// Guarded by run.mu, as is wake.
	allSent bool
	sent    []time.Time // start of sending, in the order of the 250s
	seen    int         // of them visible
	visible []time.Duration
}

// plan is what the clients send: each to its account, from the account itself.
func (o Options) plan() plan {
	return plan{clients: o.Clients, messages: o.Messages, sizeBytes: o.SizeBytes, aheadBytes: aheadBytes, seed: o.Seed, route: func(client, _ int) (from, to string) {
		to = o.Accounts[client%min(len(o.Accounts), o.Clients)].Address
		return to, to
	}}
}

// watchAt is where an account is watched, as an index into IMAP.
func (o Options) watchAt(account int) int { return (account + 1) % len(o.IMAP) }

// sendAt is where the nth client of an account sends: at the nodes in turn where the account is not watched.
func (o Options) sendAt(account, nth int) string {
	if len(o.SMTP) != len(o.IMAP) || len(o.SMTP) == 1 {
		return o.SMTP[(account+nth)%len(o.SMTP)]
	}
	return o.SMTP[(o.watchAt(account)+1+nth%(len(o.SMTP)-1))%len(o.SMTP)]
}

func (b *run) acknowledged(at int, start time.Time) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.acks = append(b.acks, time.Since(start))
	w := &b.accounts[at]
	w.sent = append(w.sent, start)
	// The watcher may have seen it before the 250 reached us.
	for len(w.visible) < min(w.seen, len(w.sent)) {
		w.visible = append(w.visible, time.Since(w.sent[len(w.visible)]))
	}
}

func (b *run) exists(at, n int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	w := &b.accounts[at]
	w.seen = max(w.seen, n-w.base)
	for len(w.visible) < min(w.seen, len(w.sent)) {
		w.visible = append(w.visible, time.Since(w.sent[len(w.visible)]))
	}
}

func (b *run) latencies() (ack, visible []time.Duration) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for i := range b.accounts {
		visible = append(visible, b.accounts[i].visible...)
	}
	return b.acks, visible
}

func percentile(d []time.Duration, p int) float64 {
	if len(d) == 0 {
		return 0
	}
	slices.Sort(d)
	return float64(d[(len(d)-1)*p/100].Microseconds()) / 1000
}
