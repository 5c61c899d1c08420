package colleagues

import (
	"context"

	"github.com/quorumail/quorumail/internal/plaintext"
	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
)

const (
	maxFound      = 20
	maxQueryBytes = 200
	// maxAddressBytes is the limit of RFC 5321 §4.5.3.1.3.
	maxAddressBytes = 254
)

// Module returns the JMAP methods of the type Colleague.
func (b *Book) Module() jmapd.Module {
	return jmapd.Module{Capability: jmap.Own, Methods: map[string]jmapd.Method{
		"Colleague/query": jmapd.Handle(b.query),
		"Colleague/check": jmapd.Handle(b.check),
	}}
}

type queryArgs struct {
	AccountID string `json:"accountId"`
	Text      string `json:"text"`
}

type listResult[T any] struct {
	List []T `json:"list"`
}

func (b *Book) query(_ context.Context, c *jmapd.Call, args *queryArgs) (listResult[Entry], error) {
	o, err := b.For(c.User.Address)
	if err != nil {
		return listResult[Entry]{}, err
	}
	return listResult[Entry]{o.Search(plaintext.Truncate(args.Text, maxQueryBytes), maxFound)}, nil
}

type checkArgs struct {
	AccountID string `json:"accountId"`
	Addresses []struct {
		Name  string `json:"name"`
		Email string `json:"email"`
	} `json:"addresses"`
}

// standing is how an address with its display name relates to the organization.
type standing struct {
	External bool `json:"external"`
	// Listed says that the directory has this address under this name.
	Listed bool `json:"listed"`
	// NameOf is the address of the other entry whose name is used.
	NameOf string `json:"nameOf,omitempty"`
	// Imitates is the domain that the address's domain looks like.
	Imitates string `json:"imitates,omitempty"`
}

// check returns the standings in the order of the addresses.
func (b *Book) check(_ context.Context, c *jmapd.Call, args *checkArgs) (listResult[standing], error) {
	result := listResult[standing]{List: []standing{}}
	if len(args.Addresses) > jmap.MaxGet {
		return result, jmap.Fail("requestTooLarge", "at most %d addresses can be checked at once", jmap.MaxGet)
	}
	o, err := b.For(c.User.Address)
	if err != nil {
		return result, err
	}
	for _, a := range args.Addresses {
		result.List = append(result.List, o.standingOf(plaintext.Truncate(a.Name, maxNameBytes), a.Email))
	}
	return result, nil
}

func (o *Organization) standingOf(name, address string) standing {
	if len(address) > maxAddressBytes {
		address = ""
	}
	domain := DomainOf(address)
	own, found := o.Find(address)
	s := standing{External: !o.Owns(domain), Listed: found && SameName(own.Name, name), Imitates: o.ImitatedBy(domain)}
	// An internal address without an entry is an alias, which may well be that colleague's.
	if e, named := o.NamedBy(name); named && !s.Listed && (s.External || found && e.Email != own.Email) {
		s.NameOf = e.Email
	}
	return s
}
