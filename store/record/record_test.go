package record_test

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state/statetest"
	"github.com/quorumail/quorumail/store/storepb"
)

type counter struct {
	N int `json:"n"`
}

var (
	counters = record.Table[counter]{Kind: "counter"}
	notes    = record.Strings("note", 0)
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestRecordsAreStoredAsPlainMemos(t *testing.T) {
	s := statetest.New(t)
	_, err := record.Commit(t.Context(), s, counters.Put(record.Site, "a", counter{7}), notes.Put(record.Site, "a", "text"))
	must(t, err)
	v := s.View()
	defer v.Close()
	for kind, want := range map[string]string{"counter": `{"n":7}`, "note": "text"} {
		if m, err := v.Memo(0, kind, []byte("a")); err != nil || string(m.GetValue()) != want {
			t.Errorf("%s is stored as %q (%v), want %q", kind, m.GetValue(), err, want)
		}
	}
}

func TestListReturnsThePrefixInKeyOrder(t *testing.T) {
	s := statetest.New(t)
	_, err := record.Commit(t.Context(), s, notes.Put(0, "a2", ""), notes.Put(0, "b", ""), notes.Put(0, "a1", ""), notes.Put(0, "a3", ""))
	must(t, err)
	_, err = record.Commit(t.Context(), s, notes.Delete(0, "a3"))
	must(t, err)
	v := s.View()
	defer v.Close()
	rows, err := notes.List(v, 0, "a")
	must(t, err)
	var keys []string
	for _, row := range rows {
		keys = append(keys, row.Key)
	}
	if !slices.Equal(keys, []string{"a1", "a2"}) {
		t.Errorf("listed %q", keys)
	}
	if _, err := (record.Table[counter]{Kind: notes.Kind}).List(v, 0, ""); err == nil {
		t.Error("undecodable records were listed without an error")
	}
}

func TestBatchWithAConflictWritesNothing(t *testing.T) {
	s := statetest.New(t)
	stale, err := counters.Local(s, 0, "a")
	must(t, err)
	_, err = record.Commit(t.Context(), s, counters.Save(stale))
	must(t, err)
	_, err = record.Commit(t.Context(), s, notes.Put(0, "b", "text"), counters.Save(stale))
	if !errors.Is(err, store.ErrConflict) {
		t.Fatalf("got %v, want a conflict", err)
	}
	if row, err := notes.Local(s, 0, "b"); err != nil || row.Exists() {
		t.Errorf("the other record was written: %+v, %v", row, err)
	}
}

// serial orders concurrent proposals, as the Raft log does.
type serial struct {
	*statetest.Alone
	mu sync.Mutex
}

func (s *serial) Propose(ctx context.Context, fill func(*storepb.Command)) (*storepb.Result, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.Alone.Propose(ctx, fill)
}

func TestConcurrentUpdatesAreNotLost(t *testing.T) {
	s := &serial{Alone: statetest.New(t)}
	const writers = 20
	var wg, allRead sync.WaitGroup
	allRead.Add(writers)
	for range writers {
		read := sync.OnceFunc(allRead.Done)
		wg.Go(func() {
			_, err := counters.Update(t.Context(), s, 0, "a", func(row *record.Row[counter]) error {
				read()
				allRead.Wait() // so that all first attempts but one conflict
				row.Value.N++
				return nil
			})
			if err != nil {
				t.Error(err)
			}
		})
	}
	wg.Wait()
	if row, err := counters.Local(s, 0, "a"); err != nil || row.Value.N != writers {
		t.Errorf("counted %d (%v), want %d", row.Value.N, err, writers)
	}
}

func TestOnlyWriteConflictsAreRetried(t *testing.T) {
	calls := 0
	refusal := store.Errorf(store.ErrConflict, "a backup is already running")
	_, err := counters.Update(t.Context(), statetest.New(t), 0, "a", func(*record.Row[counter]) error { calls++; return refusal })
	if err != refusal || calls != 1 {
		t.Errorf("the edit's own conflict: %d calls, %v", calls, err)
	}
	calls = 0
	if err := record.Retry(t.Context(), func() error { calls++; return store.ErrUnknownOutcome }); err != store.ErrUnknownOutcome || calls != 1 {
		t.Errorf("an unknown outcome: %d calls, %v", calls, err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	if err := record.Retry(ctx, func() error { cancel(); return store.ErrConflict }); err != store.ErrConflict {
		t.Errorf("after cancellation: %v", err)
	}
}
