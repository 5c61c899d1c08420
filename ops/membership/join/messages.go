package join

import (
	"encoding/hex"
	"net"
	"strings"
	"time"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/store"
)

// request is sent twice: first to get a certificate, and then, with Ready, to become a member.
type request struct {
	Ready           bool   `json:"ready"`
	Secret          string `json:"secret"`
	ID              string `json:"id"`
	Name            string `json:"name"`
	Address         string `json:"address"`
	DataIncarnation string `json:"data_incarnation"`
	CSR             []byte `json:"csr"`
	MaxVersion      uint32 `json:"max_version"` // newest command format that the node supports

	// Look only asks whether the node would be admitted. It is sent without DataIncarnation, so
	// that older versions reject it and leave the token unused.
	Look bool `json:"look,omitempty"`
}

type response struct {
	Cert []byte `json:"cert"`
	CA   []byte `json:"ca"`
	// Secrets is the cluster's secrets key. It is sent over TLS to a node with a valid token. Older
	// versions omit it, and the node requests it later.
	Secrets []byte `json:"secrets_key,omitempty"`
	Error   string `json:"error,omitempty"`
	Final   bool   `json:"final,omitempty"` // retrying will not help
	Busy    bool   `json:"busy,omitempty"`  // the cluster is still making room for this node

	Now  time.Time `json:"now,omitzero"`   // the time of most members; older versions omit it
	Down []string  `json:"down,omitempty"` // for Look: the names of voters that are unreachable
}

// validate rejects malformed fields, which come from a peer that has shown no certificate yet.
func (r request) validate() (incarnation []byte, err error) {
	incarnation, err = hex.DecodeString(r.DataIncarnation)
	id, iderr := hex.DecodeString(r.ID)
	if err != nil || iderr != nil || len(incarnation) != 16 || len(id) != 8 || r.ID != strings.ToLower(r.ID) {
		return nil, store.Errorf(store.ErrInvalid, "the node ID or the data directory ID is malformed")
	}
	if _, _, err := net.SplitHostPort(r.Address); err != nil || len(r.Address) > 300 || len(r.Name) > 63 || r.Name == "" {
		return nil, store.Errorf(store.ErrInvalid, "the name or address of the node is missing or malformed")
	}
	if r.MaxVersion == 0 {
		return nil, store.Errorf(store.ErrInvalid, "the node did not report which format version it supports")
	}
	return incarnation, nil
}

// checkUnique rejects a node ID or an address that belongs to a member.
func (r request) checkUnique(c cluster.Configuration) error {
	for _, m := range c.Servers {
		switch {
		case m.ID == cluster.ServerID(r.ID) && r.Ready:
			return nil
		case m.ID == cluster.ServerID(r.ID):
			return store.Errorf(store.ErrDenied, "node %s is already a member", r.ID)
		case m.Address == r.Address:
			return store.Errorf(store.ErrConflict, `the address %s belongs to node %s. If this machine was that node and lost its disk, join with the token from "quorumail node replace %s". Otherwise remove that node first (quorumail node remove %s), or give the new node a different address`,
				r.Address, m.ID, m.ID, m.ID)
		}
	}
	return nil
}
