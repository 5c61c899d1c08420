package node

import (
	"context"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/internal/policies/listadmin"
	"github.com/quorumail/quorumail/queue/lists"
	"github.com/quorumail/quorumail/store/state"
)

// listAdmin returns the service by which administrators, owners and members manage mailing lists.
func (n *node) listAdmin() *listadmin.Service {
	return &listadmin.Service{Store: n.replica, Directory: n.directory,
		CheckOwner: func(ctx context.Context, v *state.View, list string, add, remove []string) error {
			return n.authority.CheckListOwner(ctx, v, list, add, remove)
		},
		Audit: func(ctx context.Context, c admin.Call, do func() error) error { return n.admin.Audit(ctx, c, do) }}
}

func (n *node) auditListEvent(ctx context.Context, e lists.Event, do func() error) error {
	return n.listAdmin().AuditEvent(ctx, e, do)
}
