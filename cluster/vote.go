package cluster

import (
	"cmp"
	"slices"

	"github.com/hashicorp/raft"
)

// checkVoteRequest returns an error if Raft must not see another node's request for a vote or a
// pre-vote. It may change the request; see presentAsVoter.
func (n *Node) checkVoteRequest(command any) error {
	switch r := command.(type) {
	case *raft.RequestPreVoteRequest:
		return n.admitCandidate(&r.RPCHeader, logMark{r.LastLogTerm, r.LastLogIndex})
	case *raft.RequestVoteRequest:
		return cmp.Or(n.checkElectionTerm(r.Term), n.admitCandidate(&r.RPCHeader, logMark{r.LastLogTerm, r.LastLogIndex}))
	}
	return nil
}

func (n *Node) admitCandidate(candidate *raft.RPCHeader, end logMark) error {
	id := ServerID(candidate.ID)
	if err := n.mayVoteFor(id, end); err != nil {
		return err
	}
	n.noteRival(id, end)
	// A reverted node relies on its configuration to know whose logs it must compare.
	if n.logEnd().before(end) && !n.Reverted() {
		presentAsVoter(candidate, n.latest().Servers)
	}
	return nil
}

// presentAsVoter is for a candidate with a longer log, which may hold its own promotion. It may be the
// only node that can win, so it must get the vote (Ongaro's dissertation, §4.1). hashicorp/raft refuses
// an ID that is no voter in the local configuration. It uses the ID for nothing else, and records a
// vote by address.
func presentAsVoter(candidate *raft.RPCHeader, servers []Server) {
	if slices.ContainsFunc(servers, func(s Server) bool { return s.Address == string(candidate.Addr) && s.ID != ServerID(candidate.ID) }) {
		return // the vote would also count for the node that had this address before
	}
	if i := slices.IndexFunc(servers, func(s Server) bool { return s.Voter }); i >= 0 {
		candidate.ID = []byte(servers[i].ID)
	}
}
