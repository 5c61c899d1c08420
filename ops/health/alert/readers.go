package alert

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
)

// Readers are the administrators of the whole site and those whom some more addresses reach, each once. An address of the site that is nobody's any longer is left out.
// An address that cannot be resolved is an error only if there is no other reader.
func Readers(v *state.View, roles []admin.Role, addresses []string) (to []state.Recipient, failed error) {
	for _, role := range roles {
		if role.Site {
			addresses = append(slices.Clip(addresses), role.Address)
		}
	}
	for _, address := range addresses {
		found, err := resolve(v, address)
		if err != nil && !errors.Is(err, store.ErrNotFound) {
			failed = fmt.Errorf("find %s: %w", address, err)
		}
		for _, r := range found {
			if !r.Suspended && !slices.ContainsFunc(to, func(known state.Recipient) bool { return known.Address == r.Address }) {
				to = append(to, r)
			}
		}
	}
	if len(to) == 0 {
		return nil, failed
	}
	return to, nil
}

func resolve(v *state.View, address string) ([]state.Recipient, error) {
	suspended, err := v.IsDomainSuspended(address[strings.LastIndexByte(address, '@')+1:])
	if errors.Is(err, store.ErrNotFound) {
		return []state.Recipient{{Address: address, Remote: true}}, nil
	}
	if err != nil || suspended {
		return nil, err
	}
	return v.Resolve(address)
}
