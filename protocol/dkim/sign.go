package dkim

import (
	"bufio"
	"bytes"
	"context"
	"crypto"
	"crypto/rand"
	"encoding/base64"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorumail/quorumail/protocol/mime"
)

// maxBlank bounds a run of white space in a body that is signed, in bytes. Some verifiers hold such
// a run in memory until they see what follows it, and no real message has a longer one.
const maxBlank = 256 << 10

// Signer signs with the keys of one sender. It may be used by several goroutines.
type Signer struct {
	keys    []Key
	private []crypto.Signer
}

// NewSigner reads the keys. Errors wrap [ErrKey].
func NewSigner(keys ...Key) (*Signer, error) {
	s := &Signer{keys: keys}
	for _, k := range keys {
		private, err := k.signer()
		if err != nil {
			return nil, err
		}
		s.private = append(s.private, private)
	}
	return s, nil
}

// Sign is Signer.Sign for keys that are used once.
func Sign(ctx context.Context, keys []Key, open func() (io.ReadCloser, error)) ([]byte, error) {
	s, err := NewSigner(keys...)
	if err != nil {
		return nil, err
	}
	return s.Sign(ctx, open)
}

// Sign returns one DKIM-Signature field per key, each with its CRLF, in the order of the keys. It opens the message once. Errors are those of
// reading it, of ctx, or wrap [ErrUnsignable]; there are no fields then.
func (s *Signer) Sign(ctx context.Context, open func() (io.ReadCloser, error)) ([]byte, error) {
	if len(s.keys) == 0 {
		return nil, nil
	}
	message, err := open()
	if err != nil {
		return nil, fmt.Errorf("sign: open the message: %w", err)
	}
	defer message.Close()
	r := bufio.NewReaderSize(&cancellable{message, ctx.Err}, 16<<10)
	h, err := readHeader(r)
	if err != nil {
		return nil, fmt.Errorf("sign: %w", err)
	}
	m := NewMessage(h, nil)
	names, err := m.namesToSign()
	if err != nil {
		return nil, fmt.Errorf("sign: %w", err)
	}
	body := newBodyHash(true)
	if _, err := r.WriteTo(&blankGuard{w: body}); err != nil {
		return nil, fmt.Errorf("sign: %w", err)
	}
	body.finish()
	var fields []byte
	for i, k := range s.keys {
		field, err := m.sign(k, s.private[i], names, body.sum)
		if err != nil {
			return nil, fmt.Errorf("sign with %s: %w", k, err)
		}
		fields = append(fields, field...)
	}
	return fields, nil
}

// foldWidth is the length at which a DKIM-Signature field is folded.
const foldWidth = 75

// sign returns one DKIM-Signature field (RFC 6376 §3.5, §3.7).
func (m *Message) sign(k Key, private crypto.Signer, names []string, bodySum []byte) ([]byte, error) {
	const name = "DKIM-Signature"
	list := strings.Join(names, ":")
	field, width := []byte(name+":"), 0
	for _, tag := range []string{
		"a=" + string(k.Algorithm) + "-sha256", "bh=" + base64.StdEncoding.EncodeToString(bodySum), "c=relaxed/relaxed",
		"d=" + k.Domain, "h=" + list, "s=" + k.Selector, "t=" + strconv.FormatInt(time.Now().Unix(), 10), "v=1",
	} {
		if width+len(tag)+2 > foldWidth {
			field, width = append(field, lineEnd...), 0
		}
		field, width = append(field, " "+tag+";"...), width+len(tag)+2
	}
	field = append(field, lineEnd...)
	digest := m.headerDigest(&signature{
		field: mime.Field{Name: name, Raw: slices.Concat(field, []byte(" b="))},
		names: strings.Split(strings.ToLower(list), ":"), relaxedHeader: true,
	})
	hash := crypto.SHA256
	if k.Algorithm == Ed25519 {
		hash = 0 // RFC 8463 §3: the digest is the message that PureEdDSA signs
	}
	value, err := private.Sign(rand.Reader, digest, hash)
	if err != nil {
		return nil, err
	}
	lines := slices.Collect(slices.Chunk(base64.StdEncoding.AppendEncode([]byte(" b="), value), foldWidth))
	return slices.Concat(field, bytes.Join(lines, []byte(lineEnd+" ")), []byte(lineEnd)), nil
}

// blankGuard refuses bodies with more than maxBlank bytes of white space in a row.
type blankGuard struct {
	w io.Writer
	n int // bytes of white space at the end of what was written
}

// Write implements io.Writer. In a piece of maxBlank bytes, only a run at either end can be too long.
func (g *blankGuard) Write(p []byte) (int, error) {
	const space = " \t\r\n"
	for piece := range slices.Chunk(p, maxBlank) {
		text := bytes.TrimLeft(piece, space)
		if g.n += len(piece) - len(text); g.n > maxBlank {
			return 0, fmt.Errorf("%w: more than %d consecutive whitespace characters", ErrUnsignable, maxBlank)
		}
		if len(text) > 0 {
			g.n = len(text) - len(bytes.TrimRight(text, space))
		}
	}
	return g.w.Write(p)
}

// cancellable is a reader that ends with its context.
type cancellable struct {
	io.Reader
	stopped func() error
}

func (r *cancellable) Read(p []byte) (int, error) {
	if err := r.stopped(); err != nil {
		return 0, err
	}
	return r.Reader.Read(p)
}
