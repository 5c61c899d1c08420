package bodywait

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/bodywait/bodytest"
)

var local, tiered = store.BodyID{1}, store.BodyID{2}

func opener(remote *bodytest.Remote) Opener[string] {
	return func(ctx context.Context, id store.BodyID) (string, error) {
		if id == local {
			return "local", nil
		}
		return "tiered", remote.Fetch(ctx)
	}
}

func TestSpentBudgetOpensOnlyLocalBodiesForAWhile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var remote bodytest.Remote
		var b Budget
		remote.Hanging.Store(true)
		began := time.Now()
		for range 1000 {
			if _, err := Open(t.Context(), &b, opener(&remote), tiered); !errors.Is(err, store.ErrUnavailable) {
				t.Fatalf("tiered body: %v", err)
			}
			if _, err := Open(t.Context(), &b, opener(&remote), local); err != nil {
				t.Fatalf("local body: %v", err)
			}
		}
		if waited := time.Since(began); waited != 2*bodytest.Timeout {
			t.Errorf("waited %v, want two timeouts", waited)
		}
		remote.Hanging.Store(false)
		task.Sleep(t.Context(), pause)
		if _, err := Open(t.Context(), &b, opener(&remote), tiered); err != nil {
			t.Errorf("after the outage: %v", err)
		}
	})
}

func TestRareFailuresDoNotSpendTheBudget(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var damaged, intact bodytest.Remote
		var b Budget
		damaged.Hanging.Store(true)
		for range 5 {
			if _, err := Open(t.Context(), &b, opener(&damaged), tiered); err == nil {
				t.Fatal("opened a damaged body")
			}
			if _, err := Open(t.Context(), &b, opener(&intact), tiered); err != nil {
				t.Fatalf("intact body: %v", err)
			}
			task.Sleep(t.Context(), pause)
		}
	})
}
