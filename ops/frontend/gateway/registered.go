package gateway

import (
	"slices"

	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
)

// RegisteredNames returns the sorted names of the front ends that a state records.
func RegisteredNames(v *state.View) (names []string, err error) {
	err = registrations.Each(v, record.Site, "", func(row record.Row[registration]) bool {
		names = append(names, row.Value.Name)
		return true
	})
	slices.Sort(names)
	return names, err
}
