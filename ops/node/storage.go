package node

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"syscall"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/backup/jobs"
	"github.com/quorumail/quorumail/ops/moving/intake"
	"github.com/quorumail/quorumail/ops/node/identity"
	"github.com/quorumail/quorumail/ops/node/internal/adapt"
	"github.com/quorumail/quorumail/ops/node/internal/space"
	"github.com/quorumail/quorumail/ops/node/offline"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/blob"
	"github.com/quorumail/quorumail/store/durable"
	"github.com/quorumail/quorumail/store/kv"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/textindex"
)

// openStorage opens the message bodies and then the state, which refers to them. If cache is nil,
// each has its own.
func (n *node) openStorage(cache *kv.Cache) (err error) {
	skip, err := offline.Skipper(n.cfg.DataDir, n.log, func() { n.wantsComparison.Store(true) })
	if err != nil {
		return err
	}
	n.reserve = space.OpenReserve(tuned(n.platform, space.ReserveConfig{DataDir: n.cfg.DataDir, MinFreeBytes: n.cfg.Limits.MinFreeDiskBytes,
		HalfBytes: n.footprint().reserveBytes, FreeBytes: n.freeBytes, Logger: n.log}))
	n.bodyDisk = identity.BodyDisk(n.cfg.DataDir)
	n.blobs, err = blob.Open(tuned(n.platform, blob.Config{Dir: identity.Bodies(n.cfg.DataDir), FS: n.storeFS(), Cache: cache,
		SegmentBytes: n.footprint().bodySegmentBytes, IndexMemTableBytes: n.footprint().bodyIndexMemTableBytes, OnFatal: n.fatal, Logger: n.log}))
	if errors.Is(err, syscall.EAGAIN) { // older versions and offline commands lock only the stores
		return identity.InUse(n.cfg.DataDir)
	}
	if err != nil {
		return err
	}
	n.machine, err = state.Open(state.Config{Dir: filepath.Join(n.cfg.DataDir, "state"), FS: n.storeFS(), Cache: cache, Blobs: n.reserve.GuardBodies(n.blobs),
		NoSpareLogs: n.footprint().noSpareStateLogs, Self: store.ServerID(n.id.ID), Logger: n.log, OnFatal: n.fatal, Skip: skip, RefuseDiverged: true})
	if err != nil {
		return errors.Join(err, n.blobs.Close())
	}
	n.machine.OnApplied(n.mailChanges.Applied)
	n.openTierReader()
	return nil
}

// storeFS is the file system of the stores without which the node cannot run.
func (n *node) storeFS() vfs.FS { return n.reserve.Guard(n.platform.fs) }

func (n *node) closeStorage() error {
	if n.comparer != nil {
		n.comparer.Close()
	}
	n.tierReader.Close()
	return errors.Join(n.machine.Close(), n.blobs.Close())
}

func (n *node) openSpace() {
	n.space = space.New(space.Config{Self: n.id.ID, DataDir: n.cfg.DataDir, MinFreeBytes: n.cfg.Limits.MinFreeDiskBytes, DiskSpace: durable.OS.Space,
		BodyDisk: n.bodyDisk, CatchingUp: n.catchingUp,
		Cluster: n.cluster, Replica: n.replica, Bodies: n.blobs.Usage, CompactState: n.machine.Compact, NameOf: n.roster.Name, Logger: n.log})
}

// catchingUp reports whether the node is behind the cluster, or is fetching bodies in bulk. A few
// missing bodies do not count, because they may be lost for good.
func (n *node) catchingUp() bool {
	const bulk = 100
	missing, err := n.replica.ToFetch(bulk)
	return err != nil || missing >= bulk || !n.ready.ServesReaders()
}

const searchDir = "search"

// openTexts opens the search index. The node also works without one. Only a store node has an
// index, so other roles delete the one that they may have had.
func (n *node) openTexts(cache *kv.Cache) {
	dir := filepath.Join(n.cfg.DataDir, searchDir)
	if n.role != store.RoleStore {
		if err := os.RemoveAll(dir); err != nil {
			n.log.Warn("failed to delete the search index", "pkg", "node", "err", err)
		}
		return
	}
	incarnation := n.id.Incarnation()
	mail := adapt.IndexedMail{Replica: n.replica, Machine: n.machine, FreeBytes: n.freeBytes, MinFreeBytes: n.cfg.Limits.MinFreeDiskBytes}
	peers := adapt.IndexPeers{Self: n.id.ID, Cluster: n.cluster, StoreNodes: n.roster.StoreNodes, Alive: n.roster.Alive}
	x, err := textindex.Open(textindex.Config{Dir: dir, Mark: incarnation[:], Mail: mail, FS: n.platform.fs, Cache: cache,
		Extractor: n.extractor, Peers: peers, Notified: true, Metrics: n.meters.Search, Logger: n.log})
	if err != nil {
		n.log.Warn("failed to open the search index; searches will read every message", "pkg", "node", "err", err)
		return
	}
	n.texts = x
	peers.Serve(x)
	n.mailChanges.Tell(x)
}

func (n *node) runTexts(ctx context.Context) error {
	if n.texts == nil {
		return nil
	}
	return n.texts.Run(ctx)
}

// closeTexts must be called after the last session has ended.
func (n *node) closeTexts() error {
	if n.texts == nil {
		return nil
	}
	return n.texts.Close()
}

func (n *node) openBackups() (err error) {
	var jobStore jobs.Store = n.replica
	offsite := n.role == store.RoleReplica
	if offsite {
		if jobStore, err = jobs.OpenLocalStore(n.cfg.DataDir); err != nil {
			return err
		}
	}
	pacer := jobs.NewPacer(n.directory.Lookup, n.replica.NewPace())
	n.backupSource = jobs.NodeSource{Self: store.ServerID(n.id.ID), Machine: n.machine, Replica: n.replica, Members: n.roster.StoreNodes, Pacer: pacer}
	n.backups = jobs.New(jobs.Config{ID: string(n.id.ID), Name: n.cfg.Name, DataDir: n.cfg.DataDir, BodyDir: identity.BodyDir(n.cfg.DataDir), Store: jobStore, Offsite: offsite, Source: n.backupSource,
		Directories: n.cfg.Limits.BackupDirectories(),
		Collections: n.calendarAdmin(),
		Intake:      intake.New(n.replica), Sealer: &n.keys.Sealer, Pacer: pacer, Lookup: n.directory.Lookup, Ready: n.ready.Check, Now: n.roster.Now, Logger: n.log,
		Verified: func(ctx context.Context, location string, b admin.Backup) error {
			return n.surveyor.RecordVerifiedBackup(ctx, location, b)
		}})
	return nil
}
