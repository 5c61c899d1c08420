package pack

import (
	"bufio"
	"context"
	"crypto/cipher"
	"errors"
	"io"

	"github.com/quorumail/quorumail/internal/spool"
)

// DownloadError is a scan that the object store ended with a failure that may pass.
type DownloadError struct {
	Unread []Body // the damaged bodies so far, and all that were not reached
	Err    error
}

func (e *DownloadError) Error() string { return e.Err.Error() }
func (e *DownloadError) Unwrap() error { return e.Err }

// Scan reads some bodies of a pack, which are sorted by offset, and bypasses any cache. It calls f
// with the container of each intact body, and returns the damaged ones. An error means that the scan
// is incomplete.
func Scan(ctx context.Context, src Source, o Object, bodies []Body, spoolDir string, f func(Body, *io.SectionReader) error) (damaged []Body, err error) {
	if len(bodies) == 0 {
		return nil, nil
	}
	aead, err := o.cipher()
	if err != nil {
		return nil, err
	}
	start := bodies[0].Offset
	stream, err := src.GetRange(ctx, o.Name, start, bodies[len(bodies)-1].end()-start)
	if errors.Is(classify(err), ErrDamaged) {
		return bodies, nil
	}
	if err != nil {
		return nil, &DownloadError{bodies, err}
	}
	defer stream.Close()
	s := &scanner{aead: aead, in: bufio.NewReaderSize(stream, chunkBytes), at: start, spoolDir: spoolDir}
	for i, b := range bodies {
		intact, err := s.read(b, f)
		switch {
		case errors.Is(s.failure, ErrDamaged): // the object ends here
			return append(damaged, bodies[i:]...), nil
		case err != nil && s.failure != nil:
			return nil, &DownloadError{append(damaged, bodies[i:]...), s.failure}
		case err != nil:
			return nil, err
		case !intact:
			damaged = append(damaged, b)
		}
	}
	return damaged, nil
}

// scanner is a position in a pack that is being downloaded.
type scanner struct {
	aead     cipher.AEAD
	in       io.Reader
	at       int64
	failure  error // of the download
	spoolDir string
}

func (s *scanner) Read(p []byte) (int, error) {
	n, err := s.in.Read(p)
	s.at += int64(n)
	s.failure = classify(err)
	return n, err
}

func (s *scanner) read(b Body, f func(Body, *io.SectionReader) error) (intact bool, err error) {
	container := spool.New(s.spoolDir, nil)
	defer container.Close()
	if _, err = io.CopyN(io.Discard, s, b.Offset-s.at); err == nil {
		err = decrypt(s.aead, b, s, container)
	}
	if errors.Is(classify(err), ErrDamaged) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	return true, f(b, container.NewReader().SectionReader)
}
