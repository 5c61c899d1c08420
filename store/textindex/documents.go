package textindex

import (
	"bytes"
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"crypto/sha256"
	"io"
	"sync"

	"github.com/quorumail/quorumail/internal/doctext"
	"github.com/quorumail/quorumail/protocol/mime"
)

// contentKey identifies the decoded bytes of a document within this process.
type contentKey [sha256.Size]byte

const (
	keyChunkBytes = 64 << 10
	// keptDocumentBytes is how much of a message's documents is kept in memory between computing
	// their keys and extracting them. The others are decoded twice.
	keptDocumentBytes = 8 << 20
)

var documentBuffers = sync.Pool{New: func() any { return new(bytes.Buffer) }}

// extract returns the texts of documents. The extractor only gets those that are not cached.
func (a *attachments) extract(ctx context.Context, parts []*mime.Part, content io.ReaderAt) ([]string, error) {
	kept := documentBuffers.Get().(*bytes.Buffer)
	defer documentBuffers.Put(kept)
	kept.Reset()
	texts, keys := make([]string, len(parts)), make([]contentKey, len(parts))
	var missing []int
	var documents []io.Reader
	for i, p := range parts {
		key, document, err := a.identify(p, content, kept)
		if err != nil {
			return nil, err
		}
		text, cached := a.byContent.get(key)
		if texts[i], keys[i] = text, key; !cached {
			missing, documents = append(missing, i), append(documents, document)
		}
	}
	if len(missing) == 0 {
		return texts, nil
	}
	extracted, err := a.extractor.Extract(ctx, documents)
	if err != nil {
		return nil, err
	}
	for n, text := range extracted {
		texts[missing[n]] = text
		// The limit for one message may have cut the last text, which must not affect other messages.
		if n == 0 || n < len(extracted)-1 || textBytes(extracted) < doctext.MaxTextBytes/2 {
			a.byContent.add(keys[missing[n]], text, len(text))
		}
	}
	return texts, nil
}

// identify returns the key of a document, and its bytes, which it appends to kept if they fit.
func (a *attachments) identify(p *mime.Part, content io.ReaderAt, kept *bytes.Buffer) (contentKey, io.Reader, error) {
	decode := func() io.Reader {
		return mime.DecodeTransfer(p.Encoding, io.NewSectionReader(content, p.BodyStart, p.Size()))
	}
	start := kept.Len()
	keep := int64(start)+p.Size() <= keptDocumentBytes
	if keep {
		kept.Grow(int(p.Size()) + bytes.MinRead)
	}
	digest, nonce := sha256.New(), make([]byte, a.mac.NonceSize())
	for r, n := decode(), int64(keyChunkBytes); n == keyChunkBytes; {
		var err error
		if n, err = kept.ReadFrom(io.LimitReader(r, keyChunkBytes)); err != nil {
			return contentKey{}, nil, err
		}
		digest.Write(a.mac.Seal(nil, nonce, nil, kept.Bytes()[kept.Len()-int(n):]))
		if !keep {
			kept.Truncate(start)
		}
	}
	if keep {
		return contentKey(digest.Sum(nil)), bytes.NewReader(kept.Bytes()[start:]), nil
	}
	return contentKey(digest.Sum(nil)), decode(), nil
}

// newMAC returns GMAC with a random key. It is many times faster than SHA-256, and a sender cannot
// make documents collide, because no tag leaves the process. For that reason the nonce may repeat.
func newMAC() (cipher.AEAD, error) {
	var key [16]byte
	_, _ = rand.Read(key[:]) // never fails
	block, err := aes.NewCipher(key[:])
	if err != nil {
		return nil, err
	}
	return cipher.NewGCM(block)
}
