package node

import (
	"context"

	"github.com/quorumail/quorumail/internal/resource"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/directory/listfile"
	"github.com/quorumail/quorumail/store/record"
)

type resources = []*resource.Resource

// setting is a scoped.Setting of any type.
type setting interface {
	Description() *resource.Resource
	Declaration() record.Declaration
	Register(*admin.Server, record.Store)
}

// Resources returns the descriptions from which the CLI derives its commands and the sections of "apply".
func Resources() (all []*resource.Resource) {
	for _, f := range features() {
		all = append(all, f.resources...)
		if f.setting != nil {
			all = append(all, f.setting.Description())
		}
	}
	return all
}

// registerResources serves the settings, and the descriptions for the admin UI.
func (n *node) registerResources(s *admin.Server) {
	for _, f := range features() {
		if f.setting != nil {
			f.setting.Register(s, n.replica)
		}
	}
	s.Describe(admin.Method{Name: "address.parse", Summary: "Read the addresses in typed or pasted text", Effect: admin.Reads, Who: admin.DomainAdmins})
	admin.Handle(s, "address.parse", func(_ context.Context, r admin.AddressText) ([]string, error) {
		if r.KeepWords {
			return listfile.SplitAddressField(r.Text)
		}
		return listfile.ReadAddressField(r.Text)
	})
	s.Describe(admin.Method{Name: "resource.list", Summary: "Describe the tables and forms of the admin UI", Effect: admin.Reads, Who: admin.DomainAdmins})
	admin.Handle(s, "resource.list", func(context.Context, admin.Empty) (all []resource.Resource, _ error) {
		for _, r := range Resources() {
			all = append(all, *r)
		}
		return all, nil
	})
}
