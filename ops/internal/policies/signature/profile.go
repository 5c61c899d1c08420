package signature

import (
	"context"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/internal/people/profile"
	"github.com/quorumail/quorumail/ops/internal/policies/adminscope"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

func fieldNames() (names []string) {
	for _, f := range profile.Fields() {
		names = append(names, f.Name)
	}
	return names
}

func errUnknownField(name string, known []string) error {
	return i18n.Errorf(store.ErrInvalid, "signature.unknown-field", "unknown field %.100q: use one of %s", name, strings.Join(known, ", "))
}

func accountAt(v *state.View, address string) (*storepb.Account, error) {
	a, err := v.AccountByAddress(adminscope.Canonical(address))
	if err != nil {
		return nil, admin.AccountError(address, err)
	}
	return a, nil
}

func (s *Service) showProfile(ctx context.Context, r admin.AccountProfileRequest) (p admin.AccountProfile, _ error) {
	v, err := record.Latest(ctx, s.store)
	if err != nil {
		return p, err
	}
	defer v.Close()
	a, err := accountAt(v, r.Address)
	if err != nil {
		return p, err
	}
	p.Names = fieldNames()
	p.Fields, p.Directory, err = profile.Read(v, a)
	return p, err
}

func (s *Service) setProfile(ctx context.Context, r admin.AccountProfileRequest) (admin.AccountProfile, error) {
	_, err := record.Transact(ctx, s.store, func(v *state.View) ([]record.Change, error) {
		if err := adminscope.RequireFormat(v); err != nil {
			return nil, err
		}
		a, err := accountAt(v, r.Address)
		if err != nil {
			return nil, err
		}
		row, err := profile.Local.Get(v, store.AccountID(a.Id), "")
		if err == nil {
			row.Value, err = edited(row.Value, r.Fields)
		}
		return []record.Change{profile.Local.Save(row)}, err
	})
	if err != nil {
		return admin.AccountProfile{}, err
	}
	return s.showProfile(ctx, r)
}

func edited(fields, changes map[string]string) (map[string]string, error) {
	if fields == nil {
		fields = map[string]string{}
	}
	for name, value := range changes {
		switch value = profile.Clean(value); {
		case !slices.Contains(fieldNames(), name):
			return nil, errUnknownField(name, fieldNames())
		case len(value) > profile.MaxValueBytes:
			return nil, i18n.Errorf(store.ErrInvalid, "signature.long-field", "the field %s is longer than %d bytes", name, profile.MaxValueBytes)
		case value == "":
			delete(fields, name)
		default:
			fields[name] = value
		}
	}
	return fields, nil
}
