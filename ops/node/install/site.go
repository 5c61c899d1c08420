package install

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
)

// Site is what the founder of a site has to know.
type Site struct {
	Account Account           `json:"account"`
	DNS     []admin.DNSDomain `json:"dns"`
	Invites []string          `json:"invites"` // one for each machine that three lack
}

// Account is the first one, which administers all.
type Account struct {
	Address  string `json:"address"`
	Password string `json:"password,omitempty"` // only if it was made up just now
	Created  bool   `json:"created"`
}

// InviteHours is how long the invites of a Site are good: the other machines may have to be set up first.
const InviteHours = 24

// FoundSite gives a new site its domain, DKIM keys and first account, with a random password unless one is given. A site that has accounts keeps
// what it has. The account comes last, so that little can go wrong before its password is shown.
func (in *Installation) FoundSite(ctx context.Context, address, password string, voters int) (*Site, error) {
	s := &Site{Account: Account{Address: address}, Invites: []string{}}
	var accounts []admin.Account
	err := in.admin.Call(ctx, "account.list", admin.Empty{}, &accounts)
	if err != nil {
		return nil, err
	}
	if len(accounts) == 0 {
		err = in.addDomain(ctx)
	} else if err = in.admin.Call(ctx, "account.show", admin.AccountRequest{Address: address}, nil); errors.Is(err, store.ErrNotFound) {
		err = fmt.Errorf("this cluster is already set up; it has the account %s, but not %s: continue with \"quorumail account add\" and \"quorumail role set\"", accounts[0].Address, address)
	}
	if err != nil {
		return nil, err
	}
	if err := in.admin.Call(ctx, "dns.records", admin.DNSRequest{Domain: in.o.Domain}, &s.DNS); err != nil {
		return nil, err
	}
	for range 3 - voters {
		var invite admin.InviteResponse
		if err := in.admin.Call(ctx, "invite", admin.InviteRequest{ValidMinutes: InviteHours * 60}, &invite); err != nil {
			return nil, err
		}
		s.Invites = append(s.Invites, invite.Token)
	}
	if len(accounts) == 0 {
		if s.Account, err = in.addAccount(ctx, address, password); err != nil {
			return nil, fmt.Errorf("the node is running, but has no account yet; run this command again: %w", err)
		}
	}
	return s, in.appoint(ctx, address)
}

func (in *Installation) addDomain(ctx context.Context) error {
	if err := in.admin.Call(ctx, "domain.add", admin.DomainRequest{Name: in.o.Domain}, nil); err != nil && !errors.Is(err, store.ErrExists) {
		return err
	}
	if err := in.admin.Call(ctx, "dkim.create", admin.DKIMRequest{Domain: in.o.Domain, Who: "init"}, nil); !errors.Is(err, store.ErrExists) {
		return err
	}
	return nil
}

func (in *Installation) addAccount(ctx context.Context, address, password string) (Account, error) {
	a := Account{Address: address, Created: true}
	if password == "" {
		t := strings.ToLower(rand.Text())
		a.Password = strings.Join([]string{t[:5], t[5:10], t[10:15], t[15:20]}, "-") // 100 bits
	}
	return a, in.admin.Call(ctx, "account.add", admin.AccountRequest{Address: address, Password: cmp.Or(password, a.Password)}, nil)
}

// appoint makes the account the site's administrator, unless there is one.
func (in *Installation) appoint(ctx context.Context, address string) error {
	var roles []admin.Role
	if err := in.admin.Call(ctx, "role.list", admin.Empty{}, &roles); err != nil || slices.ContainsFunc(roles, func(r admin.Role) bool { return r.Site && !r.Helpdesk }) {
		return err
	}
	return in.admin.Call(ctx, "role.set", admin.Role{Address: address, Site: true}, nil)
}
