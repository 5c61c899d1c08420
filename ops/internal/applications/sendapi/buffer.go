package sendapi

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"sync"
	"time"

	"github.com/quorumail/quorumail/internal/spool"
	"github.com/quorumail/quorumail/protocol/membudget"
	"github.com/quorumail/quorumail/protocol/smtp/smtpd"
	"github.com/quorumail/quorumail/store"
)

// buffer is a spool with a size limit, whose bytes count against the node's free disk space.
type buffer struct {
	*spool.Buffer
	room     smtpd.SpoolRoom
	maxBytes int64
	close    func() // may be called more than once
}

func (s *Service) newBuffer() *buffer {
	b := &buffer{Buffer: spool.New(s.cfg.SpoolDir, s.cfg.Store.SpoolMemory()), room: s.cfg.Store.NewRoom(),
		maxBytes: s.cfg.SMTP.Counts().MessageBytes}
	b.close = sync.OnceFunc(func() {
		_ = b.Close() // nothing in it has to last
		b.room.Release()
	})
	return b
}

// Write implements io.Writer.
func (b *buffer) Write(p []byte) (n int, err error) {
	if b.Size()+int64(len(p)) > b.maxBytes {
		return 0, tooLarge(b.maxBytes)
	}
	if err = b.room.Take(int64(len(p))); err == nil {
		n, err = b.Buffer.Write(p)
	}
	if err != nil {
		return n, fmt.Errorf("spool a request: %w: %w", store.ErrNoSpace, err)
	}
	return n, nil
}

// clientReader keeps a broken upload from being reported as an error of the server.
type clientReader struct{ body io.Reader }

// Read implements io.Reader.
func (r clientReader) Read(p []byte) (int, error) {
	n, err := r.body.Read(p)
	if err != nil && err != io.EOF && !errors.Is(err, membudget.ErrBusy) {
		err = refuse(http.StatusRequestTimeout, "incomplete", "", "the request body is incomplete").retryIn(time.Second)
	}
	return n, err
}
