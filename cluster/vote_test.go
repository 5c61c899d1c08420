package cluster

import (
	"testing"

	"github.com/hashicorp/raft"
)

func TestTwoNodesAtOneAddressDoNotShareAVote(t *testing.T) {
	servers := []Server{{ID: "promoted", Address: "a:1"}, {ID: "voter", Address: "b:1", Voter: true}}
	for _, c := range []struct{ id, address, want string }{
		{"promoted", "a:1", "voter"},
		{"unknown", "c:1", "voter"},
		{"replacement", "b:1", "replacement"},
	} {
		candidate := raft.RPCHeader{ID: []byte(c.id), Addr: []byte(c.address)}
		if presentAsVoter(&candidate, servers); string(candidate.ID) != c.want {
			t.Errorf("Raft sees %s as %s, want %s", c.id, candidate.ID, c.want)
		}
	}
}
