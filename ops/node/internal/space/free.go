package space

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/health"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/replica"
)

const (
	// A request is answered within a minute. What takes longer goes on in the background.
	bodiesTimeout = 40 * time.Second
	nodeTimeout   = 50 * time.Second
	freeTimeout   = 57 * time.Second

	caughtUpTimeout = 5 * time.Second
	// keptLogEntries lets members that are slightly behind catch up from the log.
	keptLogEntries = 1024
	// flushBytes is the room for writing out the state's memtable and beginning its next write-ahead
	// log, which a snapshot and a compaction both do.
	flushBytes = 24 << 20
	// smallStateBytes is a size below which compacting the state frees less than that flush takes.
	smallStateBytes = 128 << 20
)

func (s *Service) free(ctx context.Context, _ admin.Empty) (out admin.FreedSpace, _ error) {
	for _, a := range askAll[admin.NodeFreed](ctx, s, methodFree, freeTimeout) {
		n := a.result
		n.Name, n.Role, n.Obstacles = a.name, a.specialRole(), append([]string{}, n.Obstacles...)
		if a.failure != "" {
			n.Error = a.failure
		}
		out.Nodes = append(out.Nodes, n)
	}
	return out, ctx.Err()
}

// freeHere frees space on this node. The steps that need the least room come first, and a step that
// fails does not keep the others from running.
func (s *Service) freeHere(ctx context.Context) (admin.NodeFreed, error) {
	ctx, cancel := context.WithTimeout(ctx, nodeTimeout)
	defer cancel()
	out := admin.NodeFreed{FreeBeforeBytes: s.freeBytes()}
	_, before, _ := s.Disks() // the replica logs an error
	bodiesCtx, cancelBodies := context.WithTimeout(ctx, bodiesTimeout)
	defer cancelBodies()
	obstacles, bodiesErr := s.cfg.Replica.FreeSpace(bodiesCtx)
	out.Obstacles = describeObstacles(obstacles)
	why, logErr := s.truncateLog(ctx)
	if why != "" {
		out.Obstacles = append(out.Obstacles, why)
	}
	if err := errors.Join(bodiesErr, logErr, s.compactState(ctx)); err != nil {
		out.Error = err.Error()
	}
	s.awaitReadiness(ctx)
	out.FreeBytes = s.freeBytes()
	if _, after, _ := s.Disks(); after != nil {
		out.BodyDisk = &admin.BodyDiskFreed{FreeBeforeBytes: before.FreeBytes, FreeBytes: after.FreeBytes}
	}
	out.ThresholdBytes, out.Low = s.cfg.Replica.DiskThreshold()
	return out, nil
}

// awaitReadiness gives the replica a moment to notice the free space, so that the node accepts mail
// when the command returns.
func (s *Service) awaitReadiness(ctx context.Context) {
	for range 30 {
		data, bodies, _ := s.Disks()
		d := health.Vitals{Disk: data, BodyDisk: bodies}.FullestDisk()
		if !d.Full || d.FreeBytes < d.ReserveBytes || !task.Sleep(ctx, 100*time.Millisecond) {
			return
		}
	}
}

// freeBytes measures the data directory's disk. It returns 0 if the disk cannot be examined, which the replica logs.
func (s *Service) freeBytes() int64 {
	free, _, _ := s.cfg.DiskSpace(s.cfg.DataDir)
	return int64(free)
}

// truncateLog removes the old files of the Raft log, or returns why it must not. A member that is
// behind would need a snapshot instead, and with it room for a second copy of the state.
func (s *Service) truncateLog(ctx context.Context) (obstacle string, err error) {
	s.truncating.Lock()
	defer s.truncating.Unlock()
	if s.oldLogBytes() == 0 {
		return "", nil
	}
	var behind []string
	for _, a := range askAll[admin.Empty](ctx, s, methodCaughtUp, caughtUpTimeout) {
		if a.failure != "" && a.role != store.RoleReplica { // the main site never waits for a replica
			behind = append(behind, a.name)
		}
	}
	if len(behind) > 0 {
		return fmt.Sprintf("the Raft log is kept for nodes that are down, behind or not upgraded: %s", strings.Join(behind, ", ")), nil
	}
	if s.freeBytes() < flushBytes {
		return fmt.Sprintf("truncating the Raft log needs %d MiB of free space", flushBytes>>20), nil
	}
	return "", s.cfg.Cluster.TruncateLog(keptLogEntries)
}

// compactState runs only with room for a second copy of the state, because a full disk would stop the
// node. The store also compacts itself over time, so a compaction that is skipped or cut short is not
// reported.
func (s *Service) compactState(ctx context.Context) error {
	var size int64
	if err := walkFiles(filepath.Join(s.cfg.DataDir, "state"), func(name string, bytes int64) {
		if strings.HasSuffix(name, ".sst") {
			size += bytes
		}
	}); err != nil {
		return err
	}
	if size < smallStateBytes || s.freeBytes() < size+flushBytes+s.cfg.MinFreeBytes/4 {
		return nil
	}
	if err := s.cfg.CompactState(ctx); err != nil && ctx.Err() == nil {
		return fmt.Errorf("compact the state: %w", err)
	}
	return nil
}

func describeObstacles(o replica.Obstacles) []string {
	list := []string{}
	add := func(applies bool, text string) {
		if applies {
			list = append(list, text)
		}
	}
	add(o.NoQuorum, "the cluster has no quorum, so unreferenced mail cannot be dropped; start the nodes that are down")
	add(o.Backup, "a backup is running and holds unreferenced mail; that space is freed after the backup has ended")
	add(o.OldFormat, "deleted mail is kept for mailbox.undelete_window until you run `quorumail upgrade finish`")
	add(o.Grace, "some mail was deleted only seconds ago; its space is freed shortly")
	add(o.Compacting, "compaction is still running, and continues in the background")
	add(o.NoRoom, "the disk is too full for compaction; remove other files or enlarge the disk, to get 64 MiB of free space")
	add(o.Readers, "a client is still reading from a file with deleted mail; that space is freed when it has finished")
	return list
}
