package impact

import (
	"context"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
)

// maxAffected bounds the names in one change.
const maxAffected = 1000

// release is a version of the product, with its changes from the version before.
type release struct {
	name    string
	format  uint32
	changes []change
}

// change is a change of behaviour.
type change struct {
	code string
	// changelog has a phrase from each entry in CHANGELOG.md that this change covers.
	changelog []string
	what      string
	action    string
	affects   predicate
}

// predicate returns the names of what a change affects: none if the site is not affected, or
// wholeSite.
type predicate func(*reader) []string

// wholeSite is the result of a predicate that applies but has nothing to name.
func wholeSite() []string { return []string{""} }

func releases() []release {
	return []release{
		{"0.2.0", store.FormatUndelete, changesIn020()},
		{"0.3.0", store.FormatGuards, changesIn030()},
		{"0.4.0", store.FormatLifecycles, changesIn040()},
	}
}

// List returns the changes that affect a site, from all releases that are newer than its format. A
// change whose data cannot be read is listed, with the reason.
func List(ctx context.Context, s Site) []admin.UpgradeChange {
	list := []admin.UpgradeChange{}
	r := newReader(ctx, s)
	for _, rel := range releases() {
		if s.Format >= rel.format {
			continue
		}
		for _, c := range rel.changes {
			if found, ok := r.evaluate(c); ok {
				found.Release = rel.name
				list = append(list, found)
			}
		}
	}
	return list
}

func (r *reader) evaluate(c change) (admin.UpgradeChange, bool) {
	r.err = nil
	names := c.affects(r)
	found := admin.UpgradeChange{Code: c.code, Change: c.what, Action: c.action, Affected: []string{}}
	switch {
	case r.err != nil:
		found.Unknown = r.err.Error()
	case len(names) == 0:
		return found, false
	case names[0] != "":
		found.Affected, found.More = names[:min(len(names), maxAffected)], max(0, len(names)-maxAffected)
	}
	return found, true
}
