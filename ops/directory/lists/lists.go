package lists

import (
	"context"
	"log/slog"
	"runtime"
	"sync/atomic"

	"golang.org/x/sync/semaphore"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/directory"
	"github.com/quorumail/quorumail/ops/directory/listfile"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
)

// Store is the node's copy of the state.
type Store interface{ record.Reader }

// Config has what Lists works with; all is required.
type Config struct {
	Store     Store
	Directory *directory.Directory
	Logger    *slog.Logger
}

// Lists serves the import and export of lists.
type Lists struct {
	cfg     Config
	server  *admin.Server
	running *semaphore.Weighted // lists that are being worked on
	quick   *semaphore.Weighted // quick hashes: more than there are processors would only hold up the node's other work
	full    *semaphore.Weighted // full hashes: one at a time, or logins would queue behind them
	weak    weakPasswords
	overdue atomic.Pointer[[]string] // the addresses whose full hashes are; nil: not looked for yet
}

const (
	maxRunning      = 2                     // lists at once; others wait
	maxRequestBytes = 2 * listfile.MaxBytes // a list and its passwords, in Base64
)

// New makes a Lists.
func New(cfg Config) *Lists {
	return &Lists{cfg: cfg, running: semaphore.NewWeighted(maxRunning), quick: semaphore.NewWeighted(int64(runtime.GOMAXPROCS(0))),
		full: semaphore.NewWeighted(1), weak: weakPasswords{added: make(chan struct{}, 1), byAddress: map[string]string{}}}
}

// Register serves the methods.
func (l *Lists) Register(s *admin.Server) {
	l.server = s
	s.Describe([]admin.Method{
		{Name: "account.import.preview", Summary: "Preview an account import and generate its random passwords", Effect: admin.Reads,
			Who: admin.DomainAdmins, MaxRequestBytes: maxRequestBytes},
		{Name: "account.import", Summary: "Create and update accounts from a file", Effect: admin.Changes, Who: admin.DomainAdmins, Logged: "name domain",
			MaxRequestBytes: maxRequestBytes},
		{Name: "account.export", Summary: "Export the accounts as CSV", Effect: admin.Reads, Who: admin.DomainAdmins},
		{Name: "account.export-hashes", Summary: "Export the accounts as CSV with their password hashes", Effect: admin.Discloses, Who: admin.Local,
			Logged: "domain"},
		{Name: "alias.import.preview", Summary: "Preview an alias import", Effect: admin.Reads, Who: admin.DomainAdmins,
			MaxRequestBytes: maxRequestBytes},
		{Name: "alias.import", Summary: "Create and update aliases, groups and catch-alls from a file", Effect: admin.Changes, Who: admin.DomainAdmins,
			Logged: "name domain", MaxRequestBytes: maxRequestBytes},
		{Name: "alias.export", Summary: "Export the aliases, groups and catch-alls as CSV", Effect: admin.Reads, Who: admin.DomainAdmins},
	}...)
	admin.HandleLong(s, "account.import.preview", l.importer((*plan).accounts, false))
	admin.HandleLong(s, "account.import", l.importer((*plan).accounts, true))
	admin.HandleLong(s, "alias.import.preview", l.importer((*plan).aliases, false))
	admin.HandleLong(s, "alias.import", l.importer((*plan).aliases, true))
	admin.Handle(s, "account.export", l.exporter(func(e export) (admin.ListExport, error) { return e.accounts(false) }))
	admin.Handle(s, "account.export-hashes", l.exporter(func(e export) (admin.ListExport, error) { return e.accounts(true) }))
	admin.Handle(s, "alias.export", l.exporter(export.aliases))
}

// read runs f on the state as the cluster has it now.
func (l *Lists) read(ctx context.Context, f func(*state.View) error) error {
	if err := record.BarrierWithin(ctx, stepTimeout, l.cfg.Store); err != nil {
		return store.Errorf(store.ErrUnavailable, "read accounts and domains: %w", err)
	}
	v := l.cfg.Store.View()
	defer v.Close()
	return f(v)
}

// knownDomain returns the canonical form of a domain of this site that the caller manages.
func knownDomain(v *state.View, caller admin.Caller, name string) (string, error) {
	if err := caller.Require(name); err != nil {
		return "", err
	}
	d, err := v.Domain(admin.DomainOf(name))
	if err != nil {
		return "", i18n.Errorf(err, "lists.unknown-domain", "domain %q does not exist: add it first", name)
	}
	return d.GetName(), nil
}
