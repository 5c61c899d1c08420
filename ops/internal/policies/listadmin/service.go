package listadmin

import (
	"context"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/directory"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/queue/lists"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
)

// Service manages mailing lists. All fields are required.
type Service struct {
	Store     record.Store
	Directory *directory.Directory
	// CheckOwner is authority.Authority.CheckListOwner.
	CheckOwner func(ctx context.Context, v *state.View, list string, add, remove []string) error
	// Audit calls do and records it. The admin server does that for its own methods.
	Audit func(ctx context.Context, c admin.Call, do func() error) error
}

// Register adds the methods to the admin API.
func (s *Service) Register(server *admin.Server) {
	server.DescribeResource(Resource)
	server.Describe(admin.Method{Name: "mailing-list.members", Summary: "Add or remove members of a mailing list, or resume their delivery",
		Who: admin.DomainAdmins, Subject: "address", Logged: "add remove resume"})
	admin.Handle(server, "mailing-list.list", s.list)
	admin.Handle(server, "mailing-list.show", s.show)
	admin.Handle(server, "mailing-list.add", s.add)
	admin.Handle(server, "mailing-list.set", s.set)
	admin.Handle(server, "mailing-list.members", s.members)
	admin.Handle(server, "mailing-list.remove", s.remove)
}

// AuditEvent implements lists.Config.Audit.
func (s *Service) AuditEvent(ctx context.Context, e lists.Event, do func() error) error {
	c := admin.Call{Caller: admin.Caller{Name: e.Member, Via: admin.ViaToken}, Method: admin.Method{Name: "mailing-list.leave"},
		Subject: e.List, Details: map[string]any{"member": e.Member}}
	if e.Status == lists.Disabled {
		c.Caller, c.Method.Name = admin.Caller{Name: "bounce processing", Via: admin.ViaLocal}, "mailing-list.disable"
	}
	return s.Audit(ctx, c, do)
}

// read calls f with a view that shows every acknowledged write.
func (s *Service) read(ctx context.Context, f func(*state.View) error) error {
	return record.Read(ctx, s.Store, f)
}

func canonical(address string) (string, error) {
	a, err := smtp.ParseAddress(strings.TrimSpace(address))
	if err != nil {
		return "", i18n.Errorf(store.ErrInvalid, "directory.invalid-address", "cannot use %q: %w", address, err)
	}
	return a.Canonical(), nil
}

// primary returns the canonical address for which an address stands, also at an alias domain.
func primary(v *state.View, address string) (string, error) {
	address, err := canonical(address)
	if err != nil {
		return "", err
	}
	return v.PrimaryAddress(address)
}

func listIn(v *state.View, address string) (lists.List, error) {
	address, err := primary(v, address)
	if err != nil {
		return lists.List{}, err
	}
	return lists.Get(v, address)
}

func (s *Service) find(ctx context.Context, address string) (l lists.List, err error) {
	err = s.read(ctx, func(v *state.View) error {
		l, err = listIn(v, address)
		return err
	})
	return l, err
}
