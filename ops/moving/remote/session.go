package remote

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/emersion/go-imap/v2"
	"github.com/emersion/go-imap/v2/imapclient"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/moving"
	"github.com/quorumail/quorumail/protocol/textfile"
)

// session is a connection with one folder open, which is made again when it broke off.
type session struct {
	cfg      Config
	folder   string // "" for none
	client   *imapclient.Client
	validity uint32 // UIDVALIDITY of the folder; 0: it was not open yet
}

func (s *session) close() {
	if s.client != nil {
		_ = s.client.Close() // the server need not hear more
		s.client = nil
	}
}

// errAway: the server cannot be reached.
var errAway = errors.New("the server cannot be reached")

// reconnects is how often a connection is tried, with pauses that double from a second.
const reconnects = 6

// ready makes the connection if there is none.
func (s *session) ready(ctx context.Context) error {
	if s.client != nil {
		return nil
	}
	for try, pause := 1, time.Second; ; try, pause = try+1, 2*pause {
		err := s.connect(ctx)
		var lasting permanent
		if err == nil || ctx.Err() != nil || errors.As(err, &lasting) {
			return err
		}
		if try == reconnects {
			return fmt.Errorf("%w after %d attempts: %w", errAway, try, err)
		}
		if !task.Sleep(ctx, pause) {
			return ctx.Err()
		}
	}
}

func (s *session) connect(ctx context.Context) error {
	client, err := s.cfg.connect(ctx)
	if err != nil || s.folder == "" {
		s.client = client
		return err
	}
	data, err := client.Select(s.folder, &imap.SelectOptions{ReadOnly: true}).Wait()
	if err != nil {
		return errors.Join(refusal(err), client.Close())
	}
	if s.validity != 0 && s.validity != data.UIDValidity {
		return errors.Join(permanent{fmt.Errorf("folder %s was recreated on the server (UIDVALIDITY changed): run the same command again", s.folder)}, client.Close())
	}
	s.client, s.validity = client, data.UIDValidity
	return nil
}

// refusal tells an answer of the server, which will be the same next time, from a broken connection.
func refusal(err error) error {
	if no, ok := errors.AsType[*imap.Error](err); ok && no.Type != imap.StatusResponseTypeBye && no.Code != imap.ResponseCodeUnavailable {
		return permanent{err}
	}
	return err
}

// do runs commands that can be run again, until they succeed or the server refuses them.
func (s *session) do(ctx context.Context, f func(*imapclient.Client) error) error {
	for try := 1; ; try++ {
		if err := s.ready(ctx); err != nil {
			return err
		}
		stop := context.AfterFunc(ctx, s.interrupt())
		err := refusal(f(s.client))
		stop()
		var lasting permanent
		if err == nil || errors.As(err, &lasting) || ctx.Err() != nil || try == tries {
			return err
		}
		s.close()
	}
}

// interrupt ends the connection that there is now, so that whoever waits for it stops.
func (s *session) interrupt() func() {
	client := s.client
	return func() { _ = client.Close() }
}

// uids lists the messages of the folder.
func (s *session) uids(ctx context.Context) (out []imap.UID, err error) {
	err = s.do(ctx, func(c *imapclient.Client) error {
		if c.Mailbox() != nil && c.Mailbox().NumMessages == 0 {
			return nil
		}
		found, err := c.UIDSearch(&imap.SearchCriteria{}, nil).Wait()
		if err == nil {
			out = found.AllUIDs()
		}
		return err
	})
	return out, err
}

var messageID = &imap.FetchItemBodySection{Specifier: imap.PartSpecifierHeader, HeaderFields: []string{"Message-ID"}, Peek: true}

// page asks for flags and dates, and with ids for the Message-IDs.
func (s *session) page(ctx context.Context, uids []imap.UID, ids bool) (out []*imapclient.FetchMessageBuffer, err error) {
	options := &imap.FetchOptions{UID: true, Flags: true, InternalDate: true, RFC822Size: ids}
	if ids {
		options.BodySection = []*imap.FetchItemBodySection{messageID}
	}
	err = s.do(ctx, func(c *imapclient.Client) error {
		out, err = c.Fetch(imap.UIDSetNum(uids...), options).Collect()
		return err
	})
	return out, err
}

// takeError is an error of whoever takes a message, not of the server.
type takeError struct{ error }

// fetch asks once for messages, and tells which ones were taken.
func (s *session) fetch(ctx context.Context, items []*moving.Item, take func(*moving.Item, io.Reader) error) (got map[*moving.Item]bool, err error) {
	if err := s.ready(ctx); err != nil {
		return nil, err
	}
	defer context.AfterFunc(ctx, s.interrupt())()
	got = map[*moving.Item]bool{}
	byUID := map[imap.UID]*moving.Item{}
	var uids []imap.UID
	for _, it := range items {
		uid := it.At.(imap.UID)
		uids, byUID[uid] = append(uids, uid), it
	}
	cmd := s.client.Fetch(imap.UIDSetNum(uids...), &imap.FetchOptions{UID: true, BodySection: []*imap.FetchItemBodySection{{Peek: true}}})
	for m := cmd.Next(); m != nil; m = cmd.Next() {
		var it *moving.Item
		for x := m.Next(); x != nil; x = m.Next() {
			switch x := x.(type) {
			case imapclient.FetchItemDataUID:
				it = byUID[x.UID]
			case imapclient.FetchItemDataBodySection:
				if it == nil || got[it] || x.Literal == nil {
					continue
				}
				in := &whole{r: x.Literal, left: x.Literal.Size()}
				if err := take(it, textfile.WireLines(in)); err != nil {
					s.close()
					if in.err != nil {
						return got, in.err
					}
					return got, takeError{err}
				}
				got[it] = true
			}
		}
	}
	if err := cmd.Close(); err != nil {
		var no *imap.Error
		if !errors.As(err, &no) {
			s.close()
		}
		return got, err
	}
	return got, nil
}

// whole reads a literal, and does not take a part for all of it.
type whole struct {
	r    io.Reader
	left int64
	err  error // of the connection
}

// Read implements io.Reader.
func (w *whole) Read(p []byte) (int, error) {
	n, err := w.r.Read(p)
	w.left -= int64(n)
	if errors.Is(err, io.EOF) && w.left > 0 {
		err = io.ErrUnexpectedEOF
	}
	if err != nil && !errors.Is(err, io.EOF) {
		w.err = err
	}
	return n, err
}
