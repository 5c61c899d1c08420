package jobs

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"sync"

	"google.golang.org/protobuf/proto"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/blob"
	"github.com/quorumail/quorumail/store/durable"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// localStoreFile, in the data directory, holds a snapshot of a LocalStore.
const localStoreFile = "backup-jobs.state"

// LocalStore is a Store that is not replicated. It gives an off-site replica its own target and jobs,
// which work without the main site. It is a state in memory that is saved after every command.
type LocalStore struct {
	path    string
	machine *state.Machine

	mu     sync.Mutex      // held during a command
	result *storepb.Result // of the last command; guarded by mu
}

// OpenLocalStore opens the store in a data directory.
func OpenLocalStore(dataDir string) (*LocalStore, error) {
	machine, err := state.Open(state.Config{Blobs: blob.NewMemory()})
	if err != nil {
		return nil, err
	}
	s := &LocalStore{path: filepath.Join(dataDir, localStoreFile), machine: machine}
	machine.OnApplied(func(a state.Applied) {
		for _, r := range a.Results {
			s.result = r.Result
		}
	})
	f, err := os.Open(s.path)
	if errors.Is(err, os.ErrNotExist) {
		return s, nil
	}
	if err == nil {
		err = errors.Join(machine.Restore(f), f.Close())
	}
	if err != nil {
		return nil, fmt.Errorf("read %s (if it is damaged, delete it and set this replica's backup target again with --adopt): %w", s.path, err)
	}
	return s, nil
}

// View implements Store.
func (s *LocalStore) View() *state.View { return s.machine.View() }

// ReadBarrier implements Store. There is no other copy that could be newer.
func (s *LocalStore) ReadBarrier(context.Context) error { return nil }

// Propose implements Store.
func (s *LocalStore) Propose(_ context.Context, fill func(*storepb.Command)) (*storepb.Result, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	index := s.machine.Position().Index + 1
	c := &storepb.Command{Version: state.CommandVersion, Incarnation: make([]byte, 16), Seq: index, Lowest: index}
	fill(c)
	raw, err := proto.Marshal(c)
	if err != nil {
		return nil, err
	}
	if err := s.machine.Apply([]state.Entry{{Index: index, Term: 1, Command: raw}}); err != nil {
		return nil, err
	}
	if err := s.save(); err != nil { // the next command saves this one too
		return nil, fmt.Errorf("%w: %w", store.ErrUnknownOutcome, err)
	}
	return s.result, state.ResultError(s.result)
}

func (s *LocalStore) save() error {
	_, _, r, err := s.machine.Checkpoint()
	if err != nil {
		return err
	}
	defer r.Close()
	raw, err := io.ReadAll(r)
	if err != nil {
		return err
	}
	return durable.WriteFile(s.path, raw, 0o600)
}
