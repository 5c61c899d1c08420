package imapd

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/quorumail/quorumail/protocol/imap"
	"github.com/quorumail/quorumail/protocol/membudget"
	"github.com/quorumail/quorumail/store"
)

// maxCatenateParts bounds the parts of all messages of one command.
const maxCatenateParts = 1000

// catenation is a message that is being assembled from parts (RFC 4469).
type catenation struct {
	s         *session
	to        *place
	in        *arriving
	out       io.Writer
	sizeBytes int64 // of the parts so far
	lastByte  byte
}

// catenate writes the parts of a catenated message to out.
func (s *session) catenate(ctx context.Context, to *place, in *arriving, out io.Writer) error {
	c := &catenation{s: s, to: to, in: in, out: out}
	scratch := membudget.From(ctx).Scratch()
	defer scratch.Release()
	if err := scratch.Need(urlBytes); err != nil {
		return err
	}
	for {
		part, err := s.r.NextPart()
		switch {
		case err == io.EOF && c.sizeBytes == 0:
			return errEmptyMessage
		case err == io.EOF:
			return nil
		case err != nil:
			return readFailed(err)
		case in.parts == maxCatenateParts:
			return no(imap.CodeLimit, fmt.Sprintf("At most %d parts can be catenated at once, nothing was done", maxCatenateParts))
		}
		if in.parts++; part.Text != nil {
			err = c.addText(part)
		} else {
			err = c.addURL(ctx, part.URL)
		}
		if err != nil {
			return err
		}
	}
}

// Write implements io.Writer.
func (c *catenation) Write(p []byte) (int, error) {
	if len(p) > 0 {
		c.lastByte = p[len(p)-1]
	}
	return c.out.Write(p)
}

func (c *catenation) addText(part *imap.CatenatePart) error {
	if err := c.grow(part.Size); err != nil {
		return err
	}
	// A line feed that completes the previous part's CR is not a bare one.
	for left := part.Size; left > 0 && c.lastByte == '\r'; left-- {
		if err := copyLiteral(c, io.LimitReader(part.Text, 1), true); err != nil {
			return err
		}
	}
	return copyLiteral(c, part.Text, part.Binary)
}

// addURL copies the bytes that a URL refers to, unchanged.
func (c *catenation) addURL(ctx context.Context, url string) error {
	content, err := c.s.openCatenateURL(ctx, url)
	if invalid, ok := errors.AsType[*urlError](err); ok {
		return no(imap.CodeBadURL(url), "Invalid URL: "+invalid.reason)
	}
	if err != nil {
		return err
	}
	defer content.close()
	if err := c.grow(content.Size()); err != nil {
		return err
	}
	if err := c.checkQuota(); err != nil {
		return err
	}
	_, err = io.Copy(c, content)
	if err != nil && !errors.Is(err, store.ErrNoSpace) {
		return fetchFailed(err)
	}
	return err
}

// grow counts a part before it is read.
func (c *catenation) grow(n int64) error {
	if n > c.s.counts.MessageBytes-c.sizeBytes {
		return no(imap.CodeTooBig, "Message too large") // RFC 4469 §4.2
	}
	c.sizeBytes += n
	c.in.size += n
	return nil
}

// checkQuota keeps a short command from making every node write a large body that is then refused.
// The store checks the quota again when the message is added.
func (c *catenation) checkQuota() error {
	return c.s.view(func(v View) error {
		q, err := v.Quota(c.to.owner)
		if err != nil || q.MaxBytes <= 0 {
			return err
		}
		if old := c.in.replaced; old != nil && store.AccountID(old.Account) == c.to.owner {
			if e, err := v.Entry(c.to.owner, store.MailboxID(old.Mailbox), store.UID(old.Uid)); err == nil {
				if c.in.size <= e.GetRawBytes() {
					return nil // usage does not grow
				}
				q.Bytes -= e.GetRawBytes()
			}
		}
		if q.Bytes+c.in.size > q.MaxBytes {
			return store.ErrOverQuota
		}
		return nil
	})
}

// openCatenateURL opens a relative URL with the session's own rights, or an authorized URL with the
// rights of its issuer.
func (s *session) openCatenateURL(ctx context.Context, url string) (*urlContent, error) {
	u, err := parseURL(url)
	if err != nil {
		return nil, err
	}
	// RFC 4469 §3. The host may be another server that has a mailbox of the same name.
	if u.Host != "" && u.Access == "" {
		return nil, &urlError{"an absolute URL requires URLAUTH"}
	}
	if err := s.barrier(ctx); err != nil {
		return nil, err
	}
	if u.Access != "" {
		return s.urls().openAuthorized(ctx, u, s.account(), imap.AccessUser)
	}
	var it *item
	err = s.view(func(v View) error {
		p, err := s.mailboxOfURL(v, u)
		if err == nil {
			it, err = messageOfURL(v, p, u)
		}
		return err
	})
	if err != nil {
		return nil, urlLookupError(err)
	}
	return openURLContent(ctx, s.cfg.Store, it, u)
}

// mailboxOfURL finds the mailbox of a relative URL, which the user must be allowed to read.
func (s *session) mailboxOfURL(v View, u *imap.URL) (*place, error) {
	if u.Mailbox != "" {
		return s.find(v, u.Mailbox, store.RightRead)
	}
	if s.sel == nil {
		return nil, &urlError{"the URL names no mailbox, and none is selected"}
	}
	mb, err := v.Mailbox(s.sel.owner, s.sel.id)
	if err != nil {
		return nil, err
	}
	p := &place{owner: s.sel.owner, mailbox: mb, rights: store.AllRights}
	if p.owner != s.account() {
		if p.rights, err = v.Rights(s.account(), p.owner, p.id()); err != nil {
			return nil, err
		}
	}
	return p, p.check(store.RightRead)
}
