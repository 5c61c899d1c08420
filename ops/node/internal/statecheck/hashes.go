package statecheck

import (
	"context"
	"encoding/json"
	"errors"
	"sync"
	"time"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

const (
	// methodStateHash asks a node for the hash of its state.
	methodStateHash = "node/state-hash"
	// roundInterval is the pause between two rounds of requests.
	roundInterval = 50 * time.Millisecond
)

// Checker hashes and verifies the state.
type Checker struct {
	machine *state.Machine
	cluster *cluster.Node
}

// New returns a Checker that answers the other nodes. Call it before the cluster serves them.
func New(m *state.Machine, node *cluster.Node) *Checker {
	c := &Checker{m, node}
	node.Handle(methodStateHash, c.answerStateHash)
	return c
}

// Register adds the admin methods. They read the whole state, which can take minutes.
func (c *Checker) Register(s *admin.Server) {
	admin.HandleLong(s, "state-hash", c.stateHash)
	admin.HandleLong(s, "state-hash.all", c.stateHashes)
	admin.HandleLong(s, "check", func(context.Context, admin.Empty) (admin.Empty, error) { return admin.Empty{}, c.machine.Check() })
	s.Describe(
		admin.Method{Name: "state-hash", Summary: "Hash this node's state", Effect: admin.Reads, Who: admin.SiteAdmins},
		admin.Method{Name: "state-hash.all", Summary: "Compare the states of all nodes", Effect: admin.Reads, Who: admin.SiteAdmins},
		admin.Method{Name: "check", Summary: "Verify this node's state", Effect: admin.Reads, Who: admin.SiteAdmins},
	)
}

func (c *Checker) stateHash(context.Context, admin.Empty) (admin.StateHash, error) {
	index, hash, err := c.machine.Hash()
	return admin.StateHash{Index: index, Hash: hash}, err
}

func (c *Checker) answerStateHash(ctx context.Context, _ cluster.ServerID, _ []byte) ([]byte, error) {
	h, err := c.stateHash(ctx, admin.Empty{})
	if err != nil {
		return nil, err
	}
	return json.Marshal(h)
}

// stateHashes compares the states of all members.
func (c *Checker) stateHashes(ctx context.Context, r admin.StateHashesRequest) (admin.StateHashes, error) {
	v := c.machine.View()
	st, err := v.EverServers()
	v.Close()
	if err != nil {
		return admin.StateHashes{}, err
	}
	records := map[string]*storepb.Server{}
	for _, s := range st {
		records[s.Id] = s
	}
	var nodes, replicas []admin.NodeHash
	for _, peer := range c.cluster.Configuration().Servers {
		record := records[string(peer.ID)]
		if n := (admin.NodeHash{ID: string(peer.ID), Name: record.GetName()}); store.Role(record.GetRole()) == store.RoleReplica {
			replicas = append(replicas, n)
		} else {
			nodes = append(nodes, n)
		}
	}
	ctx, cancel := context.WithTimeout(ctx, time.Duration(r.WaitMs)*time.Millisecond)
	defer cancel()
	return compareSites(ctx, nodes, replicas, func(ctx context.Context, id string) (h admin.StateHash, err error) {
		raw, err := c.cluster.Call(ctx, cluster.ServerID(id), methodStateHash, nil)
		if err == nil {
			err = json.Unmarshal(raw, &h)
		}
		return h, err
	}), nil
}

// compareHashes asks all nodes in rounds until all have answered for one index, two answers for one
// index differ, or ctx ends. Answers from earlier rounds count too, because the nodes of a busy
// cluster are seldom at the same index.
func compareHashes(ctx context.Context, nodes []admin.NodeHash, ask func(context.Context, string) (admin.StateHash, error)) admin.StateHashes {
	seen := map[uint64]map[string]string{} // by index and node
	for {
		askRound(ctx, nodes, ask)
		for _, n := range nodes {
			if n.Error != "" {
				continue
			}
			if seen[n.Index] == nil {
				seen[n.Index] = map[string]string{}
			}
			at := seen[n.Index]
			at[n.ID] = n.Hash
			if verdict := compareAnswers(at, len(nodes)); verdict != admin.HashesUnknown {
				return verdictAt(nodes, n.Index, at, verdict)
			}
		}
		if !task.Sleep(ctx, roundInterval) {
			return admin.StateHashes{Verdict: admin.HashesUnknown, Nodes: nodes}
		}
	}
}

// askRound records each node's current answer. A request that ctx cut off keeps the earlier answer.
func askRound(ctx context.Context, nodes []admin.NodeHash, ask func(context.Context, string) (admin.StateHash, error)) {
	var wg sync.WaitGroup
	for i := range nodes {
		wg.Go(func() {
			n := &nodes[i]
			h, err := ask(ctx, n.ID)
			switch {
			case err == nil:
				n.StateHash, n.Error = h, ""
			case n.Hash == "" || !errors.Is(err, context.DeadlineExceeded):
				n.StateHash, n.Error = admin.StateHash{}, err.Error()
			}
		})
	}
	wg.Wait()
}

// compareAnswers compares the answers for one index.
func compareAnswers(at map[string]string, nodes int) string {
	first, any := "", false
	for _, hash := range at {
		if any && hash != first {
			return admin.HashesDiffer
		}
		first, any = hash, true
	}
	if len(at) == nodes {
		return admin.HashesAgree
	}
	return admin.HashesUnknown
}

// verdictAt reports each node's answer for the deciding index, if it gave one.
func verdictAt(nodes []admin.NodeHash, index uint64, at map[string]string, verdict string) admin.StateHashes {
	for i := range nodes {
		if hash, ok := at[nodes[i].ID]; ok {
			nodes[i].StateHash, nodes[i].Error = admin.StateHash{Index: index, Hash: hash}, ""
		}
	}
	return admin.StateHashes{Verdict: verdict, Index: index, Nodes: nodes}
}
