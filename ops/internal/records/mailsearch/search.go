package mailsearch

import (
	"context"
	"slices"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/blob"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
	"github.com/quorumail/quorumail/store/textindex"
)

// The work of one page. The message at which a limit is reached is still finished.
const (
	maxExamined = 200_000
	maxPageTime = 5 * time.Second
)

// maxRunning bounds the pages that a node works on at once. Each can need 16 MiB to parse a message.
const maxRunning = 2

// Store is the node's copy of the state and the bodies; *replica.Replica is one.
type Store interface {
	record.Store
	OpenBody(ctx context.Context, id store.BodyID) (blob.Reader, error)
}

// Searcher searches one node's copy of the mail.
type Searcher struct {
	store   Store
	texts   *textindex.Index
	running chan struct{}
}

// New returns a Searcher. If texts is nil, a search for a text reads every message.
func New(s Store, texts *textindex.Index) *Searcher {
	return &Searcher{store: s, texts: texts, running: make(chan struct{}, maxRunning)}
}

// Query asks for one page.
type Query struct {
	admin.MailFilter
	Scope admin.Scope // the auditor's
	From  string      // Next of the previous page
	Limit int
	// WholeChain also returns the archive's entries that have no message: erased ones, and erasures.
	WholeChain bool
}

// Page is a part of the results.
type Page struct {
	Hits []*Hit
	Next string               // "" at the end
	Head *storepb.ArchiveHead // of the state that the page has read
}

// Hit is a message that matches, or an entry without one if Query.WholeChain is set.
type Hit struct {
	admin.FoundMail
	Email *storepb.Email // nil if there is no message, or its body is lost
	// Entry is set for the archive, and Previous is then the hash of the entry before it.
	Entry    *storepb.ArchiveEntry
	Previous []byte
}

// scan is the work on one page.
type scan struct {
	*Searcher
	v        *state.View
	query    Query
	filter   *filter
	accounts map[uint64]string // the addresses of all accounts, also removed ones
	page     Page
	examined int
	deadline time.Time
	// only limits the scan to the one message at which it starts.
	only string
}

// Search returns one page of results.
func (s *Searcher) Search(ctx context.Context, q Query) (Page, error) { return s.run(ctx, q, "") }

// Find returns the message that a ref names. It does not reveal whether one outside the scope exists.
func (s *Searcher) Find(ctx context.Context, scope admin.Scope, ref string) (*Hit, error) {
	at, err := parsePosition(ref)
	if err != nil {
		return nil, err
	}
	page, err := s.run(ctx, Query{MailFilter: admin.MailFilter{Sources: []string{at.source}}, Scope: scope, From: ref, Limit: 1}, ref)
	if err != nil {
		return nil, err
	}
	if len(page.Hits) == 0 {
		return nil, i18n.Errorf(store.ErrNotFound, "archive.no-message", "there is no message %s: it may have been moved or erased, so search again", ref)
	}
	return page.Hits[0], nil
}

// acquire waits until the node has room for more work. The caller calls release afterwards.
func (s *Searcher) acquire(ctx context.Context) (release func(), err error) {
	select {
	case s.running <- struct{}{}:
		return func() { <-s.running }, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func (s *Searcher) run(ctx context.Context, q Query, only string) (none Page, err error) {
	sc := &scan{Searcher: s, query: q, only: only}
	if sc.filter, err = newFilter(q.MailFilter); err != nil {
		return none, err
	}
	start := position{source: sources[0]}
	if q.From != "" {
		if start, err = parsePosition(q.From); err != nil {
			return none, err
		}
	}
	release, err := s.acquire(ctx)
	if err != nil {
		return none, err
	}
	defer release()
	if sc.v, err = record.Latest(ctx, s.store); err != nil {
		return none, err
	}
	defer sc.v.Close()
	if sc.page.Head, err = sc.v.ArchiveHead(); err != nil {
		return none, err
	}
	if sc.accounts, err = allAccounts(sc.v); err != nil {
		return none, err
	}
	if err := sc.resolveAccount(); err != nil {
		return none, err
	}
	sc.deadline = time.Now().Add(maxPageTime)
	err = sc.searchSources(ctx, start)
	return sc.page, err
}

func (s *scan) searchSources(ctx context.Context, start position) error {
	search := map[string]func(context.Context, position) error{
		admin.SourceArchive: s.searchArchive, admin.SourceMailbox: s.searchMailboxes, admin.SourceDeleted: s.searchDeleted}
	for _, source := range sources[slices.Index(sources, start.source):] {
		if len(s.query.Sources) == 0 || slices.Contains(s.query.Sources, source) {
			if err := search[source](ctx, start); err != nil || s.ended() {
				return err
			}
		}
		start = position{}
	}
	return nil
}

// reach is called before each message. It reports false if the page ends before that message.
// A page examines at least one message, so every search makes progress.
func (s *scan) reach(at position) bool {
	exhausted := s.examined >= maxExamined || s.examined > 0 && time.Now().After(s.deadline)
	if exhausted || len(s.page.Hits) >= s.query.Limit || s.only != "" && s.only != at.String() {
		s.page.Next = at.String()
		return false
	}
	s.examined++
	return true
}

func (s *scan) ended() bool { return s.page.Next != "" }

func allAccounts(v *state.View) (map[uint64]string, error) {
	accounts := map[uint64]string{}
	removed, err := v.RemovedAccounts()
	if err != nil {
		return nil, err
	}
	for _, r := range removed {
		accounts[r.Account.Id] = r.Account.Address
	}
	err = v.Accounts(0, func(a *storepb.Account) bool {
		accounts[a.Id] = a.Address
		return true
	})
	return accounts, err
}
