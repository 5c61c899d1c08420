package cluster

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"path/filepath"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/quorumail/quorumail/cluster/transport"
	"github.com/quorumail/quorumail/store/durable"
)

// The streams on which a new node fetches the state in one piece, if either node runs 0.2.0 or earlier. An even older program knows only the first, and hangs up at the other.
const (
	methodCheckpoint       = "checkpoint"
	methodPackedCheckpoint = "checkpoint.zstd"
)

// checkpointHead is how a checkpoint begins on a stream: size, index and term, so that its receiver can note what it is about to become. It is never
// compressed.
const checkpointHead = 24

func (n *Node) sendCheckpoint(c net.Conn, method string) {
	pos, size, r, err := n.cfg.Machine.Checkpoint()
	if err != nil {
		n.cfg.Logger.Error("failed to take a snapshot for a new node", "pkg", "cluster", "err", err)
		return
	}
	defer r.Close()
	var out net.Conn = &line{Conn: c, pause: bulkPause}
	h := binary.BigEndian.AppendUint64(nil, uint64(size))
	h = binary.BigEndian.AppendUint64(h, pos.Index)
	h = binary.BigEndian.AppendUint64(h, pos.Term)
	if _, err = out.Write(h); err == nil && method == methodPackedCheckpoint {
		out, err = pack(out)
	}
	if err == nil {
		_, _ = io.CopyBuffer(out, r, make([]byte, packedWindow)) // the receiver counts the bytes
	}
}

var errNotSent = errors.New("the node did not send a snapshot")

// FetchCheckpoint brings the whole state of a member at address into machine, before this node takes part. The node must be new: what
// it has of a log would be dropped. A nil file system is the operating system's.
func FetchCheckpoint(ctx context.Context, p *transport.Port, address, dataDir string, machine Machine, fs vfs.FS) error {
	f := fetcher{p, address, filepath.Join(dataDir, raftFolder), machine, durable.Disk{FS: fs}}
	err := f.fetch(ctx, methodPackedCheckpoint)
	if errors.Is(err, errNotSent) {
		err = f.fetch(ctx, methodCheckpoint)
	}
	return err
}

// fetcher is a new node that fetches the state.
type fetcher struct {
	port    *transport.Port
	address string
	raftDir string
	machine Machine
	disk    durable.Disk
}

func (f fetcher) fetch(ctx context.Context, method string) error {
	c, err := f.port.Dial(ctx, transport.ProtoBulk, "", f.address)
	if err != nil {
		return err
	}
	if c, err = beginStream(c, method); err != nil {
		return err
	}
	defer c.Close()
	stop := context.AfterFunc(ctx, func() { c.Close() })
	defer stop()
	var in net.Conn = &line{Conn: c, pause: bulkPause}
	var h [checkpointHead]byte
	if _, err := io.ReadFull(in, h[:]); errors.Is(err, io.EOF) {
		return fmt.Errorf("fetch the state: %w", errNotSent)
	} else if err != nil {
		return fmt.Errorf("fetch the state: %w", err)
	}
	if method == methodPackedCheckpoint {
		if in, err = unpack(in); err != nil {
			return err
		}
	}
	mark := installMark{Index: binary.BigEndian.Uint64(h[8:]), Term: binary.BigEndian.Uint64(h[16:]), LogEmpty: true}
	return f.restore(mark, func() error { return f.machine.Restore(io.LimitReader(in, int64(binary.BigEndian.Uint64(h[:])))) })
}

func (f fetcher) restore(mark installMark, replaceState func() error) error {
	if err := f.disk.MkdirAll(f.raftDir, 0o700); err != nil {
		return err
	}
	if err := newInstalls(f.disk, f.raftDir).markBegun(mark); err != nil {
		return err
	}
	if err := replaceState(); err != nil {
		return fmt.Errorf("install the snapshot: %w", err)
	}
	if got := f.machine.Position(); !mark.is(got) {
		return fmt.Errorf("the fetched snapshot is at log index %d, expected %d", got.Index, mark.Index)
	}
	return nil
}
