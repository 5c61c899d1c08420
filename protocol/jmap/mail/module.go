package mail

import (
	"cmp"
	"context"
	"errors"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
	"github.com/quorumail/quorumail/protocol/jmap/mailindex"
	"github.com/quorumail/quorumail/protocol/jmap/mailquery"
	"github.com/quorumail/quorumail/protocol/membudget"
	"github.com/quorumail/quorumail/protocol/sortkey"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/replica"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
	"github.com/quorumail/quorumail/store/textindex"
)

// Config says what the methods work with.
type Config struct {
	Store *replica.Replica // required
	Texts *textindex.Index // nil: a search for a text reads every message
	// IndexBytes bounds the indexes of accounts in memory; 64 MiB, which is a million messages.
	IndexBytes int
	// Memory is the budget whose free memory the indexes use; nil: only IndexBytes bounds them.
	Memory *membudget.Budget
	// SortKeys caches the keys for sorting by header fields; nil: the module has its own cache.
	SortKeys *sortkey.Cache
	// Sharing lets users grant rights in their mailboxes; nil: they cannot.
	Sharing *ShareGuards
}

// ShareGuards run before a user grants rights in a mailbox, and can refuse that. Both are required.
type ShareGuards struct {
	Allow func(context.Context, *jmapd.Call) error
	// Announce notifies the owner, like imapd.Config.AnnounceShare.
	Announce func(ctx context.Context, actor store.AccountID, op *storepb.SetRights) error
}

// The limits that the session announces (RFC 8621 §1.3.1).
const (
	maxMailboxesPerEmail = state.MaxCopyParts // so that one command can put it into all
	maxMailboxNameBytes  = 490
)

type service struct {
	guards   *ShareGuards
	indexes  *mailindex.Cache
	searcher mailquery.Searcher
}

// Module returns the methods of RFC 8621.
func Module(cfg Config) jmapd.Module { return newService(cfg).module() }

// Modules returns Module and the vendor methods for sharing, snoozing and keywords, which use its indexes.
func Modules(cfg Config) []jmapd.Module {
	s := newService(cfg)
	return []jmapd.Module{s.module(), s.sharing(), {Capability: jmap.Own, States: snoozeStates, Methods: map[string]jmapd.Method{
		"Snooze/add":   method(s, (*account).addSnoozes),
		"Snooze/list":  jmapd.Handle(listSnoozes),
		"Keyword/list": method(s, (*account).listKeywords),
	}}}
}

func newService(cfg Config) *service {
	if cfg.SortKeys == nil {
		cfg.SortKeys = sortkey.New(cfg.Memory)
	}
	s := &service{guards: cfg.Sharing, indexes: mailindex.NewCache(cfg.Store.View, cmp.Or(cfg.IndexBytes, 64<<20)), searcher: mailquery.Searcher{Texts: cfg.Texts, SortKeys: cfg.SortKeys}}
	cfg.Memory.SetCache(s.indexes)
	return s
}

func (s *service) module() jmapd.Module {
	return jmapd.Module{Capability: jmap.Mail, Shared: true, ForAccount: limits, States: states, Accounts: sharedAccounts, Shows: s.shows, Referrers: s.referrers(),
		Keywords: s.keywords,
		Methods: map[string]jmapd.Method{
			"Mailbox/get":          method(s, (*account).getMailboxes),
			"Mailbox/changes":      method(s, (*account).mailboxChanges),
			"Mailbox/query":        method(s, (*account).queryMailboxes),
			"Mailbox/queryChanges": method(s, (*account).mailboxQueryChanges),
			"Mailbox/set":          method(s, (*account).setMailboxes),
			"Thread/get":           method(s, (*account).getThreads),
			"Thread/changes":       method(s, (*account).threadChanges),
			"Email/get":            method(s, (*account).getEmails),
			"Email/changes":        method(s, (*account).emailChanges),
			"Email/query":          method(s, (*account).queryEmails),
			"Email/queryChanges":   method(s, (*account).emailQueryChanges),
			"Email/set":            method(s, (*account).setEmails),
			"Email/copy":           method(s, (*account).copyEmails),
			"Email/import":         method(s, (*account).importEmails),
			"Email/parse":          jmapd.Handle(parseEmails),
			"SearchSnippet/get":    method(s, (*account).getSnippets),
		}}
}

func method[A, R any](s *service, f func(*account, context.Context, *A) (R, error)) jmapd.Method {
	return jmapd.Handle(func(ctx context.Context, c *jmapd.Call, args *A) (none R, _ error) {
		a, err := s.open(c, c.Account)
		if errors.Is(err, mailindex.ErrUpgrading) {
			return none, jmap.Fail("serverUnavailable", "the cluster is being upgraded: existing mail is being grouped into threads")
		} else if err != nil {
			return none, err
		}
		defer a.close()
		return f(a, ctx, args)
	})
}

func limits(_ context.Context, c *jmapd.Call) (jmap.Object, error) {
	// In base64, 57 bytes make a line of 78. The rest is left for the text.
	return jmap.Object{"maxSizeAttachmentsPerEmail": c.MaxUploadBytes() * 7 / 10, "maxMailboxesPerEmail": maxMailboxesPerEmail,
		"maxMailboxDepth": state.MaxNameDepth, "maxSizeMailboxName": maxMailboxNameBytes, "emailQuerySortOptions": mailquery.SortOptions,
		"mayCreateTopLevelMailbox": c.Account == c.User.Account}, nil
}

// states needs no index, so a client that only waits for news takes no memory.
func states(_ context.Context, c *jmapd.Call) (map[string]string, error) {
	return mailindex.States(c.View(), c.User.Account, c.Account)
}

func sharedAccounts(_ context.Context, c *jmapd.Call) (accounts []jmapd.Account, _ error) {
	v := c.View()
	list, err := v.GuestAccesses(c.User.Account)
	for _, access := range list {
		owner, err := v.Account(access.Owner)
		if err != nil {
			return nil, err
		}
		accounts = append(accounts, jmapd.Account{ID: access.Owner, Name: cmp.Or(owner.Shared, owner.Address), ReadOnly: !mailindex.AllowChanges(access.Any)})
	}
	return accounts, err
}
