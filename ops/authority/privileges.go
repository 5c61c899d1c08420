package authority

import (
	"errors"
	"slices"

	"github.com/quorumail/quorumail/ops/internal/people/reach"
	"github.com/quorumail/quorumail/store/state"
)

// Privilege names accounts and groups that have rights over a domain's mail, such as its approvers.
type Privilege struct {
	Domain    string // "": the site
	Addresses []string
}

// PrivilegeSource lists the privileges that one feature gives.
type PrivilegeSource func(*state.View) ([]Privilege, error)

// ways returns the configured ways, with Privileges as one more.
func (c Config) ways() []*reach.Way {
	if c.Reaches == nil {
		c.Reaches = []*reach.Way{reach.Aliases, reach.CatchAlls, reach.SendAs, reach.Postmaster, reach.Settings, reach.ExemptSenders,
			reach.Forwarding, reach.Scripts, reach.SiteScripts, reach.FolderShares, reach.CalendarShares, reach.RoomManagers}
	}
	return append(slices.Clip(c.Reaches), &reach.Way{Name: "privilege", All: func(s *reach.Scan) (err error) {
		for _, source := range c.Privileges {
			privileges, failure := source(s.View)
			for _, p := range privileges {
				s.Add(reach.Oversees, p.Domain, p.Addresses...)
			}
			err = errors.Join(err, failure)
		}
		return err
	}})
}
