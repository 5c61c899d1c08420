package membership

import (
	"context"

	"github.com/quorumail/quorumail/ops/admin"
)

// RegisterAdmin adds the admin method that rotates the gossip keys.
func (t *Talker) RegisterAdmin(s *admin.Server) {
	admin.Handle(s, "cluster.rotate-keys", func(ctx context.Context, _ admin.Empty) (admin.Empty, error) {
		return admin.Empty{}, t.RotateKeys(ctx)
	})
	s.Describe(admin.Method{Name: "cluster.rotate-keys", Summary: "Rotate the gossip encryption keys", Effect: admin.Repairs, Who: admin.Local})
}
