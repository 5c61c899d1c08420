package remote

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"sync"

	"github.com/emersion/go-imap/v2"
	"github.com/emersion/go-imap/v2/imapclient"

	"github.com/quorumail/quorumail/ops/moving"
	"github.com/quorumail/quorumail/store"
)

// Source is an account at another IMAP server. It is a moving.Source.
type Source struct {
	cfg   Config
	first *session // that looked at the folders

	mu    sync.Mutex
	open  map[string]*session // by the server's name of the folder; guarded by mu
	lists []string            // folders of messages, but for views of all
}

// Open logs in, so that what is wrong shows at once.
func Open(ctx context.Context, cfg Config) (*Source, error) {
	s := &Source{cfg: cfg, open: map[string]*session{}}
	s.first = &session{cfg: cfg}
	if err := s.first.connect(ctx); err != nil {
		return nil, fmt.Errorf("log in to %s: %w", cfg.Address, err)
	}
	return s, nil
}

// Unit implements moving.Source.
func (s *Source) Unit() moving.Unit { return moving.Messages }

// Close implements moving.Source.
func (s *Source) Close() error {
	s.first.close()
	return nil
}

// mailbox is a folder as the server knows it.
type mailbox struct {
	name string
	all  bool // a view of all messages: what other folders have is left out
}

// Folders implements moving.Source.
func (s *Source) Folders(ctx context.Context) (out []moving.Folder, problems []moving.Problem, err error) {
	err = s.first.do(ctx, func(c *imapclient.Client) error {
		out, problems, s.lists = nil, nil, nil
		var options *imap.ListOptions
		if c.Caps().Has(imap.CapListExtended) {
			options = &imap.ListOptions{ReturnSubscribed: true, ReturnSpecialUse: c.Caps().Has(imap.CapSpecialUse)}
		}
		list, err := c.List("", "*", options).Collect()
		if err != nil {
			return err
		}
		spaces := &imap.NamespaceData{}
		if c.Caps().Has(imap.CapNamespace) {
			if spaces, err = c.Namespace().Wait(); err != nil {
				return err
			}
		}
		for _, x := range list {
			f, ok := folderOf(x, spaces, options != nil)
			if !ok {
				continue
			}
			status, err := c.Status(x.Mailbox, &imap.StatusOptions{NumMessages: true}).Wait()
			var refused *imap.Error
			if errors.As(err, &refused) {
				problems = append(problems, moving.Problem{Where: x.Mailbox, Reason: err.Error()})
				continue
			}
			if err != nil {
				return err
			}
			if status.NumMessages != nil {
				f.Work = int64(*status.NumMessages)
			}
			if !f.At.(mailbox).all {
				s.lists = append(s.lists, x.Mailbox)
			}
			out = append(out, f)
		}
		return nil
	})
	return out, problems, err
}

// folderOf makes a folder of one line of LIST. False: it is none of this account's, or has no messages of its own.
func folderOf(x *imap.ListData, spaces *imap.NamespaceData, extended bool) (f moving.Folder, ok bool) {
	for _, attr := range []imap.MailboxAttr{imap.MailboxAttrNoSelect, imap.MailboxAttrNonExistent, imap.MailboxAttrFlagged, imap.MailboxAttrImportant} {
		if hasAttr(x.Attrs, attr) {
			return f, false
		}
	}
	for _, other := range append(slices.Clone(spaces.Other), spaces.Shared...) {
		if other.Prefix != "" && strings.HasPrefix(x.Mailbox+string(x.Delim), other.Prefix) {
			return f, false
		}
	}
	name := x.Mailbox
	for _, own := range spaces.Personal { // such as "INBOX."
		if rest, ok := strings.CutPrefix(name, own.Prefix); ok && rest != "" {
			name = rest
			break
		}
	}
	f = moving.Folder{Name: levels(name, x.Delim), Subscribed: !extended || hasAttr(x.Attrs, imap.MailboxAttrSubscribed) || strings.EqualFold(name, "INBOX")}
	for _, use := range []string{moving.UseArchive, moving.UseDrafts, moving.UseJunk, moving.UseSent, moving.UseTrash} {
		if hasAttr(x.Attrs, imap.MailboxAttr(use)) {
			f.Use = use
		}
	}
	at := mailbox{name: x.Mailbox, all: hasAttr(x.Attrs, imap.MailboxAttrAll)}
	if at.all {
		f.Use = moving.UseArchive
	}
	f.At = at
	return f, f.Name != ""
}

func hasAttr(attrs []imap.MailboxAttr, want imap.MailboxAttr) bool {
	return slices.ContainsFunc(attrs, func(a imap.MailboxAttr) bool { return strings.EqualFold(string(a), string(want)) })
}

// levels writes a name with "/" between its levels. Gmail puts its own folders below one that says nothing.
func levels(name string, delim rune) string {
	parts := []string{name}
	if delim != 0 {
		parts = strings.Split(name, string(delim))
	}
	var out []string
	for i, p := range parts {
		if p = moving.CleanLevel(p); p != "" && (i > 0 || p != "[Gmail]" && p != "[Google Mail]") {
			out = append(out, p)
		}
	}
	return strings.Join(out, "/")
}

// Items implements moving.Source.
func (s *Source) Items(ctx context.Context, f moving.Folder, take func([]*moving.Item) error) error {
	at := f.At.(mailbox)
	c := &session{cfg: s.cfg, folder: at.name}
	s.use(at.name, c)
	defer func() { s.use(at.name, nil); c.close() }()
	var elsewhere map[moving.Key]bool
	if at.all {
		var err error
		if elsewhere, err = s.elsewhere(ctx); err != nil {
			return err
		}
	}
	uids, err := c.uids(ctx)
	if err != nil {
		return err
	}
	for page := range slices.Chunk(uids, moving.BatchItems) {
		list, err := c.page(ctx, page, at.all)
		if err != nil {
			return err
		}
		var items []*moving.Item
		for _, m := range list {
			if !elsewhere[identity(m)] {
				items = append(items, s.item(at, c.validity, m))
			}
		}
		if err := take(items); err != nil {
			return err
		}
	}
	return nil
}

func (s *Source) use(folder string, c *session) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.open[folder] = c
}

func (s *Source) item(at mailbox, validity uint32, m *imapclient.FetchMessageBuffer) *moving.Item {
	host, _, _ := net.SplitHostPort(s.cfg.Address) // it was used to connect
	it := &moving.Item{Where: fmt.Sprintf("%s, UID %d", at.name, m.UID), Key: moving.NewKey("imap", strings.ToLower(host), s.cfg.User, at.name, validity, m.UID),
		Date: m.InternalDate, Work: 1, At: m.UID}
	for _, f := range m.Flags {
		flag, system := systemFlags[strings.ToLower(string(f))]
		it.Flags |= flag
		if !system && !strings.HasPrefix(string(f), `\`) {
			it.Keywords = append(it.Keywords, string(f))
		}
	}
	return it
}

var systemFlags = map[string]store.Flags{`\seen`: store.FlagSeen, `\answered`: store.FlagAnswered, `\flagged`: store.FlagFlagged, `\deleted`: store.FlagDeleted, `\draft`: store.FlagDraft}

// elsewhere knows the messages of all folders but a view of all.
func (s *Source) elsewhere(ctx context.Context) (map[moving.Key]bool, error) {
	out := map[moving.Key]bool{}
	for _, name := range s.lists {
		c := &session{cfg: s.cfg, folder: name}
		uids, err := c.uids(ctx)
		for page := range slices.Chunk(uids, moving.BatchItems) {
			var list []*imapclient.FetchMessageBuffer
			if list, err = c.page(ctx, page, true); err != nil {
				break
			}
			for _, m := range list {
				out[identity(m)] = true
			}
		}
		c.close()
		if err != nil {
			return nil, fmt.Errorf("check %s for duplicates: %w", name, err)
		}
	}
	return out, nil
}

// identity is what a message has in each folder of such a server: its size, its date and its Message-ID.
func identity(m *imapclient.FetchMessageBuffer) moving.Key {
	var id []byte
	for _, part := range m.BodySection {
		id = part.Bytes
	}
	return moving.NewKey(m.RFC822Size, m.InternalDate.Unix(), strings.TrimSpace(string(id)))
}

// tries is how often the same messages are asked for without getting any; the last ones ask for the first of them alone.
const tries = 6

// Contents implements moving.Source.
func (s *Source) Contents(ctx context.Context, f moving.Folder, items []*moving.Item, take func(*moving.Item, io.Reader) error) error {
	s.mu.Lock()
	c := s.open[f.At.(mailbox).name]
	s.mu.Unlock()
	left := slices.Clone(items)
	for failed := 0; len(left) > 0; {
		ask := left
		if failed >= tries/2 {
			ask = left[:1]
		}
		got, err := c.fetch(ctx, ask, take)
		if taken, ok := errors.AsType[takeError](err); ok {
			return taken.error
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if len(got) > 0 {
			left = slices.DeleteFunc(left, func(it *moving.Item) bool { return got[it] })
			failed = 0
			continue
		}
		var lasting permanent
		if errors.As(err, &lasting) {
			return err
		}
		if failed++; failed < tries {
			continue
		}
		if errors.Is(err, errAway) {
			return err // it is not about this message
		}
		left[0].Problem = "the server did not return the message"
		if err != nil {
			left[0].Problem += ": " + err.Error()
		}
		if err := take(left[0], nil); err != nil {
			return err
		}
		left, failed = left[1:], 0
	}
	return nil
}
