package cluster

import (
	"encoding/json"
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

// twoFollowers returns the members of a cluster of three whose followers have met and hold an entry of the leader's term.
func twoFollowers(t *testing.T) (leader, candidate, voter *member) {
	l := newSteadyLab(t, 3)
	leader = l.leader()
	followers := slices.DeleteFunc(slices.Clone(l.members), func(m *member) bool { return m == leader })
	candidate, voter = followers[0], followers[1]
	l.until("the followers have met and caught up", func() bool {
		term := leader.raft.CurrentTerm()
		return candidate.Meet(voter.id).Trouble == "" && candidate.logEnd().Term == term && voter.logEnd().Term == term && len(voter.otherVoters()) == 2
	})
	return leader, candidate, voter
}

// expectAbstention asks for a vote with an empty log, which is shorter than that of any other voter.
func expectAbstention(t *testing.T, candidate, voter *member) {
	t.Helper()
	req := &raft.RequestVoteRequest{RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(candidate.id)}}
	err := candidate.trans.RequestVote(raft.ServerID(voter.id), raft.ServerAddress(voter.addr), req, &raft.RequestVoteResponse{})
	if err == nil || !strings.Contains(err.Error(), errReverted.Error()) {
		t.Errorf("the voter's answer: %v", err)
	}
}

// The voter may have been reverted since the last greeting, however recent that is.
func TestVoterLearnsOfItsRevertWithTheRequestForItsVote(t *testing.T) {
	_, candidate, voter := twoFollowers(t)
	acknowledged := voter.logEnd()
	acknowledged.Index += 1000
	candidate.book.update(voter.id, serverAddresses{Held: acknowledged}, false)
	expectAbstention(t, candidate, voter)
}

// A candidate that was cut off can hear of a mark from a term that it has not reached yet.
func TestVoterLearnsOfItsRevertFromACandidateOfAnOlderTerm(t *testing.T) {
	leader, candidate, voter := twoFollowers(t)
	acknowledged := logMark{Term: leader.raft.CurrentTerm() + 2, Index: voter.logEnd().Index}
	news, err := json.Marshal(greeting{Term: acknowledged.Term, Servers: map[ServerID]serverAddresses{voter.id: {Held: acknowledged}}})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := candidate.hearGreeting(leader.id, news); err != nil {
		t.Fatal(err)
	}
	expectAbstention(t, candidate, voter)
}

// A node that was paused can still have requests of its earlier terms to send.
func TestEarlierRequestOfAnOutvotedLeaderDoesNotEndTheNode(t *testing.T) {
	leader, returned, n := twoFollowers(t)
	if err := errors.Join(leader.Propose(inTime(t), []byte("ours")), n.ReadBarrier(inTime(t))); err != nil {
		t.Fatal(err)
	}
	if trouble := n.Meet(leader.id).Trouble; trouble != "" {
		t.Fatal(trouble)
	}
	at := n.appliedMark()
	conflicting := func(term uint64) error {
		return n.screen(raft.RPC{Command: &raft.AppendEntriesRequest{
			RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(returned.id)}, Term: term,
			Entries: []*raft.Log{{Index: at.Index, Term: at.Term, Data: []byte("theirs")}}, LeaderCommitIndex: at.Index}})
	}
	if err := conflicting(at.Term + 5); !errors.Is(err, errCommitted) {
		t.Errorf("the request of the higher term: %v", err)
	}
	if err := conflicting(at.Term); errors.Is(err, ErrDiverged) {
		t.Errorf("the earlier request: %v", err)
	}
}

func TestEntriesOfAnEarlierTermAreNotSent(t *testing.T) {
	leader, follower, _ := twoFollowers(t)
	req := &raft.AppendEntriesRequest{RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax}, Term: leader.raft.CurrentTerm() - 1}
	err := leader.trans.sendEntries(raft.ServerID(follower.id), raft.ServerAddress(follower.addr), req, &raft.AppendEntriesResponse{})
	if !errors.Is(err, errNotLeader) {
		t.Errorf("the request was sent: %v", err)
	}
}
