package dnsplan

import (
	"slices"
	"testing"

	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/store"
	storerecord "github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state/statetest"
)

func TestOnlyStoreNodesAreInThePlan(t *testing.T) {
	const witness, replica = "cccccccccccccccc", "dddddddddddddddd"
	s := statetest.New(t)
	s.AddMember(witness, "w1", store.RoleWitness)
	s.AddMember(replica, "r1", store.RoleReplica)
	// The witness has announced a name while it was a store node.
	names := map[string]string{statetest.ServerA: "a.test", statetest.ServerB: "b.test", witness: "w.test"}
	for id, name := range names {
		if _, err := storerecord.Commit(t.Context(), s, nodeRecords.Put(storerecord.Site, id, `{"hostname":"`+name+`"}`)); err != nil {
			t.Fatal(err)
		}
	}
	v := s.View()
	defer v.Close()
	names[replica] = "r.test"
	for self, name := range names {
		p := &Planner{Self: self, Node: &config.Config{Hostname: name}, Lookup: func(string) (string, bool) { return "", false }}
		nodes, unknown, err := p.nodes(v)
		if got := hostnames(nodes); err != nil || len(unknown) > 0 || !slices.Equal(got, []string{"a.test", "b.test"}) {
			t.Errorf("on %s: nodes %v, unknown %v, error %v", name, got, unknown, err)
		}
		if members, err := p.Members(v); err != nil || len(members) != 2 {
			t.Errorf("on %s: members %v, error %v", name, members, err)
		}
	}
}
