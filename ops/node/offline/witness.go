package offline

import (
	"fmt"
	"strings"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/store"
)

// namesWithRole returns the names of those members that have a role.
func (s *stoppedNode) namesWithRole(members []cluster.Server, role store.Role) (names []string, err error) {
	v := s.machine.View()
	defer v.Close()
	known, err := v.Servers()
	for _, record := range known {
		for _, m := range members {
			if string(m.ID) == record.Id && store.Role(record.Role) == role {
				names = append(names, record.Name)
			}
		}
	}
	return names, err
}

// refuseWitness returns an error if the stopped node is a witness. A cluster made from it would
// list every message but lack the content of nearly all.
func (s *stoppedNode) refuseWitness(self cluster.ServerID) error {
	v := s.machine.View()
	defer v.Close()
	if role, err := v.Role(store.ServerID(self)); err != nil || role != store.RoleWitness {
		return err
	}
	stores, err := s.namesWithRole(s.members(), store.RoleStore)
	if err != nil {
		return err
	}
	return fmt.Errorf("%s is a witness: it holds the content of recent mail only, so it cannot become a cluster. "+
		"If a store node (%s) survives, start it and this witness: together they have a quorum and all acknowledged mail. "+
		"If all store nodes are lost, use \"quorumail promote\" on an off-site replica, or \"quorumail restore\" with a backup",
		s.cfg.Name, strings.Join(stores, ", "))
}

// errRunning says what to do, instead of a recovery, about a member that is running.
func (s *stoppedNode) errRunning(id cluster.ServerID, address string) error {
	v := s.machine.View()
	defer v.Close()
	record, _ := v.Server(store.ServerID(id)) // a node that has just joined has none
	switch store.Role(record.GetRole()) {
	case store.RoleWitness:
		return fmt.Errorf("the witness %s is running at %s. In a cluster of two store nodes and a witness, just start this node: "+
			"it has a quorum with the witness, and fetches the mail that it missed. Then replace the lost node with \"quorumail node replace\". "+
			"In a larger cluster that has no quorum, stop the witness permanently first", record.Name, address)
	case store.RoleReplica:
		return fmt.Errorf("the off-site replica %s is running at %s, and may have newer mail than this node: \"quorumail status\" there shows its recovery point. "+
			"If no quorum can be restored, either run \"quorumail promote\" there, or stop the replica and recover this node", record.Name, address)
	}
	return fmt.Errorf("node %s is running at %s. If the cluster still has a quorum, start this node and remove the lost nodes with \"quorumail node remove\". Otherwise stop that node permanently first", id, address)
}
