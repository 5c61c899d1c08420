package jmapd

import (
	"context"
	"crypto/tls"
	"net/netip"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/membudget"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/replica"
	"github.com/quorumail/quorumail/store/state"
)

// User is who asks.
type User struct {
	Account store.AccountID
	Address string // the account's canonical address
	Remote  netip.Addr
	TLS     *tls.ConnectionState // Serve sets it
	// Session is the id of the login at the mail page; "" for a program.
	Session string
	// Credential names what was logged in with, the same at each node and with each request.
	Credential string
}

// Call is what a method works with. It is for one goroutine, and ends when the method returns.
type Call struct {
	User User
	// Account is that of the argument accountId: the user's own, unless the module is Shared.
	Account store.AccountID
	Store   *replica.Replica

	server  *Server
	memory  *membudget.Lease
	parsing membudget.Scratch // of the current method, for what ReadBlob returns
	using   []string
	strict  bool              // the current method rejects unknown arguments
	created map[string]string // ids by creation id, of the whole request
	views   []*state.View
	then    []implicit
}

type implicit struct {
	name string
	args any
}

func (s *Server) newCall(u User) *Call {
	return &Call{User: u, Account: u.Account, Store: s.cfg.Store, server: s}
}

// newLeasedCall returns a call that draws on the lease of ctx.
func (s *Server) newLeasedCall(ctx context.Context, u User) *Call {
	c := s.newCall(u)
	c.memory = membudget.From(ctx)
	return c
}

// View is a new snapshot of the state, which is closed when the call ends.
func (c *Call) View() *state.View {
	v := c.Store.View()
	c.views = append(c.views, v)
	return v
}

func (c *Call) closeViews() {
	for _, v := range c.views {
		v.Close()
	}
	c.views = nil
}

// Uses tells whether the request names a capability.
func (c *Call) Uses(capability string) bool { return slices.Contains(c.using, capability) }

// mayCall reports whether the request may call the methods of a capability. Some clients name only
// mail for all of RFC 8621, or leave out core.
func (c *Call) mayCall(capability string) bool {
	switch capability {
	case jmap.Core:
		return len(c.using) > 0
	case jmap.Submission, jmap.Vacation:
		return c.Uses(capability) || c.Uses(jmap.Mail)
	}
	return c.Uses(capability)
}

// Resolve is the id of the record that "#creationId" stands for (RFC 8620 §5.3). Any other text stays as it is.
func (c *Call) Resolve(id string) string {
	if name, ok := strings.CutPrefix(id, "#"); ok && c.created[name] != "" {
		return c.created[name]
	}
	return id
}

// Created notes the id of a new record, for the rest of the request; "" takes that back.
func (c *Call) Created(creationID, id string) {
	if c.created[creationID] = id; id == "" {
		delete(c.created, creationID)
	}
}

// Then has another method called, and answered under the same call id, once this one has succeeded (RFC 8620 §5.4, RFC 8621 §7.5).
func (c *Call) Then(method string, args any) { c.then = append(c.then, implicit{method, args}) }

// AccountID is an account's id as clients see it.
func AccountID(id store.AccountID) string { return jmap.FormatID('A', uint64(id)) }

// FindAccount reads the id of an account that the user can work in. Its error is "accountNotFound".
func (c *Call) FindAccount(ctx context.Context, id string) (store.AccountID, error) {
	if id == AccountID(c.User.Account) {
		return c.User.Account, nil
	}
	accounts, err := c.accounts(ctx)
	if err != nil {
		return 0, err
	}
	for _, a := range accounts {
		if AccountID(a.ID) == id {
			return a.ID, nil
		}
	}
	return 0, jmap.Fail("accountNotFound", "account %q not found", id)
}

// accounts are the user's own, and those that are shared with him.
func (c *Call) accounts(ctx context.Context) ([]Account, error) {
	all := []Account{{ID: c.User.Account, Name: c.User.Address}}
	for _, m := range c.server.modules {
		if m.Accounts == nil {
			continue
		}
		shared, err := m.Accounts(ctx, c)
		if err != nil {
			return nil, err
		}
		all = append(all, shared...)
	}
	return all, nil
}

// Modules are those that work in Call.Account.
func (c *Call) Modules() []Module {
	if c.Account == c.User.Account {
		return c.server.modules
	}
	return slices.DeleteFunc(slices.Clone(c.server.modules), func(m Module) bool { return !m.Shared })
}
