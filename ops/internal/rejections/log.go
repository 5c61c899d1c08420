package rejections

import (
	"cmp"
	"log/slog"
	"net/netip"
	"strings"
	"sync"
	"time"

	"github.com/quorumail/quorumail/internal/plaintext"
	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/protocol/smtp/smtpd"
)

const (
	// maxBytes bounds the records in memory. It holds about 35,000 typical ones.
	maxBytes = 16 << 20
	// recordBytes estimates what a record takes besides its texts, in memory and as JSON.
	recordBytes = 320

	maxRecipients = 100
	maxNameBytes  = 256
	maxTextBytes  = 900
)

// Config says where and for how long a Log keeps its records. All fields are required.
type Config struct {
	Path    string
	Node    string               // this node's name
	Keep    func() time.Duration // how long a record is kept
	LowDisk func() bool          // while true, the file does not grow
	Now     func() time.Time
	Logger  *slog.Logger
}

// Log has the rejections of one node.
type Log struct {
	cfg  Config
	wake chan struct{}
	file fileState // owned by Run

	mu sync.Mutex
	// records are in the order of arrival. The slice is appended to or replaced, but its elements
	// never change, so a reader may use it after unlocking.
	records []*record
	bytes   int    // the sum of their sizes
	serial  uint64 // of the last record
}

type record struct {
	admin.TraceRow
	Source string `json:"source"` // who caused it: a client's network, or a front end
	serial uint64 // counts the records of this process; 0: loaded from the file
}

// Open returns a log with the records of its file.
func Open(cfg Config) *Log {
	cfg.Logger = cfg.Logger.With("pkg", "rejections")
	l := &Log{cfg: cfg, wake: make(chan struct{}, 1)}
	l.load()
	return l
}

// Record adds a rejection by this node. It never waits for the disk.
func (l *Log) Record(r smtpd.Rejection) { l.add(l.newRecord(l.cfg.Node, sourceOf(r.Client), r)) }

// RecordAt adds a connection that a front end rejected. A front end could name any client, so all
// that it reports counts as one source.
func (l *Log) RecordAt(frontEnd string, client netip.Addr, reply string) {
	l.add(l.newRecord(frontEnd, "front end "+frontEnd, smtpd.Rejection{Stage: smtpd.StageConnect, Client: client, Reply: reply}))
}

func (l *Log) add(r *record) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.serial++
	r.serial = l.serial
	l.appendLocked(r)
	task.Wake(l.wake)
}

func (l *Log) appendLocked(r *record) {
	l.records = append(l.records, r)
	if l.bytes += r.size(); l.bytes > maxBytes {
		l.records, l.bytes = evict(l.records, maxBytes*9/10) // the slack makes evictions rare
	}
}

func (l *Log) snapshot() (records []*record, serial uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.records, l.serial
}

// sourceOf returns an IPv4 address, or the /48 of an IPv6 address, which one customer often has.
func sourceOf(client netip.Addr) string {
	network, _ := client.Prefix(min(client.BitLen(), 48)) // the length is valid for every address
	return network.String()
}

func (l *Log) newRecord(node, source string, r smtpd.Rejection) *record {
	now := l.cfg.Now()
	row := admin.TraceRow{ID: smtp.NewQueueID(now), Time: now.UTC().Truncate(time.Millisecond), Node: node, Outcomes: []string{admin.TraceRejected},
		Helo: clean(r.Helo, maxNameBytes), Account: r.Account, MessageID: clean(r.MessageID, maxNameBytes), QueueID: r.QueueID,
		Stage: r.Stage, Reply: clean(r.Reply, maxTextBytes), Reason: reasonOf(r), Checks: clean(r.Checks, maxTextBytes)}
	if strings.HasPrefix(r.Reply, "4") {
		row.Outcomes[0] = admin.TraceDeferred
	}
	if r.Client.IsValid() {
		row.Client = r.Client.WithZone("").String()
	}
	if r.Sender != nil {
		sender := clean(*r.Sender, maxNameBytes)
		row.Sender = &sender
	}
	for _, address := range r.Recipients[:min(len(r.Recipients), maxRecipients)] {
		row.Recipients = append(row.Recipients, cmp.Or(clean(address, maxNameBytes), "<>"))
	}
	row.Omitted = len(r.Recipients) - len(row.Recipients)
	return &record{TraceRow: row, Source: source}
}

// clean shortens a client's text, and replaces what could control a terminal or reorder a line.
// It returns a copy, so that a record does not keep a long command line alive.
func clean(text string, limitBytes int) string {
	return strings.Clone(plaintext.ReplaceInvisible(plaintext.Truncate(text, limitBytes)))
}

func (r *record) size() int {
	n := recordBytes + len(r.Helo) + len(r.Account) + len(r.MessageID) + len(r.Reply) + len(r.Checks) + len(r.Client)
	if r.Sender != nil {
		n += len(*r.Sender)
	}
	for _, address := range r.Recipients {
		n += 16 + len(address)
	}
	return n
}
