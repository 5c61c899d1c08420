package origin

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"sync"

	"github.com/quorumail/quorumail/protocol/dkim"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/queue/filter"
)

// content is a message whose header is read.
type content struct {
	header    mime.Header
	cut       bool // the header goes on behind dkim.MaxHeaderBytes
	bodyStart int64
	message   *filter.Message
}

var readers = sync.Pool{New: func() any { return bufio.NewReader(nil) }}

func readContent(m *filter.Message) (*content, error) {
	if m.Open == nil {
		return nil, filter.ErrNoContent
	}
	r, err := m.Open()
	if err != nil {
		return nil, fmt.Errorf("open the message: %w", err)
	}
	defer r.Close()
	c, lines := &content{message: m}, readers.Get().(*bufio.Reader)
	lines.Reset(r)
	defer func() { lines.Reset(nil); readers.Put(lines) }()
	if err := c.readHeader(lines); err != nil {
		return nil, fmt.Errorf("read the header: %w", err)
	}
	return c, nil
}

func (c *content) readHeader(lines *bufio.Reader) error {
	raw, lineStart := make([]byte, 0, 2048), true
	for !c.cut {
		piece, err := lines.ReadSlice('\n')
		if err != nil && !errors.Is(err, io.EOF) && !errors.Is(err, bufio.ErrBufferFull) {
			return err
		}
		c.bodyStart += int64(len(piece))
		if len(piece) == 0 || lineStart && (string(piece) == "\r\n" || string(piece) == "\n") {
			break
		}
		raw, lineStart = append(raw, piece...), err == nil
		c.cut = len(raw) > dkim.MaxHeaderBytes
	}
	c.header = mime.ParseHeader(raw)
	return nil
}

// signed is the message for package dkim, which can read it until ctx ends. Nothing can be verified by a part of the header.
func (c *content) signed(ctx context.Context) *dkim.Message {
	if c.cut {
		return &dkim.Message{}
	}
	return dkim.NewMessage(c.header, func() (io.ReadCloser, error) {
		r, err := c.message.OpenContext(ctx)
		if err != nil {
			return nil, err
		}
		if _, err := io.CopyN(io.Discard, r, c.bodyStart); err != nil {
			return nil, errors.Join(err, r.Close())
		}
		return r, nil
	})
}
