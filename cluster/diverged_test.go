package cluster

import (
	"errors"
	"slices"
	"strings"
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

// The voter may have been reverted since the last greeting, however recent that is.
func TestVoterLearnsOfItsRevertWithTheRequestForItsVote(t *testing.T) {
	l := newSteadyLab(t, 3)
	leader := l.leader()
	followers := slices.DeleteFunc(slices.Clone(l.members), func(m *member) bool { return m == leader })
	candidate, voter := followers[0], followers[1]
	l.until("the followers have met", func() bool { return candidate.Meet(voter.id).Trouble == "" })
	acknowledged := voter.logEnd()
	acknowledged.Index += 1000
	candidate.book.update(voter.id, serverAddresses{Held: acknowledged}, false)

	req := &raft.RequestVoteRequest{RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(candidate.id)}, LastLogTerm: 1, LastLogIndex: 1}
	err := candidate.trans.RequestVote(raft.ServerID(voter.id), raft.ServerAddress(voter.addr), req, &raft.RequestVoteResponse{})
	if err == nil || !strings.Contains(err.Error(), errReverted.Error()) {
		t.Errorf("the voter's answer: %v", err)
	}
}
