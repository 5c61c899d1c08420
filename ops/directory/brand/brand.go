package brand

import (
	"cmp"
	"context"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/scope"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

const maxNameRunes = 60

// stored is a domain's record. Created ties it to that domain, and not to a later one of the same name.
type stored struct {
	admin.Brand
	Created int64 `json:"created"`
}

var brands = record.Declare[stored]("domain-brand", record.OfDomain, record.Policy)

// Tables lists the tables of this package.
var Tables = record.Tables{brands}

// Register serves the methods domain.brand.*.
func Register(server *admin.Server, s record.Store) {
	server.DescribeResource(Resource)
	admin.Handle(server, "domain.brand.list", func(ctx context.Context, _ admin.Empty) ([]listed, error) { return list(ctx, s) })
	admin.Handle(server, "domain.brand.remove", func(ctx context.Context, r admin.BrandRequest) (admin.Empty, error) {
		return admin.Empty{}, set(ctx, s, admin.BrandRequest{Domain: r.Domain, Name: new(""), RemoveLogo: true})
	})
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

// listed is an element of the answer of "domain.brand.list".
type listed struct {
	Domain string `json:"domain"`
	admin.Brand
}

func isEmpty(b admin.Brand) bool { return b.Name == "" && len(b.Logo) == 0 }

func list(ctx context.Context, s record.Store) ([]listed, error) {
	v, err := record.Latest(ctx, s)
	if err != nil {
		return nil, err
	}
	defer v.Close()
	all := []listed{}
	domains, err := v.Domains()
	for _, d := range domains {
		if row, err := rowOf(v, d); err != nil {
			return nil, err
		} else if !isEmpty(row.Value.Brand) && admin.CallerOf(ctx).Manages(d.Name) {
			all = append(all, listed{d.Name, row.Value.Brand})
		}
	}
	return all, err
}

func set(ctx context.Context, s record.Store, r admin.BrandRequest) error {
	name, err := cleanName(*cmp.Or(r.Name, new("")))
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

func cleanName(given string) (string, error) {
	name := norm.NFC.String(strings.TrimSpace(given))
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
	return Tables.Forget(ctx, s, scope.Domain(domain))
}
