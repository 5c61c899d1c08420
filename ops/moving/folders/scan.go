package folders

import (
	"bufio"
	"bytes"
	"compress/bzip2"
	"compress/gzip"
	"crypto/sha256"
	"errors"
	"io"

	"github.com/klauspost/compress/zstd"

	"github.com/quorumail/quorumail/ops/moving"
)

// keeper gives the messages of one folder their keys: the same content for the second time is another message.
type keeper struct {
	folder string
	seen   map[[sha256.Size]byte]int
}

func newKeeper(folder string) *keeper { return &keeper{folder, map[[sha256.Size]byte]int{}} }

// scan reads a message once: it fills in the key, and returns the header.
func (k *keeper) scan(m *found) (header []byte, err error) {
	r, err := m.open()
	if err != nil {
		return nil, err
	}
	defer r.Close()
	digest, head := sha256.New(), &headKeeper{}
	n, err := io.Copy(io.MultiWriter(digest, head), r)
	if err != nil {
		return nil, err
	}
	if n == 0 {
		return nil, errors.New("the message is empty")
	}
	sum := [sha256.Size]byte(digest.Sum(nil))
	m.Key = moving.NewKey("file", k.folder, string(sum[:]), k.seen[sum])
	k.seen[sum]++
	return head.header(), nil
}

// headKeeper keeps the beginning of a message.
type headKeeper struct{ b []byte }

// Write implements io.Writer.
func (h *headKeeper) Write(p []byte) (int, error) {
	h.b = append(h.b, p[:min(len(p), 64<<10-min(len(h.b), 64<<10))]...)
	return len(p), nil
}

func (h *headKeeper) header() []byte {
	if i := bytes.Index(h.b, []byte("\r\n\r\n")); i >= 0 {
		return h.b[:i+2]
	}
	return h.b
}

// contentOf is a reader with what has to be closed behind it.
type contentOf struct {
	io.Reader
	close func() error
}

// Close implements io.Closer.
func (c contentOf) Close() error { return c.close() }

// openFile opens a file with a message, packed or not: Dovecot and archives pack single ones.
func openFile(path string) (*bufio.Reader, func() error, error) {
	f, err := openMail(path)
	if err != nil {
		return nil, nil, err
	}
	r := bufio.NewReaderSize(f, 64<<10)
	unpacked, err := unpack(r)
	if err != nil {
		return nil, nil, errors.Join(err, f.Close())
	}
	if unpacked != io.Reader(r) {
		r = bufio.NewReaderSize(unpacked, 64<<10)
	}
	return r, f.Close, nil
}

func unpack(r *bufio.Reader) (io.Reader, error) {
	magic, _ := r.Peek(4)
	switch {
	case bytes.HasPrefix(magic, []byte{0x1f, 0x8b}):
		return gzip.NewReader(r)
	case bytes.HasPrefix(magic, []byte("BZh")):
		return bzip2.NewReader(r), nil
	case bytes.Equal(magic, []byte{0x28, 0xb5, 0x2f, 0xfd}):
		z, err := zstd.NewReader(r, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxMemory(256<<20))
		if err != nil {
			return nil, err
		}
		return z.IOReadCloser(), nil
	}
	return r, nil
}
