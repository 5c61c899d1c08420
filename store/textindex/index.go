package textindex

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/kv"
	"github.com/quorumail/quorumail/store/storepb"
)

// Mail is the node's copy of the mail.
type Mail interface {
	View() View
	// OpenBody reads the raw bytes of a body. store.ErrUnavailable: it may work later. If ctx has
	// ended, it still opens a body that is on this node (package bodywait).
	OpenBody(ctx context.Context, id store.BodyID) (Body, error)
	// Ready is nil, or says why this node has better things to do now.
	Ready() error
}

// View reads the mail at one moment. Accounts, mailboxes and entries come in ascending order.
type View interface {
	Accounts(from store.AccountID, f func(*storepb.Account) bool) error
	Mailboxes(account store.AccountID) ([]*storepb.Mailbox, error)
	Entries(account store.AccountID, mailbox store.MailboxID, from store.UID, f func(store.UID, *storepb.Entry) bool) error
	Emails(ids []store.EmailID, f func(i int, e *storepb.Email) bool) error
	Close()
}

// Body gives the raw bytes of a body.
type Body interface {
	io.ReaderAt
	io.Closer
	Size() int64
}

// Config says where an Index lives, and of what.
type Config struct {
	Dir  string // the folder, which is the index's own; required
	Mail Mail   // required
	// Mark is that of the mail: an index of another mark is built anew.
	Mark []byte
	FS   vfs.FS // nil: the operating system's
	// Cache keeps blocks that were read, for this store and others; nil: one of its own.
	Cache *kv.Cache
	// MemTableBytes is that of kv.PebbleConfig; default 4 MiB.
	MemTableBytes uint64

	// Notified says that the caller reports every change of the mail, with Index.Changed and
	// Index.ChangedAll. Otherwise Run looks at all mailboxes after every Rest.
	Notified bool

	// Extractor reads attached documents; nil: their text is not indexed.
	Extractor Extractor
	// Peers share the indexing of new mail; nil: this node reads every message. It needs Notified.
	Peers Peers

	Rest    time.Duration    // before a retry after a failure, and see Notified; 15 s
	Share   float64          // of one CPU, that an old backlog gets even on a busy node; 0.25. 1: indexing never yields
	Now     func() time.Time // nil: time.Now
	Metrics *Metrics         // nil: none
	Logger  *slog.Logger     // nil: none
}

func (c *Config) fill() error {
	if c.Dir == "" || c.Mail == nil {
		return store.Errorf(store.ErrInvalid, "textindex: Dir and Mail are required")
	}
	c.FS = cmp.Or(c.FS, vfs.Default)
	c.MemTableBytes = cmp.Or(c.MemTableBytes, 4<<20)
	c.Rest = cmp.Or(c.Rest, 15*time.Second)
	if c.Share <= 0 || c.Share > 1 {
		c.Share = 0.25
	}
	if c.Now == nil {
		c.Now = time.Now
	}
	c.Metrics = cmp.Or(c.Metrics, NewMetrics())
	c.Logger = cmp.Or(c.Logger, slog.New(slog.DiscardHandler))
	return nil
}

// Index knows which messages have which texts in them.
type Index struct {
	cfg         Config
	codec       codec
	attachments *attachments
	byBody      recent[store.BodyID, *messageWords]

	mu         sync.RWMutex
	db         kv.Store // nil: there is none now; guarded by mu
	generation uint64   // of db's folder; guarded by mu

	damaged chan error    // why db can no longer be used
	wake    chan struct{} // tells Run of changes
	changes changes
	backlog backlog

	// Used by Run only.
	pace        pace
	outage      outage
	extractions extractions
	peerFailed  map[store.ServerID]time.Time
}

// format is that of the keys and values, and of the text that package mime extracts and folds. An
// index of another format is rebuilt, and searches read the messages until it has caught up.
const format = 3

// Open opens the index in a folder, or begins one there. Run fills it.
func Open(cfg Config) (*Index, error) {
	if err := cfg.fill(); err != nil {
		return nil, err
	}
	x := &Index{cfg: cfg, peerFailed: map[store.ServerID]time.Time{}, damaged: make(chan error, 1), wake: make(chan struct{}, 1)}
	x.outage.mail, x.outage.logger = cfg.Mail, cfg.Logger
	x.changes.accounts, x.changes.all = map[store.AccountID]time.Time{}, true
	x.backlog.jobs = map[store.AccountID]map[store.MailboxID]*job{}
	x.pace = pace{share: cfg.Share, lastChange: x.changes.latest, readCPU: readCPUTimes}
	x.extractions.background = map[store.BodyID]*extraction{}
	x.extractions.waited = map[store.AccountID]time.Duration{}
	var err error
	if x.attachments, err = newAttachments(cfg); err != nil {
		return nil, fmt.Errorf("textindex: %w", err)
	}
	if x.codec, err = newCodec(); err != nil {
		return nil, fmt.Errorf("textindex: %w", err)
	}
	last, err := x.removeFormer()
	if err != nil {
		return nil, err
	}
	if err := x.open(max(last, 1)); err != nil {
		cfg.Logger.Warn("failed to read the search index; rebuilding it", "pkg", "textindex", "err", err)
		if err := x.open(max(last, 1) + 1); err != nil {
			x.generation = max(last, 1)
			x.failed(err) // Run tries again, and meanwhile all messages count as waiting
		}
	}
	if cfg.Metrics.index != nil {
		cfg.Metrics.index.Store(x)
	}
	return x, nil
}

const folderPrefix = "words-"

// removeFormer finds the newest store, and removes those that were given up before it.
func (x *Index) removeFormer() (newest uint64, err error) {
	names, err := x.cfg.FS.List(x.cfg.Dir)
	if err != nil {
		return 0, nil // there is no folder yet; what else is wrong is met when it is made
	}
	all := map[string]uint64{}
	for _, name := range names {
		if n, err := strconv.ParseUint(strings.TrimPrefix(name, folderPrefix), 10, 32); err == nil && strings.HasPrefix(name, folderPrefix) {
			all[name], newest = n, max(newest, n)
		}
	}
	for name, n := range all {
		if n < newest {
			err = errors.Join(err, x.cfg.FS.RemoveAll(x.cfg.FS.PathJoin(x.cfg.Dir, name)))
		}
	}
	return newest, err
}

func (x *Index) folder(generation uint64) string {
	return x.cfg.FS.PathJoin(x.cfg.Dir, folderPrefix+strconv.FormatUint(generation, 10))
}

// open opens the store of a generation, which takes the place of the one before.
func (x *Index) open(generation uint64) error {
	db, err := kv.OpenPebble(kv.PebbleConfig{Dir: x.folder(generation), NoLog: true, FS: x.cfg.FS, Cache: x.cfg.Cache, MemTableBytes: x.cfg.MemTableBytes, MaxOpenFiles: kv.OpenFiles(64), Logger: x.cfg.Logger, OnFatal: x.failed})
	if err != nil {
		return fmt.Errorf("open the search index: %w", err)
	}
	if err := x.checkFormat(db); err != nil {
		return errors.Join(err, db.Close())
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	x.db, x.generation = db, generation
	return nil
}

func (x *Index) checkFormat(db kv.Store) error {
	want := append([]byte{format}, x.cfg.Mark...)
	got, err := db.Get(keyFormat)
	if errors.Is(err, kv.ErrNotFound) {
		b := db.NewBatch()
		defer b.Close()
		return errors.Join(b.Set(keyFormat, want), b.Commit(false), db.Flush())
	}
	if err == nil && !bytes.Equal(got, want) {
		return errors.New("textindex: the index has another format or belongs to other data")
	}
	return err
}

// failed notes that the store cannot be used any longer. Run begins another one.
func (x *Index) failed(err error) {
	select {
	case x.damaged <- err:
	default: // it is known
	}
}

// unreadable is failed for an error of reading the store. It returns err.
func (x *Index) unreadable(err error) error {
	x.failed(err)
	return err
}

// errNone: there is no index now.
var errNone = store.Errorf(store.ErrUnavailable, "the search index is not open")

// read calls f with the present state. The store stays open meanwhile.
func (x *Index) read(f func(kv.Reader) error) error {
	x.mu.RLock()
	defer x.mu.RUnlock()
	if x.db == nil {
		return errNone
	}
	s := x.db.Snapshot()
	return errors.Join(f(s), s.Close())
}

// Close ends the index. Run and Find must have returned.
func (x *Index) Close() error {
	x.backlog.mu.Lock() // waits for a collection of the metrics
	defer x.backlog.mu.Unlock()
	x.backlog.closed = true
	x.clearCaches()
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.db == nil {
		return nil
	}
	db := x.db
	x.db = nil
	return errors.Join(db.Flush(), db.Close())
}

// Keys. Numbers are big-endian, so that their order is the keys'.
//
//	'F'                                       the format, and Config.Mark
//	'm' account mailbox                       how far the index of a mailbox is
//	'b' account mailbox section first-uid     a section of the block that begins with that message
const (
	tableMeta  = 'm'
	tableBlock = 'b'
)

var keyFormat = []byte{'F'}

// boxKey is what follows the table in all keys of a mailbox.
func boxKey(a store.AccountID, m store.MailboxID) []byte {
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, uint64(a)), uint64(m))
}

func metaKey(box []byte) []byte { return append([]byte{tableMeta}, box...) }

func blockKey(box []byte, s section, first store.UID) []byte {
	k := append(append([]byte{tableBlock}, box...), byte(s))
	return binary.BigEndian.AppendUint32(k, uint32(first))
}

// meta is how far the index of a mailbox is.
type meta struct {
	below    store.UID // it knows the messages with smaller UIDs; 0: none
	messages int       // that it had when it was last cleaned, and what came since
	bytes    int64     // raw, of these
	cleaned  uint64    // mod-sequence at which what was expunged was last taken out
	at       int64     // when that was, in seconds
	deferred int       // messages in its blocks whose bodies were unavailable
}

func readMeta(r kv.Reader, box []byte) (m meta, err error) {
	raw, err := r.Get(metaKey(box))
	if errors.Is(err, kv.ErrNotFound) {
		return m, nil
	}
	if err != nil {
		return m, err
	}
	return decodeMeta(raw)
}

func decodeMeta(raw []byte) (m meta, err error) {
	var n [5]uint64
	for i := range n {
		v, k := binary.Uvarint(raw)
		if k <= 0 || v > math.MaxInt64 {
			return m, errDamaged
		}
		n[i], raw = v, raw[k:]
	}
	deferred, _ := binary.Uvarint(raw) // older versions do not write it
	return meta{below: store.UID(n[0]), messages: int(n[1]), bytes: int64(n[2]), cleaned: n[3], at: int64(n[4]), deferred: int(min(deferred, n[1]))}, nil
}

func (m meta) encode() []byte {
	var b []byte
	for _, n := range [...]uint64{uint64(m.below), uint64(max(m.messages, 0)), uint64(max(m.bytes, 0)), m.cleaned, uint64(max(m.at, 0)), uint64(max(m.deferred, 0))} {
		b = binary.AppendUvarint(b, n)
	}
	return b
}
