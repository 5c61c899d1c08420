package cluster

import (
	"errors"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft"
)

func TestCommitMarkSurvivesTheProcessButNotDamage(t *testing.T) {
	fs := vfs.NewMem()
	reopen := func() (commitMark, logMark) {
		file, held, err := openCommitMark(fs, "")
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(file.close)
		return file, held
	}
	file, _ := reopen()
	file.write(logMark{3, 70})
	if _, held := reopen(); held != (logMark{3, 70}) {
		t.Errorf("read %v", held)
	}
	if _, err := file.file.WriteAt([]byte{1}, 14); err != nil {
		t.Fatal(err)
	}
	if _, held := reopen(); held != (logMark{}) {
		t.Errorf("a damaged mark is believed: %v", held)
	}
}

func TestLeaderThatKeepsContradictingCommittedEntriesEndsTheNode(t *testing.T) {
	l := newSteadyLab(t, 1)
	n := l.leader().Node
	if err := n.Propose(inTime(t), []byte("ours")); err != nil {
		t.Fatal(err)
	}
	if err := n.ReadBarrier(inTime(t)); err != nil {
		t.Fatal(err)
	}
	at := n.appliedMark()
	var fatal error
	judge := &Node{cfg: n.cfg, raft: n.raft, logs: n.logs, installs: n.installs}
	judge.cfg.OnFatal = func(err error) { fatal = err }
	judge.lastApplied.Store(&at)
	// The term is the same, as after a revert, and the leader has committed nothing yet.
	theirs := &raft.AppendEntriesRequest{Term: at.Term, Entries: []*raft.Log{{Index: at.Index, Term: at.Term, Data: []byte("theirs")}}}
	if err := judge.protectCommitted(theirs); !errors.Is(err, errCommitted) || fatal != nil {
		t.Errorf("at first: %v, %v", err, fatal)
	}
	judge.conflicts.refusedAt = time.Now().Add(-2 * outdatedLeaderBeats * n.cfg.Heartbeat)
	if err := judge.protectCommitted(theirs); !errors.Is(err, ErrDiverged) || fatal == nil {
		t.Errorf("later: %v, %v", err, fatal)
	}
}
