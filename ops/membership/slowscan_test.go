package membership

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/store"
)

// slowBodies makes the scan of each server take the given time.
type slowBodies struct {
	Bodies
	takes map[store.ServerID]time.Duration
}

func (b slowBodies) MissingAt(ctx context.Context, id store.ServerID) (int64, []store.BodyID, error) {
	if !task.Sleep(ctx, b.takes[id]) {
		return 0, nil, ctx.Err()
	}
	return b.Bodies.MissingAt(ctx, id)
}

func TestMemberGetsItsVoteHoweverLongTheScansTake(t *testing.T) {
	const large, hung = 20 * time.Minute, 1000 * time.Hour
	for name, takes := range map[string]map[store.ServerID]time.Duration{
		"a large store":  {"a": large, "b": large, "c": large, "d": 3 * large},
		"one disk hangs": {"a": large, "b": large, "c": hung, "d": large},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w, began := newWorld(t, "a", "b", "c"), time.Now()
				w.add("d", false)
				for _, id := range w.voters() {
					w.manager(id)
				}
				w.manager("d")
				m := w.manager("a")
				m.cfg.Bodies = slowBodies{m.cfg.Bodies, takes}
				if err := w.letLeaderWork(); err != nil || time.Since(began) > 10*large {
					t.Errorf("after %v: %v", time.Since(began), err)
				}
				w.want("a", "b", "c", "d")
			})
		})
	}
}

func TestVersionIsNotRaisedWhileTheReplicasDiffer(t *testing.T) {
	w := newWorld(t, "a")
	w.servers["a"].MaxVersion = 2
	for _, agreed := range []bool{false, true} {
		w.manager("a").cfg.AgreedSince = func(context.Context, time.Time) (bool, error) { return agreed, nil }
		for range 2 { // the first look only notes what the members can read
			if err := w.letLeaderWork(); err != nil {
				t.Fatal(err)
			}
		}
		if raised := w.record.Version == 2; raised != agreed {
			t.Errorf("agreed: %v, raised: %v", agreed, raised)
		}
	}
}
