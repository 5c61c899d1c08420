package admin

// RoleRequest turns a store node into a witness, or the reverse (method "node.role").
type RoleRequest struct {
	ID   string `json:"id"`   // or the node's name
	Role string `json:"role"` // store or witness
}

// RoleChange is the progress of a change of a node's role.
type RoleChange struct {
	Node    string `json:"node"`
	ID      string `json:"id"`
	Role    string `json:"role"` // the new role
	Done    bool   `json:"done"`
	Waiting string `json:"waiting,omitempty" admin:"text"` // why it is not done
}

// RemoveRequest removes a node (method "node.remove").
type RemoveRequest struct {
	ID string `json:"id"` // or the node's name
	// Force removes a running store node even if only one store node and a witness remain, and an
	// unreachable node even if no other store node has some of its messages.
	Force bool `json:"force,omitempty"`
}
