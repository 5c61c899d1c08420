package imapd

import (
	"bytes"
	"context"
	"errors"
	"io"
	"slices"

	"github.com/quorumail/quorumail/protocol/imap"
	"github.com/quorumail/quorumail/protocol/membudget"
	"github.com/quorumail/quorumail/protocol/mime"
)

// urlFetch implements URLFETCH (RFC 4467 §7, RFC 5524).
func (s *session) urlFetch(ctx context.Context, cmd *imap.Command) (answer, error) {
	if err := s.beginURLAuth(ctx); err != nil {
		return answer{}, err
	}
	if err := membudget.From(ctx).Grow(urlBytes); err != nil {
		return answer{}, err
	}
	for _, item := range cmd.Args.(*imap.URLFetchArgs).Items {
		err := s.fetchURL(ctx, item)
		if invalid, ok := errors.AsType[*urlError](err); ok {
			s.w.Status("", imap.StatusNO, "", "Invalid URL: "+invalid.reason)
			err = s.w.URLFetch(item, nil)
		}
		if err != nil {
			return answer{}, err
		}
	}
	return answer{}, nil
}

func (s *session) fetchURL(ctx context.Context, item imap.URLFetchItem) error {
	u, err := parseURL(item.URL)
	if err != nil {
		return err
	}
	content, err := s.urls().openAuthorized(ctx, u, s.account(), imap.AccessUser)
	if err != nil {
		return err
	}
	defer content.close()
	out := &imap.URLContent{Data: content, Size: content.Size()}
	if item.Structure {
		out.Part, err = content.part(ctx)
	}
	if err == nil && item.Binary {
		err = content.decode(ctx, out)
	}
	if err != nil {
		return fetchFailed(err)
	}
	return readFailed(s.w.URLFetch(item, out))
}

// part returns the MIME part that the section is, or belongs to.
func (c *urlContent) part(ctx context.Context) (*mime.Part, error) {
	st, err := c.message.structure(ctx)
	if err != nil {
		return nil, err
	}
	return st.Find(c.section.Path), nil
}

// decode replaces the data in out with the content without its transfer encoding. As for FETCH
// BINARY, it decodes twice, because the size precedes the data.
func (c *urlContent) decode(ctx context.Context, out *imap.URLContent) error {
	if len(c.section.Path) == 0 || c.section.Spec != mime.SpecAll { // only parts are encoded
		seen, err := scanOctets(io.NewSectionReader(c, 0, c.Size()))
		out.HasNUL = seen.nul
		return err
	}
	r, encoding, err := c.message.encodedPart(ctx, c.section)
	if refused, ok := errors.AsType[*refusal](err); ok && refused.code == imap.CodeUnknownCTE {
		out.Data = nil // RFC 5524 §3.2
		return nil
	}
	if err != nil {
		return err
	}
	seen, err := scanOctets(mime.DecodeTransfer(encoding, io.NewSectionReader(r, 0, r.Size())))
	if err != nil {
		return err
	}
	cut := c.section.Cut(mime.Span{End: seen.count})
	out.Data, out.Size, out.HasNUL = mime.DecodeTransfer(encoding, r), cut.Len(), seen.nul
	if out.Part != nil && (encoding == "base64" || encoding == "quoted-printable") {
		// RFC 5524 §3.2: the structure describes the decoded content. Like Dovecot, we report no
		// line count for it: decoded data need not consist of lines.
		decoded := *out.Part
		decoded.Encoding, decoded.End, decoded.Lines = seen.identityEncoding(), decoded.BodyStart+seen.count, 0
		out.Part = &decoded
	}
	_, err = io.CopyN(io.Discard, out.Data, cut.Start)
	return err
}

// octets is a writer that notes which bytes it has seen.
type octets struct {
	count         int64
	nul, eightBit bool
}

func scanOctets(r io.Reader) (seen octets, err error) {
	_, err = io.Copy(&seen, r)
	return seen, err
}

// Write implements io.Writer.
func (o *octets) Write(p []byte) (int, error) {
	o.count += int64(len(p))
	o.nul = o.nul || bytes.IndexByte(p, 0) >= 0
	o.eightBit = o.eightBit || slices.ContainsFunc(p, func(c byte) bool { return c >= 0x80 })
	return len(p), nil
}

// identityEncoding returns the label of RFC 2045 §6.2 that fits the bytes.
func (o octets) identityEncoding() string {
	switch {
	case o.nul:
		return "binary"
	case o.eightBit:
		return "8bit"
	}
	return "7bit"
}
