package cluster

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"

	"github.com/hashicorp/raft"

	"github.com/quorumail/quorumail/cluster/raftlog"
	"github.com/quorumail/quorumail/store/durable"
)

// raftFolder is where a data folder has the log.
const raftFolder = "raft"

// StoppedLog is the log of a node that does not run, for those who save what it holds.
type StoppedLog struct{ log *raftlog.Log }

// OpenStoppedLog opens the log of a data folder. While it is open the node cannot start.
func OpenStoppedLog(ctx context.Context, dataDir, kind string, logger *slog.Logger) (*StoppedLog, error) {
	l, err := openLog(ctx, dataDir, kind, logger)
	if err != nil {
		return nil, err
	}
	return &StoppedLog{l}, nil
}

func openLog(ctx context.Context, dataDir, kind string, logger *slog.Logger) (*raftlog.Log, error) {
	return raftlog.Open(ctx, raftlog.Config{Dir: filepath.Join(dataDir, raftFolder), Kind: kind, Logger: logger, Salvage: true,
		OnFatal: func(error) {}}) // what fails afterwards says so
}

// Close lets the log go.
func (l *StoppedLog) Close() error { return l.log.Close() }

// Command reads the command of an entry; ErrTruncated when the log no longer reaches back to it.
func (l *StoppedLog) Command(index uint64) ([]byte, error) { return commandAt(l.log, index) }

// Behind calls f for each entry behind a position of the node's Machine, in order. Whether these were committed only the other nodes could tell. An
// error that is not f's means that the log is damaged, or does not continue that position: nothing more can be had from it.
func (l *StoppedLog) Behind(pos Position, f func(Entry) error) error {
	last, err := l.log.LastIndex()
	if err != nil || last <= pos.Index {
		return err
	}
	if _, err := agrees(l.log, pos); err != nil {
		return err
	}
	for i := pos.Index + 1; i <= last; i++ {
		var e raft.Log
		if err := l.log.GetLog(i, &e); err != nil {
			return fmt.Errorf("read entry %d: %w", i, err)
		}
		if err := f(entryOf(&e)); err != nil {
			return err
		}
	}
	return nil
}

// StoppedAddresses are where a node that does not run would seek another one, the likeliest first.
func StoppedAddresses(dataDir string, s Server) []string {
	return openAddressBook(durable.Disk{}, dataDir, slog.New(slog.DiscardHandler)).ways(s.ID, s.Address)
}

// BeginLogAt replaces the log of a stopped node by an empty one that goes on from a position of its Machine, which must be durable. It can be repeated.
func BeginLogAt(ctx context.Context, dataDir, kind string, pos Position) error {
	dir := filepath.Join(dataDir, raftFolder)
	if err := os.RemoveAll(dir); err != nil {
		return fmt.Errorf("remove the log: %w", err)
	}
	log, err := openLog(ctx, dataDir, kind, nil)
	if err != nil {
		return err
	}
	// Terms go on, too: an entry of an earlier one behind a later one would be no log.
	err = log.SetUint64([]byte("CurrentTerm"), pos.Term)
	if err == nil {
		err = newInstalls(durable.Disk{}, dir).markBegun(installMark{Index: pos.Index, Term: pos.Term, LogEmpty: true})
	}
	return errors.Join(err, log.Close())
}
