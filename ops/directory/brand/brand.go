package brand

import (
	"context"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

const maxNameRunes = 60

// stored is a domain's record. Created ties it to that domain, and not to a later one of the same name.
type stored struct {
	admin.Brand
	Created int64 `json:"created"`
}

var brands = record.Table[stored]{Kind: "domain-brand"}

// Register serves the methods domain.brand.*.
func Register(server *admin.Server, s record.Store) {
	server.Describe([]admin.Method{
		{Name: "domain.brand.show", Summary: "Show a domain's display name and logo", Effect: admin.Reads, Who: admin.DomainAdmins, Subject: "domain"},
		{Name: "domain.brand.set", Summary: "Change a domain's display name or logo", Effect: admin.Changes, Who: admin.DomainAdmins, Subject: "domain", Logged: "name remove_logo"},
	}...)
	admin.Handle(server, "domain.brand.show", func(ctx context.Context, r admin.BrandRequest) (admin.Brand, error) {
		v, err := record.Latest(ctx, s)
		if err != nil {
			return admin.Brand{}, err
		}
		defer v.Close()
		row, err := rowOfRequest(v, r)
		return row.Value.Brand, err
	})
	admin.Handle(server, "domain.brand.set", func(ctx context.Context, r admin.BrandRequest) (admin.Empty, error) {
		return admin.Empty{}, set(ctx, s, r)
	})
}

func set(ctx context.Context, s record.Store, r admin.BrandRequest) error {
	name, err := cleanName(r.Name)
	if err != nil {
		return err
	}
	var logo []byte
	if r.Logo != nil {
		if logo, err = convertLogo(r.Logo); err != nil {
			return err
		}
	}
	_, err = record.Transact(ctx, s, func(v *state.View) ([]record.Change, error) {
		row, err := rowOfRequest(v, r)
		if r.Name != nil {
			row.Value.Name = name
		}
		if logo != nil || r.RemoveLogo {
			row.Value.Logo = logo
		}
		return []record.Change{brands.Save(row)}, err
	})
	return err
}

func cleanName(given *string) (string, error) {
	if given == nil {
		return "", nil
	}
	name := norm.NFC.String(strings.TrimSpace(*given))
	hidden := func(r rune) bool { return unicode.In(r, unicode.Cc, unicode.Bidi_Control, unicode.Zl, unicode.Zp) }
	if utf8.RuneCountInString(name) > maxNameRunes || strings.ContainsFunc(name, hidden) {
		return "", i18n.Errorf(store.ErrInvalid, "brand.invalid-name", "the display name must be one line of at most %d characters", maxNameRunes)
	}
	return name, nil
}

func rowOfRequest(v *state.View, r admin.BrandRequest) (record.Row[stored], error) {
	d, err := v.Domain(admin.DomainOf(r.Domain))
	if err != nil {
		return record.Row[stored]{}, admin.DomainError(r.Domain, err)
	}
	return rowOf(v, d)
}

func rowOf(v *state.View, d *storepb.Domain) (record.Row[stored], error) {
	row, err := brands.Get(v, record.Site, d.Name)
	if row.Value.Created != d.CreatedUnixMs {
		row.Value = stored{Created: d.CreatedUnixMs}
	}
	return row, err
}

// Forget deletes the record of a removed domain, if it has one.
func Forget(ctx context.Context, s record.Store, domain string) error {
	row, err := brands.Local(s, record.Site, domain)
	if err == nil && row.Exists() {
		_, err = record.Commit(ctx, s, brands.Delete(record.Site, domain).IfRevision(row.Revision))
	}
	return err
}
