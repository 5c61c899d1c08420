package folders

import (
	"bufio"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"

	"github.com/quorumail/quorumail/ops/moving"
	"github.com/quorumail/quorumail/ops/moving/internal/unpack"
	"github.com/quorumail/quorumail/store/blob"
)

// maxMessageBytes is the largest message that a node stores. It also bounds decompression.
const maxMessageBytes = blob.MaxRawBytes

type digest = [sha256.Size]byte

// opener opens the content of a message.
type opener func() (io.ReadCloser, error)

// keyMaker creates the import keys for one box. The same content for the second time in a folder
// is another message.
type keyMaker map[contentInFolder]int

type contentInFolder struct {
	folder string
	digest digest
}

func (k keyMaker) next(folder string, d digest) moving.Key {
	c := contentInFolder{folder, d}
	k[c]++
	return moving.NewKey("file", folder, string(d[:]), k[c]-1)
}

// scan reads the message once. It sets the digest and the size, and returns the first bytes.
func (m *found) scan() (start []byte, err error) {
	r, err := m.open()
	if err != nil {
		return nil, err
	}
	defer r.Close()
	hash, first := sha256.New(), &startKeeper{}
	m.Size, err = io.Copy(io.MultiWriter(hash, first), io.LimitReader(r, maxMessageBytes+1))
	switch {
	case err != nil:
		return nil, err
	case m.Size == 0:
		return nil, errors.New("the message is empty")
	case m.Size > maxMessageBytes:
		return nil, fmt.Errorf("the message is larger than %d MiB", maxMessageBytes>>20)
	}
	m.digest = digest(hash.Sum(nil))
	return first.b, nil
}

// startKeeper keeps the first startBytes that are written to it.
type startKeeper struct{ b []byte }

// Write implements io.Writer.
func (s *startKeeper) Write(p []byte) (int, error) {
	s.b = append(s.b, p[:min(len(p), startBytes-len(s.b))]...)
	return len(p), nil
}

// readCloser is a reader on top of a file.
type readCloser struct {
	io.Reader
	close func() error
}

// Close implements io.Closer.
func (c readCloser) Close() error { return c.close() }

// decoded returns an opener that decompresses a file, if necessary, and passes it through decode.
func decoded(e *entry, decode func(*bufio.Reader) (io.Reader, error)) opener {
	return func() (io.ReadCloser, error) {
		f, err := e.open()
		if err != nil {
			return nil, err
		}
		r, _, err := unpack.Reader(bufio.NewReaderSize(f, 64<<10))
		if err == nil {
			r, err = decode(bufio.NewReaderSize(r, 64<<10))
		}
		if err != nil {
			return nil, errors.Join(err, f.close())
		}
		return readCloser{r, f.close}, nil
	}
}

// skipBlankLines skips the blank lines above a header. They would turn the header into body text.
func skipBlankLines(in io.Reader) io.Reader {
	r := bufio.NewReader(in)
	for range startBytes {
		if next, _ := r.Peek(1); len(next) == 0 || !isBlank(next) {
			break
		}
		_, _ = r.Discard(1) // it was just peeked
	}
	return r
}
