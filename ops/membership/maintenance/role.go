package maintenance

import (
	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/store"
)

// RolesUnsupported returns the error for a cluster whose format is older than store.FormatRoles.
func RolesUnsupported(format uint32) error {
	return i18n.Errorf(store.ErrConflict, "node.roles-need-upgrade", "witnesses and replicas need cluster format %d, and the cluster has format %d: upgrade all nodes, then run quorumail upgrade finish",
		store.FormatRoles, format)
}
