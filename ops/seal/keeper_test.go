package seal

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state/statetest"
)

// keepers are nodes of one cluster, as far as the key for secrets goes.
type keepers struct {
	*statetest.Alone
	list map[cluster.ServerID]*Keeper
}

func newKeepers(t *testing.T, ids ...cluster.ServerID) *keepers {
	k := &keepers{Alone: statetest.New(t), list: map[cluster.ServerID]*Keeper{}}
	for _, id := range ids {
		k.list[id] = NewKeeper(Config{DataDir: t.TempDir(), Store: k, Sealer: &Sealer{}, Logger: slog.New(slog.DiscardHandler), OnKey: func() {},
			Others: func() (others []cluster.ServerID) {
				for _, o := range ids {
					if o != id {
						others = append(others, o)
					}
				}
				return others
			},
			Call: func(ctx context.Context, to cluster.ServerID, method string, req []byte) ([]byte, error) {
				if method != Method {
					t.Errorf("%s was asked for %s", to, method)
				}
				return k.list[to].Answer(ctx, id, req)
			}})
	}
	return k
}

func (k *keepers) id(id cluster.ServerID) string {
	if m := k.list[id].cfg.Sealer.key.Load(); m != nil {
		return m.ID()
	}
	return ""
}

// A founder's key becomes the cluster's; a node that has none, or another, gets it, and loses nothing.
func TestNodesAgreeOnTheFoundersKey(t *testing.T) {
	k := newKeepers(t, "a", "b", "c")
	a, b, c := k.list["a"], k.list["b"], k.list["c"]
	if err := MakeFile(a.cfg.DataDir); err != nil {
		t.Fatal(err)
	}
	if err := WriteFile(c.cfg.DataDir, RandomKey()); err != nil {
		t.Fatal(err)
	}
	wrong, err := os.ReadFile(filepath.Join(c.cfg.DataDir, File))
	if err != nil {
		t.Fatal(err)
	}
	for _, n := range []*Keeper{a, b, c} {
		if err := n.Run(t.Context()); err != nil {
			t.Fatal(err)
		}
		if text := n.Warning(); text != "" {
			t.Error(text)
		}
	}
	if k.id("a") == "" || k.id("b") != k.id("a") || k.id("c") != k.id("a") {
		t.Errorf("the keys are %s, %s and %s", k.id("a"), k.id("b"), k.id("c"))
	}
	if info, err := os.Stat(filepath.Join(b.cfg.DataDir, File)); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("the file: %v (%v)", info, err)
	}
	if old, err := os.ReadFile(filepath.Join(c.cfg.DataDir, File+".replaced")); err != nil || string(old) != string(wrong) {
		t.Errorf("the key that was there is lost (%v)", err)
	}
}

// In a cluster of the time before the key, each node would make one: the first to be noted counts, for all.
func TestOneOfSeveralNewKeysCounts(t *testing.T) {
	k := newKeepers(t, "a", "b")
	a, b := k.list["a"], k.list["b"]
	for _, n := range []*Keeper{a, b} {
		if err := MakeFile(n.cfg.DataDir); err != nil {
			t.Fatal(err)
		}
	}
	mine, err := ReadFile(b.cfg.DataDir)
	if err != nil {
		t.Fatal(err)
	}
	if err := a.agree(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := b.propose(t.Context(), mine); !errors.Is(err, store.ErrExists) { // it saw no key yet when it began
		t.Errorf("the second key: %v", err)
	}
	if k.id("b") != "" {
		t.Error("a key is used that is not the cluster's")
	}
	if err := b.agree(t.Context()); err != nil || k.id("b") != k.id("a") {
		t.Errorf("the keys are %s and %s (%v)", k.id("a"), k.id("b"), err)
	}
}

func TestKeyThatNobodyHasIsMissed(t *testing.T) {
	k := newKeepers(t, "a", "b")
	a := k.list["a"]
	if err := a.agree(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := os.Remove(filepath.Join(a.cfg.DataDir, File)); err != nil {
		t.Fatal(err)
	}
	a.cfg.Sealer.Use(nil) // it starts again
	err := a.agree(t.Context())
	if !errors.Is(err, ErrNoKey) || !strings.Contains(err.Error(), "copy the file into the data directory") {
		t.Errorf("no key anywhere: %v", err)
	}
	if _, err := os.Stat(filepath.Join(a.cfg.DataDir, File)); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("another key was made (%v)", err)
	}
	k.BarrierError = store.ErrUnavailable
	if err := a.agree(t.Context()); !errors.Is(err, store.ErrUnavailable) {
		t.Errorf("without a majority: %v", err)
	}
}

// After a loss of power mail is due before the cluster has said which key is its own: whoever works on the queue waits for that, and not for a key that
// nobody has.
func TestQueueWaitsUntilTheKeyIsKnown(t *testing.T) {
	k := newKeepers(t, "a", "b")
	a, b := k.list["a"], k.list["b"]
	if err := MakeFile(a.cfg.DataDir); err != nil {
		t.Fatal(err)
	}
	known := make(chan struct{})
	go func() { a.Await(t.Context()); close(known) }()
	select {
	case <-known:
		t.Fatal("it does not wait for the key")
	case <-time.After(retrySoon):
	}
	if err := a.Run(t.Context()); err != nil {
		t.Fatal(err)
	}
	<-known
	a.cfg.Sealer.Use(nil) // and a has lost it
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})
	go func() { _ = b.Run(ctx); close(done) }()
	b.Await(t.Context())
	if b.Warning() == "" {
		t.Error("it neither has the key nor lacks it")
	}
	cancel()
	<-done
}
