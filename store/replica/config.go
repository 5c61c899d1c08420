package replica

import (
	"cmp"
	"context"
	"log/slog"
	"net"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/blob"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// Log is the replicated log, as far as this package needs it.
type Log interface {
	// Propose hands cmd to the cluster, again and again as leaders change, and returns nil when it is committed. It may append cmd more
	// than once. An error that wraps store.ErrUnavailable says that nothing was appended; any other, that something may have been.
	// It returns soon after ctx ends.
	Propose(ctx context.Context, cmd []byte) error
	// ReadBarrier returns nil when this node has applied everything that was committed anywhere before the call.
	// If a quorum has answered and only Apply is missing, the error wraps a Behind.
	ReadBarrier(ctx context.Context) error
}

// Behind is the error of a read barrier that a quorum confirmed, but that timed out waiting for Apply.
type Behind interface {
	error
	// Applied reports whether this node has since applied the entries that the barrier waited for.
	Applied() bool
}

// Peers are the other nodes.
type Peers interface {
	// Voters are the voting members and the log index of the configuration that says so.
	Voters() (ids []store.ServerID, configurationIndex uint64)
	// Servers are all members, this node included.
	Servers() []store.ServerID
	// Call asks a member. The error of its handler comes back as an error.
	Call(ctx context.Context, to store.ServerID, method string, req []byte) ([]byte, error)
	// OpenStream opens a connection of its own to a member's stream handler.
	OpenStream(ctx context.Context, to store.ServerID, method string) (net.Conn, error)
	// Handle registers who answers a call. It is called before any traffic.
	Handle(method string, h func(ctx context.Context, from store.ServerID, req []byte) ([]byte, error))
	// HandleStream registers who serves a stream; the connection is closed when the handler returns.
	HandleStream(method string, h func(ctx context.Context, from store.ServerID, c net.Conn) error)
	// IsLeader tells whether this node leads, as far as it knows.
	IsLeader() bool
}

// Limits bound what is under way at this node. Beyond them the answer is store.ErrUnavailable, at once.
type Limits struct {
	// Proposals under way, and their bytes. Defaults 4,096 and 64 MiB.
	Proposals     int
	ProposalBytes int64
	// Uploads that were begun and not ended. Default 2,048.
	Uploads int
	// UploadBytes is the memory for encoded bodies on their way to the voters. Large ones are in files. Default 128 MiB. One larger body may go alone.
	UploadBytes int64
	// SpoolBytes of raw bodies that stream in and do not fit into memory. Small ones always do. One larger body may go alone. Default: a
	// tenth of the free disk space, at most 4 GiB.
	SpoolBytes int64
	// ReceiveBytes is the memory for bodies that one other node sends; its further ones wait for room. Default 8 MiB.
	ReceiveBytes int64
	// StreamsPerPeer bounds the connections for bodies to each other node, in each direction. Default 64.
	StreamsPerPeer int
}

// Intervals are how often the background work runs, and how long things may take.
type Intervals struct {
	Propose     time.Duration // longest wait for an admitted command, and the deadline of Propose and Finish when ctx has none; default 1 min
	Barrier     time.Duration // longest ReadBarrier; default 4 s
	Straggler   time.Duration // how long Finish waits for more acknowledgements than a majority; default 5 ms
	Abandon     time.Duration // how long after a majority an unfinished copy may still take; default 1 s
	SlowCopy    time.Duration // how far a store node may fall behind another with a small body before a witness gets it too; default 250 ms
	Stream      time.Duration // longest time without progress while a body is read from a peer; default 10 s
	StreamIdle  time.Duration // unused body streams are closed after it; default 30 s
	Ready       time.Duration // between two looks at the node's readiness; default 1 s
	ReadyLimit  time.Duration // how long the readiness probe waits for the quorum; default 3 s
	Fetch       time.Duration // between two looks for missing bodies, also the first wait after a failed fetch; default 1 s
	Tick        time.Duration // the leader: between two ticks; default 10 s
	Epoch       time.Duration // the leader: between two upload epochs; default 10 min
	Missing     time.Duration // longest wait for the repair of bodies that a count of what this node lacks found; default 10 s
	Settle      time.Duration // with a witness: between two reports of a store node's durable bodies; default 2 s
	Sweep       time.Duration // the leader: between two looks for expired tombstones; default 1 min
	Compact     time.Duration // between two compactions; default 10 min
	Reclaim     time.Duration // between two rounds of garbage collection after a purge or while the disk is low; default 2 s
	Scrub       time.Duration // between two scrubs; the first is after a tenth of it; default 24 h
	Reconcile   time.Duration // between two comparisons of the bodies with the state; the first is after a sixtieth of it; default 1 h
	Maintenance time.Duration // deadline of one background proposal; default 10 s
}

// Config says what a Replica is made of. Fields without a default are required.
type Config struct {
	// Self is this node, DataIncarnation the mark of its data folder (B5).
	Self            store.ServerID
	DataIncarnation [16]byte
	// Name and Address are what RegisterServer tells the cluster; MaxVersion is the newest command format that this
	// program knows, default state.CommandVersion.
	Name, Address string
	MaxVersion    uint32
	// Boot counts the starts of this node: what an earlier start may still have under way is refused once this one has registered.
	Boot uint64

	Machine *state.Machine
	Blobs   blob.Store
	Log     Log
	Peers   Peers
	// Leader returns the current leader, or "" if none is known. The leader admits bulk commands.
	// If Leader is nil, this node admits its own.
	Leader func() store.ServerID
	// Tier reads the bodies that are in the object store. If it is nil, they are unavailable.
	Tier Tier

	// DataDir keeps the recovery points of off-site replicas. If empty, they do not survive a restart.
	DataDir string
	// FS is the file system of DataDir. Default: the operating system's.
	FS vfs.FS
	// SpoolDir takes large bodies while they stream in, in files without names. Default: the system's temporary folder.
	SpoolDir string
	// InlineBytes is the longest encoded body that travels inside the command. Default 16 KiB, at most 64 KiB.
	InlineBytes int64
	// FreeBytes tells the free space of the node's disk, or of the fuller one if it has two. Nil: not watched.
	FreeBytes func() (int64, error)
	// BodyFreeBytes tells the free space of the disk that has Blobs and SpoolDir. Default: FreeBytes.
	BodyFreeBytes func() (int64, error)
	// MinFreeBytes is the free space below which new mail is refused; see DiskThreshold. Default 256 MiB.
	MinFreeBytes int64
	// Lag tells how many committed entries this node has not applied. Nil: only the read barrier's duration tells.
	Lag func() uint64
	// MaxLag is the lag beyond which the node is not ready. Default 50,000.
	MaxLag uint64
	// Undelete tells how long a message that nothing shows any longer is kept, in replicated time. Nil: 7 days. See sweepGrace.
	Undelete func() time.Duration
	// ScrubBytesPerSecond bounds the scrub. Default 8 MiB/s.
	ScrubBytesPerSecond int64
	// OnAccepted is called for each message that the cluster has accepted through this node, before
	// the client is answered, once the cluster has store.FormatGuards. It must be fast. Nil: none.
	OnAccepted func(*storepb.AddMessage, *storepb.Result)

	Limits    Limits
	Intervals Intervals
	// Now is the wall clock for what users see; default time.Now. Elapsed time is read from it too, so it should carry a monotonic part.
	Now     func() time.Time
	Metrics *Metrics     // nil: counted, and shown nowhere
	Logger  *slog.Logger // nil: none
}

// withDefaults fills in what is not set and refuses what cannot work.
func (c Config) withDefaults() (Config, error) {
	if c.Self == "" || c.Machine == nil || c.Blobs == nil || c.Log == nil || c.Peers == nil || c.DataIncarnation == [16]byte{} {
		return c, store.Errorf(store.ErrInvalid, "replica: a required field is not set")
	}
	if c.InlineBytes < 0 || c.InlineBytes > 64<<10 {
		return c, store.Errorf(store.ErrInvalid, "replica: inline bodies of %d bytes, must be up to 64 KiB", c.InlineBytes)
	}
	c.MaxVersion = cmp.Or(c.MaxVersion, state.CommandVersion)
	c.InlineBytes = cmp.Or(c.InlineBytes, 16<<10)
	c.MinFreeBytes = cmp.Or(c.MinFreeBytes, 256<<20)
	c.MaxLag = cmp.Or(c.MaxLag, 50_000)
	c.ScrubBytesPerSecond = cmp.Or(c.ScrubBytesPerSecond, 8<<20)
	if c.Undelete == nil {
		c.Undelete = func() time.Duration { return 7 * 24 * time.Hour }
	}
	c.Limits.setDefaults()
	c.Intervals.setDefaults()
	if c.Now == nil {
		c.Now = time.Now
	}
	c.Metrics = cmp.Or(c.Metrics, NewMetrics())
	c.Logger = cmp.Or(c.Logger, slog.New(slog.DiscardHandler))
	c.Logger = c.Logger.With("pkg", "replica", "node", string(c.Self))
	return c, nil
}

func (l *Limits) setDefaults() {
	l.Proposals = cmp.Or(l.Proposals, 4096)
	l.ProposalBytes = cmp.Or(l.ProposalBytes, 64<<20)
	l.Uploads = cmp.Or(l.Uploads, 2048)
	l.UploadBytes = cmp.Or(l.UploadBytes, 128<<20)
	l.ReceiveBytes = cmp.Or(l.ReceiveBytes, 8<<20)
	l.StreamsPerPeer = cmp.Or(l.StreamsPerPeer, 64)
}

func (i *Intervals) setDefaults() {
	i.Propose = cmp.Or(i.Propose, time.Minute)   // for a busy cluster; losing the quorum ends the wait at once
	i.Barrier = cmp.Or(i.Barrier, 4*time.Second) // a refusal must come within 5 s
	i.Straggler = cmp.Or(i.Straggler, 5*time.Millisecond)
	i.Abandon = cmp.Or(i.Abandon, time.Second)
	i.SlowCopy = cmp.Or(i.SlowCopy, 250*time.Millisecond)
	i.Stream = cmp.Or(i.Stream, 10*time.Second)
	i.StreamIdle = cmp.Or(i.StreamIdle, 30*time.Second)
	i.Ready = cmp.Or(i.Ready, time.Second)
	i.ReadyLimit = cmp.Or(i.ReadyLimit, 3*time.Second)
	i.Fetch = cmp.Or(i.Fetch, time.Second)
	i.Tick = cmp.Or(i.Tick, 10*time.Second)
	i.Epoch = cmp.Or(i.Epoch, 10*time.Minute)
	i.Missing = cmp.Or(i.Missing, 10*time.Second)
	i.Settle = cmp.Or(i.Settle, 2*time.Second)
	i.Sweep = cmp.Or(i.Sweep, time.Minute)
	i.Compact = cmp.Or(i.Compact, 10*time.Minute)
	i.Reclaim = cmp.Or(i.Reclaim, 2*time.Second)
	i.Scrub = cmp.Or(i.Scrub, 24*time.Hour)
	i.Reconcile = cmp.Or(i.Reconcile, time.Hour)
	i.Maintenance = cmp.Or(i.Maintenance, 10*time.Second)
}
