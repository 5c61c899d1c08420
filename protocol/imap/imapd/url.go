package imapd

import (
	"bytes"
	"context"
	"errors"
	"io"
	"time"

	"github.com/quorumail/quorumail/protocol/imap"
	"github.com/quorumail/quorumail/protocol/membudget"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/store"
)

// urlBytes is the memory for reading one message by URL.
const urlBytes = recordsBytes + framesBytes

// submitBarrier bounds the read barrier of OpenURL.
const submitBarrier = 4 * time.Second

// URLResolver reads the messages that authorized IMAP URLs refer to (RFC 4467). It reads this
// cluster's mail only. The host in a URL is signed with the rest, and is never contacted.
type URLResolver struct {
	Store  Store
	Keys   URLKeys           // nil: no URL is valid
	Memory *membudget.Budget // for OpenURL; nil: no bound
	Now    func() time.Time  // for ";EXPIRE="; required
}

func (s *session) urls() URLResolver {
	return URLResolver{Store: s.cfg.Store, Keys: s.cfg.URLKeys, Now: s.cfg.Now}
}

// Available reports whether URLAUTH can be used.
func (r URLResolver) Available() bool { return r.Keys != nil && r.Keys.Available() }

// OpenURL opens an authorized URL for a user of the submission server (RFC 4468), and returns the
// size of its content. The error wraps store.ErrInvalid, with a text for the client, if the URL will
// never work for that user. The content can be read until ctx ends.
func (r URLResolver) OpenURL(ctx context.Context, submitter store.AccountID, url string) (_ io.ReadCloser, sizeBytes int64, err error) {
	u, err := parseURL(url)
	if err != nil {
		return nil, 0, err
	}
	barrier, cancel := context.WithTimeout(ctx, submitBarrier)
	defer cancel()
	if err := r.Store.ReadBarrier(barrier); err != nil {
		return nil, 0, unavailable("read barrier", err)
	}
	ctx, lease := r.Memory.Lease(ctx, submitter)
	var content *urlContent
	if err = lease.Grow(urlBytes); err == nil {
		content, err = r.openAuthorized(ctx, u, submitter, imap.AccessSubmit)
	}
	if err != nil {
		lease.Release()
		return nil, 0, err
	}
	return leasedContent{content, lease}, content.Size(), nil
}

// leasedContent holds its memory until it is closed.
type leasedContent struct {
	*urlContent
	lease *membudget.Lease
}

// Close implements io.Closer.
func (c leasedContent) Close() error {
	c.close()
	c.lease.Release()
	return nil
}

// urlError says why a URL cannot be used. Other errors of resolving a URL are temporary.
type urlError struct{ reason string }

func (e *urlError) Error() string { return e.reason }
func (e *urlError) Unwrap() error { return store.ErrInvalid }

// errURLNotAuthorized is the only answer to an authorized URL whose token has not been verified, so
// that a forged one reveals nothing about accounts, mailboxes or messages.
var errURLNotAuthorized = &urlError{"the URL is not valid for this user, or was revoked"}

func parseURL(url string) (*imap.URL, error) {
	u, err := imap.ParseURL(url)
	if err != nil {
		return nil, &urlError{err.Error()}
	}
	return u, nil
}

// urlLookupError converts the errors of looking up a mailbox or message.
func urlLookupError(err error) error {
	switch {
	case errors.Is(err, store.ErrNotFound):
		return &urlError{"no such mailbox or message"}
	case errors.Is(err, store.ErrDenied):
		return &urlError{"permission denied for the mailbox"}
	}
	return err
}

// openAuthorized validates a URL for a user (RFC 4467 §6) and opens its content. The service is
// imap.AccessUser or imap.AccessSubmit. The caller has passed a read barrier, so that a revocation
// on any node is known here.
func (r URLResolver) openAuthorized(ctx context.Context, u *imap.URL, user store.AccountID, service imap.URLAccess) (*urlContent, error) {
	switch {
	case u.Mechanism == "":
		return nil, &urlError{"the URL is not authorized, use GENURLAUTH"}
	case !r.Available() || namesUser(u) && u.Access != service:
		return nil, errURLNotAuthorized
	case !u.Expire.IsZero() && r.Now().After(u.Expire):
		return nil, &urlError{"the URL has expired"}
	}
	it, err := r.findAuthorized(u, user)
	if err != nil {
		return nil, err
	}
	return openURLContent(ctx, r.Store, it, u)
}

func (r URLResolver) findAuthorized(u *imap.URL, user store.AccountID) (*item, error) {
	v := r.Store.View()
	defer v.Close()
	p, err := verifyToken(v, r.Keys, u, user)
	if errors.Is(err, store.ErrNotFound) || errors.Is(err, store.ErrDenied) {
		return nil, errURLNotAuthorized
	}
	if err != nil {
		return nil, err
	}
	it, err := messageOfURL(v, p, u)
	return it, urlLookupError(err)
}

// messageOfURL reads the records of a URL's message.
func messageOfURL(v View, p *place, u *imap.URL) (*item, error) {
	if u.UIDValidity != 0 && u.UIDValidity != p.mailbox.GetUidValidity() {
		return nil, &urlError{"the mailbox has another UIDVALIDITY"}
	}
	e, err := v.Entry(p.owner, p.id(), store.UID(u.UID))
	if err != nil {
		return nil, err
	}
	items := []item{{uid: u.UID, entry: e}}
	if _, err := readEmails(v, items); err != nil {
		return nil, err
	}
	if items[0].email == nil {
		return nil, store.ErrNotFound
	}
	return &items[0], nil
}

// urlContent reads the bytes that FETCH BODY.PEEK would return for a URL's section. Close it.
type urlContent struct {
	*io.SectionReader
	message *message
	section *imap.Section
}

func (c *urlContent) close() { c.message.close() }

func openURLContent(ctx context.Context, st Store, it *item, u *imap.URL) (*urlContent, error) {
	m := newMessage(st, it)
	r, err := m.openSection(ctx, &u.Section)
	if err == nil && r != nil {
		return &urlContent{r, m, &u.Section}, nil
	}
	if m.close(); err != nil {
		return nil, fetchFailed(err)
	}
	return nil, &urlError{"the message has no such part"}
}

// openSection returns nil if the message has no such section.
func (m *message) openSection(ctx context.Context, sec *imap.Section) (*io.SectionReader, error) {
	span, ok, err := m.span(ctx, sec)
	if err != nil || !ok {
		return nil, err
	}
	if sec.Spec != mime.SpecHeaderFields && sec.Spec != mime.SpecHeaderFieldsNot {
		cut := sec.Cut(span)
		return m.open(ctx, cut.Start, cut.End)
	}
	header, err := m.read(ctx, span)
	if err != nil {
		return nil, err
	}
	fields := mime.FilterFields(header, sec.Fields, sec.Spec == mime.SpecHeaderFieldsNot)
	cut := sec.Cut(mime.Span{End: int64(len(fields))})
	return io.NewSectionReader(bytes.NewReader(fields), cut.Start, cut.Len()), nil
}
