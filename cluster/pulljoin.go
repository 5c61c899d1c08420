package cluster

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"path/filepath"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/quorumail/quorumail/cluster/transport"
	"github.com/quorumail/quorumail/store/durable"
)

// joinPatience is how long the transfer to a joining node may make no progress.
const joinPatience = 15 * time.Minute

// Newcomer is a node that has yet to take part. Whatever it has of a log would be dropped.
type Newcomer struct {
	Port    *transport.Port
	DataDir string
	Machine Machine
	FS      vfs.FS // nil: the operating system's
	Logger  *slog.Logger
	Offsite bool // it is behind an unreliable link
}

// PullCheckpoint brings the whole state from the members at the addresses into the Machine. The
// transfer continues with any of them after a failure, and with the next call after an error or a
// restart. From members that run 0.2.0, it falls back to FetchCheckpoint.
func (c Newcomer) PullCheckpoint(ctx context.Context, addresses []string) error {
	machine, ok := c.Machine.(RangeMachine)
	if !ok {
		return c.fetchFromAny(ctx, addresses)
	}
	monitor := newTransferMonitor(durable.Disk{FS: c.FS}, c.DataDir, c.Logger)
	err := c.pull(ctx, newTransfer(machine, monitor, 2*offsiteTimeout, c.openRanges), addresses)
	switch {
	case errors.Is(err, errNotSent) && ctx.Err() == nil:
		return errors.Join(monitor.discard(machine), c.fetchFromAny(ctx, addresses))
	case err != nil:
		return err
	case monitor.current().Long: // the record makes the node ask for the log until it has caught up
		return monitor.installed()
	}
	return monitor.discard(machine)
}

func (c Newcomer) pull(ctx context.Context, t *transfer, addresses []string) error {
	defer t.close()
	for oldest := uint64(0); ; {
		err := t.attempt(ctx, addresses, oldest, 0)
		if err != nil {
			if c.givesUp(t, err) || !t.awaitRetry(ctx, err) {
				return err
			}
			continue
		}
		// If the source's log has moved past the state, another pass fetches only the differences.
		if oldest = max(t.receiver.logStart, 1) - 1; !t.reaches(oldest) {
			continue
		}
		f := fetcher{raftDir: filepath.Join(c.DataDir, raftFolder), machine: c.Machine, disk: t.monitor.disk}
		at := t.receiver.Position
		return f.restore(installMark{Index: at.Index, Term: at.Term, LogEmpty: true}, func() error { return t.receiver.state.Activate(at) })
	}
}

// givesUp reports at once what an administrator has to fix, such as a full disk or a closed port.
func (c Newcomer) givesUp(t *transfer, err error) bool {
	switch {
	case errors.As(err, new(localError)):
		return true
	case c.Offsite:
	case t.receiver.HeldBytes == 0, errors.Is(err, errNotSent) && t.stalled() > stallWarnAfter:
		return true
	}
	return t.stalled() > joinPatience
}

func (c Newcomer) openRanges(ctx context.Context, address string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, offsiteTimeout)
	defer cancel()
	conn, err := c.Port.Dial(ctx, transport.ProtoBulk, "", address)
	if err != nil {
		return nil, err
	}
	return beginStream(conn, methodRanges)
}

func (c Newcomer) fetchFromAny(ctx context.Context, addresses []string) error {
	failures := []error{errors.New("no node has supplied a snapshot")}
	for _, address := range addresses {
		err := FetchCheckpoint(ctx, c.Port, address, c.DataDir, c.Machine, c.FS)
		if err == nil {
			return nil
		}
		failures = append(failures, err)
	}
	return errors.Join(failures...)
}
