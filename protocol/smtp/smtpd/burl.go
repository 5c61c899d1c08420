package smtpd

import (
	"bytes"
	"context"
	"errors"
	"io"
	"strings"

	"github.com/quorumail/quorumail/store"
)

// URLResolver reads the messages that BURL refers to (RFC 4468).
type URLResolver interface {
	// Available reports whether BURL is offered.
	Available() bool
	// OpenURL opens the content of an IMAP URL for a user. It can be read until ctx ends. An error
	// that wraps store.ErrInvalid is permanent and its text is for the client. Others are temporary.
	OpenURL(ctx context.Context, submitter store.AccountID, url string) (content io.ReadCloser, sizeBytes int64, err error)
}

func (w *wire) offersBURL() bool {
	cfg := &w.srv.cfg
	return cfg.Mode.submits() && cfg.URLs != nil && cfg.URLs.Available()
}

// onBURL begins a message whose first chunk is a URL. As for BDAT, the library is told DATA, so the
// message passes the same checks and limits. The URL is resolved only once DATA is accepted.
func (w *wire) onBURL(arg string) {
	w.bdat = &chunks{w: w}
	w.bdat.beginURL(arg)
	w.hide354()
	w.pass([]byte("DATA\r\n"))
}

// beginURL makes a URL the current chunk. Even a syntax error fails the whole transaction: a
// pipelined LAST chunk must not send the message without this part.
func (c *chunks) beginURL(arg string) {
	c.size, c.left, c.last = 0, 0, false
	fields := strings.Fields(arg)
	if len(fields) == 2 && strings.EqualFold(fields[1], "LAST") {
		c.last, fields = true, fields[:1]
	}
	if len(fields) != 1 {
		c.err = reply(501, 5, 5, 4, "Expected BURL url [LAST]")
		return
	}
	c.url = &urlChunk{text: fields[0]}
}

// urlChunk is a chunk that BURL names.
type urlChunk struct {
	text    string
	content io.ReadCloser // nil until the first read
	cancel  context.CancelFunc
}

// readURL reads the current chunk from its URL. At its end it returns 0 and no error.
func (c *chunks) readURL(b []byte) (int, error) {
	if c.url.content == nil {
		if err := c.openURL(); err != nil {
			return 0, err
		}
	}
	n, err := c.url.content.Read(b)
	switch {
	case !c.w.binaryMail && bytes.IndexByte(b[:n], 0) >= 0: // the repair of line ends would corrupt it
		return 0, reply(554, 5, 6, 3, "The URL refers to binary data, which requires BODY=BINARYMIME")
	case err == io.EOF:
		c.closeURL()
	case err != nil:
		return 0, c.urlUnavailable(err)
	}
	return n, nil
}

func (c *chunks) openURL() error {
	w, u := c.w, c.url
	ctx, cancel := context.WithTimeout(w.base, w.srv.cfg.Limits.Data)
	content, size, err := w.srv.cfg.URLs.OpenURL(ctx, w.session.who.Account, u.text)
	if err != nil {
		cancel()
		if errors.Is(err, store.ErrInvalid) {
			return reply(554, 5, 6, 6, "IMAP URL resolution failed: "+oneLine(err.Error())) // RFC 4468 §6
		}
		return c.urlUnavailable(err)
	}
	u.content, u.cancel, c.size = content, cancel, uint64(size)
	if size > w.counts.MessageBytes-c.readBytes {
		return store.ErrTooLarge
	}
	return nil
}

// urlUnavailable logs the cause without the URL, which contains a token.
func (c *chunks) urlUnavailable(err error) error {
	c.w.log.Warn("failed to read message for BURL", "account", c.w.session.who.Address, "err", err)
	return reply(451, 4, 4, 1, "The message that the URL refers to cannot be read now, try again later")
}

func (c *chunks) closeURL() {
	if u := c.url; u != nil && u.content != nil {
		_ = u.content.Close() // it was only read
		u.cancel()
	}
	c.url = nil
}
