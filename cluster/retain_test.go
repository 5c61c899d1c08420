package cluster

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

func TestEntriesAreKeptOnlyWhileSomebodyNeedsThem(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var r retention
		expect := func(when string, oldest, want uint64) {
			t.Helper()
			if got := r.removable(900, oldest); got != want {
				t.Errorf("%s: the log may be truncated up to %d, want %d", when, got, want)
			}
		}
		sent := r.begin(100)
		time.Sleep(time.Hour) // the bubble's clock
		expect("a checkpoint is on its way", 1, 99)
		expect("the log has grown too large for that", 101, 900)
		r.installed("a", 110)
		sent.end()
		expect("it is installed", 1, 109)
		r.appended("a", &raft.AppendEntriesRequest{PrevLogEntry: 110, Entries: make([]*raft.Log, 90), LeaderCommitIndex: 1000})
		r.appended("b", &raft.AppendEntriesRequest{PrevLogEntry: 5, LeaderCommitIndex: 1000})
		expect("its receiver comes forward", 1, 199)
		r.appended("a", &raft.AppendEntriesRequest{PrevLogEntry: 200, LeaderCommitIndex: 200})
		expect("it is following", 1, 199)
		time.Sleep(2 * retainFollowing) // the bubble's clock
		expect("it has caught up", 1, 900)
		r.installed("a", 300)
		time.Sleep(retainSilent + time.Second) // the bubble's clock
		expect("it has fallen silent", 1, 900)
		r.asked("source", 400)
		expect("another node is sending a snapshot", 1, 399)
		expect("the log has grown too large for that", 401, 900)
		r.asked("source", 0)
		expect("that transfer has ended", 1, 900)
		r.asked("source", 400)
		time.Sleep(retainSilent + time.Second) // the bubble's clock
		expect("that node has fallen silent", 1, 900)
	})
}

func TestR2LogIsKeptForAReplicaWithinBounds(t *testing.T) {
	const last, oldest, end, trailing = 990, 100, 1000, 200
	for _, c := range []struct {
		name   string
		said   offsiteGreeting
		silent time.Duration
		want   uint64
	}{
		{"a little behind", offsiteGreeting{Needs: 850}, 0, 849},
		{"too far behind", offsiteGreeting{Needs: 700}, 0, last},
		{"loading a snapshot", offsiteGreeting{Needs: 700, Loading: true}, 0, 699},
		{"loading, and the log was truncated before it said so", offsiteGreeting{Needs: 50, Loading: true}, 0, oldest - 1},
		{"loading, and silent for too long", offsiteGreeting{Needs: 700, Loading: true}, offsiteLoadSilent, last},
	} {
		r := retention{offsite: map[ServerID]offsiteNeed{"far": {c.said, time.Now().Add(-c.silent)}}}
		if got := r.removableOffsite(last, oldest, end, trailing); got != c.want {
			t.Errorf("%s: the log may be truncated up to %d, want %d", c.name, got, c.want)
		}
	}
}
