package node

import (
	"cmp"
	"errors"
	"log/slog"
	"math"
	"os"
	"sync"
	"sync/atomic"
	"syscall"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/cluster/transport"
	"github.com/quorumail/quorumail/internal/doctext"
	"github.com/quorumail/quorumail/internal/logging"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/health/alert"
	"github.com/quorumail/quorumail/ops/node/identity"
	"github.com/quorumail/quorumail/ops/node/internal/meters"
	"github.com/quorumail/quorumail/ops/node/internal/serving"
	"github.com/quorumail/quorumail/ops/node/offline"
	"github.com/quorumail/quorumail/ops/node/supervisor"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/broken"
	"github.com/quorumail/quorumail/store/durable"
)

// host is what store nodes and front ends have in common: the configuration, the log and the
// sockets of the process.
type host struct {
	cfg        *config.Config
	version    string // of the binary
	log        *slog.Logger
	level      *slog.LevelVar
	id         identity.Node // of a store node
	role       store.Role    // in which this process runs
	bodyDisk   string        // the body directory if it is on a disk of its own, or ""
	meters     *meters.Set
	platform   platform
	supervisor *supervisor.Notifier
	ports      *serving.Ports                 // for clients and administrators
	port       atomic.Pointer[transport.Port] // for other nodes

	lastAlerter atomic.Pointer[alert.Alerter] // nil on a front end and early in the start
	lastAlert   sync.Once
}

// platform is the operating system. The zero value is the real one; tests substitute disks and
// networks that they can break.
type platform struct {
	fs      vfs.FS            // of the log, the state and the bodies
	network transport.Network // between the nodes
	exit    func(error)       // ends the process
	tune    func(config any)  // changes a part's configuration, given a pointer to it
	opened  func(*node)       // receives the node when all its parts exist
}

// tuned returns a part's configuration as the platform wants it. The simulator sets tiny limits.
func tuned[T any](p platform, config T) T {
	if p.tune != nil {
		p.tune(&config)
	}
	return config
}

func newHost(cfg *config.Config, version string) *host {
	level := &slog.LevelVar{}
	log := NewLogger(cfg, level)
	return &host{cfg: cfg, version: version, log: log, level: level, meters: meters.New(), ports: &serving.Ports{Node: cfg, Logger: log}}
}

// NewLogger returns the node's logger. Its level can be changed while the node runs.
func NewLogger(cfg *config.Config, level *slog.LevelVar) *slog.Logger {
	if err := level.UnmarshalText([]byte(cfg.Log.Level)); err != nil {
		level.Set(slog.LevelInfo) // the configuration was checked
	}
	if cfg.Log.Format == "json" {
		return slog.New(logging.NewJSONHandler(os.Stderr, level))
	}
	return slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: level}))
}

// lockDataDir creates the data directory if necessary and locks it. It fails if a restore or a
// recovery was interrupted. A build with deliberate faults, which tests the tests, logs that.
func lockDataDir(dir string, log *slog.Logger) (release func(), err error) {
	notice, err := broken.Notice()
	if err != nil {
		return nil, err
	}
	if notice != "" {
		log.Error(notice, "pkg", "node")
	}
	if err := durable.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	if err := offline.Unfinished(dir); err != nil {
		return nil, err
	}
	return identity.Lock(dir)
}

// fatal ends the process, because a dead replica is safe and a wrong one is not. It closes the
// sockets first: a hung disk can keep the process from exiting, and clients would wait for it
// instead of turning to another node.
func (h *host) fatal(err error) {
	h.ports.Sockets.Cut()
	if port := h.port.Load(); port != nil {
		port.Close()
	}
	if errors.Is(err, cluster.ErrDiverged) {
		err = errors.Join(err, offline.MarkDiverged(h.cfg.DataDir, err), offline.CheckNotDiverged(h.cfg.DataDir, h.cfg.Name))
	}
	h.log.Error("stopping after a fatal error", "pkg", "node", "err", err)
	if h.platform.exit != nil {
		h.platform.exit(err)
	}
	h.alertBeforeExit(err)
	if errors.Is(err, cluster.ErrStartAgain) || errors.Is(err, errOutvoted) {
		h.restart()
	}
	os.Exit(3)
}

// restart replaces this process with a new one with the same arguments. It returns only on failure.
func (h *host) restart() {
	bin, err := os.Executable()
	if err == nil {
		doctext.StopIdleWorkers()
		err = syscall.Exec(bin, os.Args, os.Environ())
	}
	h.log.Error("failed to restart", "pkg", "node", "err", err)
}

// freeBytes returns the free space on the data directory's disk.
func (h *host) freeBytes() (int64, error) { return freeBytesAt(h.cfg.DataDir) }

// bodyFreeBytes returns the free space on the disk that holds the message bodies.
func (h *host) bodyFreeBytes() (int64, error) { return freeBytesAt(cmp.Or(h.bodyDisk, h.cfg.DataDir)) }

// leastFreeBytes returns the free space on the fuller disk.
func (h *host) leastFreeBytes() (int64, error) {
	_, free, err := h.fullestDisk()
	return free, err
}

// fullestDisk returns the data directory or the body directory, whichever has less free space.
func (h *host) fullestDisk() (dir string, free int64, err error) {
	if free, err = h.freeBytes(); err != nil || h.bodyDisk == "" {
		return h.cfg.DataDir, free, err
	}
	if bodies, err := h.bodyFreeBytes(); err != nil || bodies < free {
		return h.bodyDisk, bodies, err
	}
	return h.cfg.DataDir, free, nil
}

func freeBytesAt(dir string) (int64, error) {
	free, err := durable.FreeBytes(dir)
	return int64(min(free, math.MaxInt64)), err
}
