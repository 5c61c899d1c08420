package colleagues

import (
	"errors"
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// Store is the node's copy of the state.
type Store interface {
	View() *state.View
	OnDirectory(func())
}

// Book caches the directory. It is safe for concurrent use.
type Book struct {
	store    Store
	seesSite func(address string) bool
	changes  atomic.Uint64 // of the directory

	mu      sync.Mutex
	asOf    uint64 // the fields below include at least this many changes
	domains []string
	aliases map[string][]string // alias domains, by their primary domain
	entries []Entry
	scopes  map[string]*Organization // by domain; "" is the whole site
}

// NewBook returns a Book that follows the store. seesSite reports whether an account sees all
// domains, and not only its own.
func NewBook(s Store, seesSite func(address string) bool) *Book {
	b := &Book{store: s, seesSite: seesSite}
	s.OnDirectory(func() { b.changes.Add(1) })
	return b
}

// For returns what the account with this address may see.
func (b *Book) For(address string) (*Organization, error) {
	scope := smtp.DomainOf(address)
	if b.seesSite(address) {
		scope = ""
	}
	// This is read before the wait, so that during an import one reading serves all who waited for it.
	needed := b.changes.Load()
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.scopes == nil || b.asOf < needed {
		if err := b.read(); err != nil {
			return nil, fmt.Errorf("read the directory: %w", err)
		}
	}
	if b.scopes[scope] == nil {
		b.scopes[scope] = b.organization(scope)
	}
	return b.scopes[scope], nil
}

func (b *Book) organization(scope string) *Organization {
	if scope == "" {
		return NewOrganization(b.domains, b.domains, b.entries)
	}
	return NewOrganization(append([]string{scope}, b.aliases[scope]...), b.domains, b.entries)
}

func (b *Book) read() error {
	changes := b.changes.Load()
	v := b.store.View()
	defer v.Close()
	var entries []Entry
	accountsErr := v.Accounts(0, func(a *storepb.Account) bool {
		e := Entry{Name: a.DisplayName, Email: a.Address, Kind: Person}
		if a.Shared != "" {
			e.Kind = SharedMailbox
		}
		if !a.Suspended {
			entries = append(entries, e)
		}
		return true
	})
	groupsErr := v.Aliases("", func(a *storepb.Alias) bool {
		if a.Group {
			entries = append(entries, Entry{Name: a.Description, Email: a.Address, Kind: Group})
		}
		return true
	})
	domains, err := v.Domains()
	if err := errors.Join(accountsErr, groupsErr, err); err != nil {
		return err
	}
	b.asOf, b.domains, b.entries, b.scopes = changes, nil, entries, map[string]*Organization{}
	b.aliases = map[string][]string{}
	for _, d := range domains {
		b.domains = append(b.domains, d.Name)
		if d.AliasOf != "" {
			b.aliases[d.AliasOf] = append(b.aliases[d.AliasOf], d.Name)
		}
	}
	return nil
}
