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
	"time"

	"github.com/quorumail/quorumail/ops/moving"
	"github.com/quorumail/quorumail/ops/moving/internal/imapclient"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/protocol/textfile"
	"github.com/quorumail/quorumail/store"
)

// Source is an account on another IMAP server. It is a moving.Source.
type Source struct {
	cfg             Config
	pool            *pool
	exchange, gmail bool
	excluded        func(moving.Folder) bool
	pop3            uidlMatcher // used only by the goroutine that reads INBOX

	// Folders sets these fields.
	wireNames      map[string]string // the server's spelling of each folder
	lists          []string          // the folders that are imported, except views
	views          []string          // the views that are imported
	excludedLabels []string          // the excluded folders, as X-GM-LABELS names them

	mu      sync.Mutex
	readers map[string]*reader // of the folders that Items is listing; guarded by mu
}

// Open logs in, so that a wrong address or password shows at once. It waits out throttling.
func Open(ctx context.Context, cfg Config) (*Source, error) {
	s := &Source{cfg: cfg, pool: newPool(cfg), readers: map[string]*reader{}, excluded: func(moving.Folder) bool { return false }}
	err := s.pool.do(ctx, "", func(conn *connection) error {
		s.exchange, s.gmail = isExchange(conn, cfg.Address), conn.Has("X-GM-EXT-1")
		return nil
	})
	if err != nil {
		s.pool.closeIdle()
		return nil, err
	}
	return s, nil
}

// Unit implements moving.Source.
func (s *Source) Unit() moving.Unit { return moving.Messages }

// OnWait implements moving.Waiter.
func (s *Source) OnWait(report func(reason error)) { s.pool.pacer.onWait = report }

// SetExcluded tells the source which folders it must never open. It is called before Folders.
func (s *Source) SetExcluded(excluded func(moving.Folder) bool) { s.excluded = excluded }

// Close implements moving.Source.
func (s *Source) Close() error {
	s.pool.closeIdle()
	return nil
}

// folderError limits an error to its folder, unless it is fatal.
func folderError(err error) error {
	if err == nil || isFatal(err) {
		return err
	}
	return &moving.FolderError{Err: err}
}

// Items implements moving.Source.
func (s *Source) Items(ctx context.Context, f moving.Folder, take func([]*moving.Item) error) error {
	at := f.At.(mailbox)
	r := s.reader(at.name)
	s.setReader(at.name, r)
	defer s.setReader(at.name, nil)
	uids, unlisted, err := r.uids(ctx)
	if err == nil && at.all {
		uids, err = s.onlyInView(ctx, at.name, r, uids)
	}
	if err != nil {
		return folderError(err)
	}
	for page := range slices.Chunk(uids, moving.BatchItems) {
		items, err := s.items(ctx, at, r, page)
		if err == nil && s.cfg.DryRun {
			err = s.preview(ctx, at, r, items)
		}
		if err != nil {
			return folderError(err)
		}
		if err := take(items); err != nil {
			return err
		}
	}
	if unlisted > 0 {
		return folderError(fmt.Errorf("the server announces %d more messages than it lists", unlisted))
	}
	return nil
}

func (s *Source) setReader(folder string, r *reader) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.readers[folder] = r
}

// items reads the flags and dates of messages.
func (s *Source) items(ctx context.Context, at mailbox, r *reader, uids []uint32) ([]*moving.Item, error) {
	host, _, _ := net.SplitHostPort(s.cfg.Address) // it was used to connect
	var items []*moving.Item
	byUID, answered := map[uint32]*moving.Item{}, map[uint32]imapclient.Message{}
	for _, uid := range uids {
		byUID[uid] = &moving.Item{Where: fmt.Sprintf("%s, UID %d", at.name, uid), Work: 1, At: uid,
			Key: moving.NewKey("imap", strings.ToLower(host), s.cfg.User, at.name, r.validity, uid)}
		items = append(items, byUID[uid])
	}
	f := fetch{items: "FLAGS INTERNALDATE"}
	if s.cfg.DryRun { // Exchange converts each message to find its size, so ask only if necessary
		f.items += " RFC822.SIZE"
	}
	f.take = func(m imapclient.Message) (bool, error) {
		answered[m.UID] = m
		describe(byUID[m.UID], m)
		return m.HasFlags && !m.Date.IsZero(), nil
	}
	f.fail = func(uid uint32, cause error) error {
		switch m, ok := answered[uid]; {
		case !ok || classify(cause, r.name) != refused:
			markUnreadable(ctx, r, byUID[uid], cause)
		case !m.HasFlags:
			byUID[uid].Doubt = "the server did not return the message's flags"
		default:
			byUID[uid].Doubt = "the server has no valid arrival date for the message, so its Date header or the current time is used"
		}
		return nil
	}
	return items, r.each(ctx, uids, f)
}

var systemFlags = map[string]store.Flags{`\seen`: store.FlagSeen, `\answered`: store.FlagAnswered, `\flagged`: store.FlagFlagged,
	`\deleted`: store.FlagDeleted, `\draft`: store.FlagDraft}

func describe(it *moving.Item, m imapclient.Message) {
	it.Date, it.Size, it.Flags, it.Keywords = m.Date, m.Size, 0, nil
	for _, name := range m.Flags {
		lower := strings.ToLower(name)
		flag, system := systemFlags[lower]
		switch keyword, backslash := strings.CutPrefix(name, `\`); {
		case system:
			it.Flags |= flag
		case lower == `\recent` || lower == `\unseen` || lower == `\*` || keyword == "":
		case backslash: // a server's own flag, such as \Forwarded
			it.Keywords = append(it.Keywords, "$"+keyword)
		default:
			it.Keywords = append(it.Keywords, name)
		}
	}
}

func markUnreadable(ctx context.Context, r *reader, it *moving.Item, cause error) {
	if errors.Is(cause, imapclient.ErrTooLarge) {
		it.Problem = cause.Error() + "; copy it with quorumail import imap"
		return
	}
	if classify(cause, r.name) == refused && r.deleted(ctx, it.At.(uint32)) {
		it.Problem, it.Note = "the message was deleted on the server during the import", true
		return
	}
	it.Problem = "the server did not return the message"
	if answer, ok := errors.AsType[*imapclient.Error](cause); !ok || answer.Status != "OK" {
		it.Problem += ": " + cause.Error()
	}
}

// readable returns the UIDs of the items that have no problem.
func readable(items []*moving.Item) (uids []uint32, byUID map[uint32]*moving.Item) {
	byUID = map[uint32]*moving.Item{}
	for _, it := range items {
		if uid := it.At.(uint32); it.Problem == "" {
			uids, byUID[uid] = append(uids, uid), it
		}
	}
	return uids, byUID
}

// preview finds the problems that only Contents would find, because a dry run does not call it.
func (s *Source) preview(ctx context.Context, at mailbox, r *reader, items []*moving.Item) error {
	uids, byUID := readable(items)
	if at.name == inboxName {
		if err := s.loadUIDLs(ctx, r); err != nil {
			return err
		}
	}
	if !s.exchange {
		return nil
	}
	return r.headers(ctx, uids, func(uid uint32, h mime.Header) {
		if isStub(h) {
			byUID[uid].Problem = stubProblem
		}
	})
}

// Contents implements moving.Source.
func (s *Source) Contents(ctx context.Context, f moving.Folder, items []*moving.Item, take func(*moving.Item, io.Reader) error) error {
	name := f.At.(mailbox).name
	s.mu.Lock()
	r := s.readers[name]
	s.mu.Unlock()
	if name == inboxName {
		if err := s.loadUIDLs(ctx, r); err != nil {
			return folderError(err)
		}
	}
	uids, byUID := readable(items)
	return folderError(r.each(ctx, uids, fetch{
		items: "BODY.PEEK[]",
		take: func(m imapclient.Message) (bool, error) {
			if m.Body == nil || m.Body.Size() == 0 {
				return false, nil
			}
			it, header := byUID[m.UID], headerOf(m)
			if isStub(header) {
				it.Problem = stubProblem + stubDetails(m)
				return true, take(it, nil)
			}
			if it.Date.IsZero() {
				it.Date = sentDate(header)
			}
			if name == inboxName {
				it.UIDL = s.pop3.match(m.UID, header)
			}
			return true, take(it, textfile.WireLines(m.Body))
		},
		fail: func(uid uint32, cause error) error {
			markUnreadable(ctx, r, byUID[uid], cause)
			return take(byUID[uid], nil)
		},
	}))
}

const maxHeaderBytes = 256 << 10

// headerOf returns the header at the start of m.Body.
func headerOf(m imapclient.Message) mime.Header {
	header, _ := mime.ReadHeader(io.NewSectionReader(m.Body, 0, maxHeaderBytes)) // reading the body fails too
	return header
}

func sentDate(h mime.Header) time.Time {
	if date, err := mime.ParseDate(h.Get("Date")); err == nil {
		return date
	}
	return time.Now()
}

// headers passes the headers of messages to take, and leaves out the unreadable ones.
func (r *reader) headers(ctx context.Context, uids []uint32, take func(uint32, mime.Header)) error {
	return r.each(ctx, uids, fetch{items: "BODY.PEEK[HEADER]", take: func(m imapclient.Message) (bool, error) {
		if m.Body != nil {
			take(m.UID, headerOf(m))
		}
		return m.Body != nil, nil
	}})
}
