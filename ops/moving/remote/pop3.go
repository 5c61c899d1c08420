package remote

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/ops/moving"
	"github.com/quorumail/quorumail/ops/moving/internal/imapclient"
	"github.com/quorumail/quorumail/ops/moving/internal/pop3client"
	"github.com/quorumail/quorumail/ops/moving/internal/uidl"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/protocol/pop3"
)

// POP3 describes the POP3 port of the source server. The login is the same as for IMAP.
type POP3 struct {
	Address  string // host:port
	Security Security
	TLS      *tls.Config // ServerName is set here
	// Required means that INBOX is not imported if the port cannot be read, because unique-ids
	// cannot be added later. Otherwise the report has a warning.
	Required bool
}

// optionalDialTimeout is short because a firewall may drop connections to an unused POP3 port.
const optionalDialTimeout = 5 * time.Second

// uidlMatcher finds the POP3 unique-ids of the messages in INBOX. The protocols share no
// identifier, so messages are matched by position and size, and otherwise by their headers.
type uidlMatcher struct {
	loaded      bool
	unavailable error // why there are no ids; nil if the maildrop was read
	byUID       map[uint32]string
	byHeader    map[moving.Key][]string // in maildrop order
	indexed     map[string]bool         // the ids in byUID and byHeader, which a new session skips
	unmatched   int
}

// match returns the unique-id of a message, or "".
func (u *uidlMatcher) match(uid uint32, header mime.Header) string {
	if id := u.byUID[uid]; id != "" {
		return id
	}
	key := headerKey(header)
	if ids := u.byHeader[key]; len(ids) > 0 {
		u.byHeader[key] = ids[1:]
		return ids[0]
	}
	u.unmatched++
	return uidl.FromHeader(header) // some servers store their ids there
}

// headerKey identifies a message by fields that servers return alike through IMAP and POP3. Only
// ASCII letters and digits count, because servers refold lines and replace 8-bit characters.
func headerKey(h mime.Header) moving.Key {
	var parts []any
	for _, name := range []string{"Message-ID", "Date", "From", "To", "Subject", "Received"} {
		parts = append(parts, strings.Map(func(r rune) rune {
			if r >= '0' && r <= '9' || r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' {
				return r
			}
			return -1
		}, strings.Join(h.Values(name), "")))
	}
	return moving.NewKey(parts...)
}

// loadUIDLs reads the maildrop when the first message of INBOX needs an id.
func (s *Source) loadUIDLs(ctx context.Context, inbox *reader) error {
	u, port := &s.pop3, s.cfg.POP3
	if u.loaded {
		return nil
	}
	*u = uidlMatcher{loaded: true, byUID: map[uint32]string{}, byHeader: map[moving.Key][]string{}, indexed: map[string]bool{}}
	// Gmail's POP3 is off by default, and shows only a few hundred messages at a time.
	if port == nil || s.gmail && !port.Required {
		u.unavailable = errors.New("the source's POP3 port was not read; see --pop3")
		return nil
	}
	for r := (retries{}); ; {
		err := s.readMaildrop(ctx, inbox)
		if err == nil {
			return nil
		}
		if _, unreachable := errors.AsType[unreachableError](err); !unreachable && classify(err, "") != refused || classify(err, "") == throttled {
			if err = s.pool.pacer.retry(ctx, &r, err, ""); err == nil {
				continue
			}
		}
		if ctx.Err() != nil {
			return fatalError{ctx.Err()}
		}
		// The cause is not wrapped: an error that is fatal for POP3 is not fatal for the import.
		if u.unavailable = fmt.Errorf("cannot read them from %s: %v", port.Address, err); !port.Required {
			return nil
		}
		u.loaded = false
		return fmt.Errorf("it needs the POP3 UIDLs (--pop3): %w", u.unavailable)
	}
}

func (s *Source) readMaildrop(ctx context.Context, inbox *reader) error {
	if err := s.pool.pacer.wait(ctx); err != nil {
		return err
	}
	port := s.cfg.POP3
	e := endpoint{port.Address, port.Security, port.TLS, optionalDialTimeout, s.cfg.Dialer}
	if port.Required {
		e.timeout = dialTimeout
	}
	client, conn, err := dial(ctx, e, pop3client.New)
	if err != nil {
		return err
	}
	defer conn.Close()
	defer interruptOn(ctx, conn)()
	if err := s.cfg.loginPOP3(ctx, client); err != nil {
		return err
	}
	list, err := client.Messages()
	if err != nil {
		return err
	}
	u := &s.pop3
	if len(u.indexed) == 0 {
		if err := u.matchSizes(ctx, inbox, list); err != nil {
			return err
		}
	}
	list = slices.DeleteFunc(list, func(m pop3client.Message) bool { return u.indexed[m.UIDL] || !pop3.ValidUIDL(m.UIDL) })
	return client.Headers(list, func(m pop3client.Message, header []byte, refusal error) error {
		if refusal != nil {
			if class := classify(refusal, ""); class == throttled || class == expired {
				return refusal
			}
			return nil // the message is counted as unmatched
		}
		key := headerKey(mime.ParseHeader(header))
		u.byHeader[key], u.indexed[m.UIDL] = append(u.byHeader[key], m.UIDL), true
		return nil
	})
}

func (c Config) loginPOP3(ctx context.Context, client *pop3client.Client) error {
	token, err := c.token(ctx)
	if err != nil {
		return err
	}
	if mechanism := c.mechanism(token); mechanism != nil {
		err = client.Authenticate(mechanism)
	} else {
		err = client.Login(c.User, c.Password)
	}
	if err != nil {
		return fmt.Errorf("log in: %w", err)
	}
	return nil
}

// matchSizes pairs messages by position for as long as both protocols list the same sizes, which
// saves reading their headers. Messages of equal size may be swapped, so they are left out.
func (u *uidlMatcher) matchSizes(ctx context.Context, inbox *reader, list []pop3client.Message) error {
	uids, _, err := inbox.uids(ctx)
	if err != nil {
		return err
	}
	count := map[int64]int{}
	for _, m := range list {
		count[m.Size]++
	}
	for page := range slices.Chunk(uids[:min(len(uids), len(list))], moving.BatchItems) {
		sizes := map[uint32]int64{}
		err := inbox.each(ctx, page, fetch{items: "RFC822.SIZE", take: func(m imapclient.Message) (bool, error) {
			sizes[m.UID] = m.Size
			return true, nil
		}})
		if err != nil {
			return err
		}
		for i, uid := range page {
			m := list[i]
			if m.Size == 0 || m.Size != sizes[uid] {
				return nil
			}
			if count[m.Size] == 1 && pop3.ValidUIDL(m.UIDL) {
				u.byUID[uid], u.indexed[m.UIDL] = m.UIDL, true
			}
		}
		list = list[len(page):]
	}
	return nil
}

// Review implements moving.Reviewer. It warns if messages in INBOX lost their POP3 unique-ids.
func (s *Source) Review() []moving.Problem {
	u := &s.pop3
	switch {
	case !u.loaded:
		return nil
	case u.unavailable != nil:
		return []moving.Problem{{Where: inboxName, Reason: fmt.Sprintf("%s (%v)", uidl.Warning, u.unavailable), Note: true}}
	case u.unmatched > 0:
		required := s.cfg.POP3.Required
		return []moving.Problem{{Where: inboxName, Note: !required, Doubtful: required,
			Reason: fmt.Sprintf("%d messages were not found through POP3: %s", u.unmatched, uidl.Warning)}}
	}
	return nil
}
