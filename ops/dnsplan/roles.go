package dnsplan

import (
	"cmp"
	"slices"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// storeNodes returns the servers that may appear in DNS. A witness or a replica serves no clients
// and sends no mail, even if it has announced a hostname in an earlier role.
func storeNodes(v *state.View) ([]*storepb.Server, error) {
	servers, err := v.Servers()
	return slices.DeleteFunc(servers, func(s *storepb.Server) bool { return store.Role(s.Role) != store.RoleStore }), err
}

func (p *Planner) isStoreNode(v *state.View) (bool, error) {
	role, err := v.Role(store.ServerID(p.Self))
	return role == store.RoleStore, err
}

// planPorts returns the client ports for a plan that this node shows. On a witness or a replica
// they are those of the store nodes.
func (p *Planner) planPorts(v *state.View) (map[string]uint16, error) {
	if serves, err := p.isStoreNode(v); err != nil || serves {
		return p.Node.Listeners.ClientPorts(p.Lookup), err
	}
	return p.memberPorts(v)
}

// memberPorts returns, for each listener, the port of the first member that has it.
func (p *Planner) memberPorts(v *state.View) (map[string]uint16, error) {
	members, err := p.Members(v)
	ports := map[string]uint16{}
	for _, m := range members {
		for listener, port := range m.Ports {
			ports[listener] = cmp.Or(ports[listener], port)
		}
	}
	return ports, err
}
