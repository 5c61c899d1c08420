package cluster

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft"
	"github.com/klauspost/compress/zstd"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/store/durable"
)

// Raft sends a snapshot in one request, which starts again from zero after any failure. For an
// off-site member, a node exports the snapshot to a compressed file instead, and the member pulls
// that file from any offset (R2). The leader only says that a snapshot is needed.

const (
	methodSnapshotNeeded = "snapshot.needed"
	methodPullSnapshot   = "snapshot.pull"
	// exportFolder, in the data directory, has two files for each member: ID and ID.json.
	exportFolder = "exports"
	// exportLifetime is how long an export that is not read is kept.
	exportLifetime = 48 * time.Hour
	// exportReuse is how long an export is offered again instead of writing a new one. A member that
	// keeps losing its download must not make this node read its whole state each time.
	exportReuse = time.Hour
	// exportPause times the duration of a failed export passes before the next attempt.
	exportPause = 20
	// exportReserve is the disk space that must be free in addition to the uncompressed snapshot
	// and Config.MinFreeBytes.
	exportReserve = 256 << 20
	// pullRetry is the pause between two requests while a snapshot is needed.
	pullRetry = 2 * time.Second
	// maxPullMessage bounds a request, an answer, and the description of an export.
	maxPullMessage = 64 << 10
)

// exportInfo describes an exported snapshot.
type exportInfo struct {
	Position   Position `json:"position"`
	StateBytes int64    `json:"state_bytes"`
	FileBytes  int64    `json:"file_bytes"`
	Digest     string   `json:"sha256"` // of the file
}

// pullRequest is the first line of the stream methodPullSnapshot.
type pullRequest struct {
	Digest   string `json:"sha256"` // of the export to resume; empty: a new one
	Offset   int64  `json:"offset"`
	MinIndex uint64 `json:"min_index"` // of a new export
}

// pullAnswer is the first line of the answer. If it names an export, the file follows: from the
// offset if it is the requested one, and otherwise from its beginning.
type pullAnswer struct {
	Export *exportInfo `json:"export,omitempty"` // nil, without Error: it is being written
	Error  string      `json:"error,omitempty"`
}

// exports are the snapshots that this node holds for off-site members.
type exports struct {
	mu sync.Mutex
	of map[ServerID]*export // guarded by mu, as the fields of each
}

type export struct {
	info  *exportInfo // nil while it is written
	err   error       // why it could not be written
	renew time.Time   // from when a request for a new export replaces this one
	used  time.Time
}

// awaitPull replaces InstallSnapshot for an off-site member. It returns when the member's state has
// reached this node's log, or this node no longer leads.
func (t boundTransport) awaitPull(id raft.ServerID, req *raft.InstallSnapshotRequest, res *raft.InstallSnapshotResponse, own *retained) error {
	n := t.n
	_ = own.Close() // Raft has opened this node's state, which is not sent
	for n.replicatesTo(ServerID(id), req.Term) {
		if at, ok := n.askForPull(ServerID(id)); ok {
			// Raft reads the description of the snapshot again, and continues after its index.
			own.meta.Index, req.LastLogIndex, req.LastLogTerm = at.Index, at.Index, at.Term
			res.Term, res.Success = req.Term, true
			return nil
		}
		if !task.Sleep(n.ctx, pullRetry) {
			break
		}
	}
	return errNotLeader
}

// askForPull tells a member where this node's log begins. It reports whether the member's position
// is in the log.
func (n *Node) askForPull(id ServerID) (at Position, ok bool) {
	ctx, cancel := context.WithTimeout(n.ctx, offsiteTimeout)
	defer cancel()
	first, err := n.log.FirstIndex()
	if err != nil {
		return at, false
	}
	request, _ := json.Marshal(first) // a number
	raw, err := n.Call(ctx, id, methodSnapshotNeeded, request)
	if err != nil || json.Unmarshal(raw, &at) != nil {
		return at, false
	}
	var e raft.Log
	return at, n.logs.GetLog(at.Index, &e) == nil && e.Term == at.Term
}

func (n *Node) exportPath(id ServerID) string {
	return filepath.Join(n.cfg.DataDir, exportFolder, string(id))
}

// serveExport answers a pullRequest.
func (n *Node) serveExport(ctx context.Context, from ServerID, c net.Conn) {
	conn := &line{Conn: c, pause: bulkPause}
	var req pullRequest
	if json.NewDecoder(io.LimitReader(conn, maxPullMessage)).Decode(&req) != nil {
		return
	}
	info, err := n.exportFor(from, req)
	answer := pullAnswer{Export: info}
	if err != nil {
		answer.Error = err.Error()
	}
	if json.NewEncoder(conn).Encode(answer) != nil || info == nil {
		return
	}
	if info.Digest != req.Digest {
		req.Offset = 0
	}
	if err := n.sendExport(ctx, conn, from, req.Offset, info.FileBytes); err != nil {
		n.cfg.Logger.Debug("a snapshot transfer was interrupted", "pkg", "cluster", "node", from, "err", err)
	}
}

// exportFor returns the export that answers a request. If there is none, it starts to write one.
func (n *Node) exportFor(id ServerID, req pullRequest) (*exportInfo, error) {
	if !n.cfg.IsOffsite(id) {
		return nil, fmt.Errorf("node %s is not known as a replica", id)
	}
	n.exports.mu.Lock()
	defer n.exports.mu.Unlock()
	switch e := n.exports.of[id]; {
	case e == nil:
	case e.err != nil:
		if time.Now().Before(e.renew) {
			return nil, e.err
		}
	case e.info == nil:
		return nil, nil
	case req.Digest != "" && req.Digest == e.info.Digest, time.Now().Before(e.renew) && e.info.Position.Index >= req.MinIndex:
		e.used = time.Now()
		return e.info, nil
	}
	if at := n.cfg.Machine.Position().Index; at < req.MinIndex {
		return nil, fmt.Errorf("this node has applied the log only up to entry %d", at)
	}
	e := &export{}
	n.exports.of[id] = e
	n.wg.Go(func() { // not bound to the connection, which may break long before a large state is written
		began, keep := time.Now(), exportReuse
		info, err := n.writeExport(id)
		if err != nil {
			info, keep = nil, maxPullRetry+exportPause*time.Since(began)+pullRetry
			err = errors.Join(fmt.Errorf("export a snapshot: %w", err), n.removeExport(id))
		}
		n.exports.mu.Lock()
		defer n.exports.mu.Unlock()
		e.info, e.err, e.used, e.renew = info, err, time.Now(), time.Now().Add(keep)
	})
	return nil, nil
}

// writeExport writes the file and then its description, so that it can be resumed after a restart.
func (n *Node) writeExport(id ServerID) (*exportInfo, error) {
	disk, path := durable.Disk{FS: n.cfg.FS}, n.exportPath(id)
	if err := errors.Join(disk.MkdirAll(filepath.Dir(path), 0o700), n.removeExport(id)); err != nil {
		return nil, err
	}
	pos, size, state, err := n.cfg.Machine.Checkpoint()
	if err != nil {
		return nil, err
	}
	defer state.Close()
	defer context.AfterFunc(n.ctx, func() { state.Close() })()
	need := uint64(size+n.cfg.MinFreeBytes) + exportReserve
	if free, err := disk.FreeBytes(filepath.Dir(path)); err == nil && free < need {
		return nil, fmt.Errorf("not enough disk space: %d MiB needed, %d MiB free", need>>20, free>>20)
	}
	f, err := n.cfg.FS.Create(path, vfs.WriteCategoryUnspecified)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	digest, err := compressTo(f, state)
	if err == nil {
		err = durable.SyncFile(f)
	}
	stat, statErr := f.Stat()
	if err = errors.Join(err, statErr); err != nil {
		return nil, err
	}
	info := &exportInfo{Position: pos, StateBytes: size, FileBytes: stat.Size(), Digest: digest}
	return info, writeJSON(disk, path+".json", info)
}

// compressTo returns the digest of what it wrote.
func compressTo(w io.Writer, r io.Reader) (string, error) {
	h := sha256.New()
	z, err := zstd.NewWriter(io.MultiWriter(h, w), zstd.WithEncoderConcurrency(1), zstd.WithWindowSize(packedWindow))
	if err != nil {
		return "", err
	}
	_, err = io.Copy(z, r)
	err = errors.Join(err, z.Close())
	return hex.EncodeToString(h.Sum(nil)), err
}

// sendExport sends a part of the file. The sender obeys the bandwidth limit too, because a member
// that is joining does not know it yet.
func (n *Node) sendExport(ctx context.Context, w io.Writer, id ServerID, offset, end int64) error {
	f, err := n.cfg.FS.Open(n.exportPath(id))
	if err != nil {
		n.forgetExport(id)
		return err
	}
	defer f.Close()
	limiter, buf := newByteLimiter(), make([]byte, pieceBytes)
	for looked := (time.Time{}); offset < end; offset += pieceBytes {
		if time.Since(looked) >= offsiteRefresh {
			looked = time.Now()
			limiter.SetLimit(byteLimit(n.cfg.OffsiteBandwidth()))
			n.touchExport(id)
		}
		piece := buf[:min(pieceBytes, end-offset)]
		if k, err := f.ReadAt(piece, offset); k < len(piece) {
			n.forgetExport(id)
			return err
		}
		if err := limiter.WaitN(ctx, len(piece)); err != nil {
			return err
		}
		if _, err := w.Write(piece); err != nil {
			return err
		}
	}
	return nil
}

func (n *Node) touchExport(id ServerID) {
	n.exports.mu.Lock()
	defer n.exports.mu.Unlock()
	if e := n.exports.of[id]; e != nil {
		e.used = time.Now()
	}
}

// forgetExport makes an export that cannot be read expire.
func (n *Node) forgetExport(id ServerID) {
	n.exports.mu.Lock()
	defer n.exports.mu.Unlock()
	if e := n.exports.of[id]; e != nil {
		e.used = time.Time{}
	}
}

func (n *Node) removeExport(id ServerID) error {
	return errors.Join(n.cfg.FS.RemoveAll(n.exportPath(id)+".json"), n.cfg.FS.RemoveAll(n.exportPath(id)))
}

// loadExports finds the exports of an earlier process. Incomplete ones expire at once.
func (n *Node) loadExports() {
	n.exports.of = map[ServerID]*export{}
	names, _ := n.cfg.FS.List(filepath.Join(n.cfg.DataDir, exportFolder)) // usually there is no such directory
	for _, name := range names {
		id, _, _ := strings.Cut(name, ".")
		e := &export{info: &exportInfo{}}
		if readJSON(durable.Disk{FS: n.cfg.FS}, n.exportPath(ServerID(id))+".json", e.info) == nil {
			e.used = time.Now()
		}
		n.exports.of[ServerID(id)] = e
	}
}

// dropStaleExports deletes the exports that were installed, that nobody will ask for, or that keep
// this node from accepting mail.
func (n *Node) dropStaleExports() {
	n.exports.mu.Lock()
	defer n.exports.mu.Unlock()
	for id, e := range n.exports.of {
		if e.info == nil {
			continue
		}
		if time.Since(e.used) < exportLifetime && n.cfg.Refuse(id) == nil && !n.retention.hasReached(id, e.info.Position.Index) && !n.belowMinFree() {
			continue
		}
		delete(n.exports.of, id)
		if err := n.removeExport(id); err != nil {
			n.cfg.Logger.Warn("failed to delete an exported snapshot", "pkg", "cluster", "err", err)
		}
	}
}

func (n *Node) belowMinFree() bool {
	free, err := durable.Disk{FS: n.cfg.FS}.FreeBytes(n.cfg.DataDir)
	return err == nil && free < uint64(n.cfg.MinFreeBytes)
}

func writeJSON(disk durable.Disk, path string, v any) error {
	raw, err := json.Marshal(v)
	if err != nil {
		return err
	}
	return disk.WriteFile(path, raw, 0o600)
}

func readJSON(disk durable.Disk, path string, v any) error {
	raw, err := disk.ReadFile(path, maxPullMessage)
	if err != nil {
		return err
	}
	return json.Unmarshal(raw, v)
}
