package identity

import "github.com/quorumail/quorumail/store"

// LastRole returns the role in which the node starts. The replicated state may know a newer one.
func (id Node) LastRole() store.Role {
	role, err := store.ParseRole(id.Role)
	if err != nil {
		return store.RoleStore // older versions and founders record none
	}
	return role
}

// SaveRole durably records the role for the node's next start.
func (id Node) SaveRole(dataDir string, role store.Role) error {
	id.Role = role.String()
	return id.write(dataDir)
}
