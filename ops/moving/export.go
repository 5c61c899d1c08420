package moving

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
)

// Sink is where an account's mail goes.
type Sink interface {
	// Folder begins a folder, which ends with its Close.
	Folder(f admin.MovedFolder) (FolderSink, error)
	// Close ends all. What it returns beside the error could not be kept.
	Close() ([]Problem, error)
}

// FolderSink takes the messages of a folder in their order.
type FolderSink interface {
	Message(m Message) error
	io.Closer
}

// Message is one on its way out.
type Message struct {
	admin.MovedMessage
	Content io.Reader
	Open    bool // its last line has no end
}

// Streamer asks a running node for streams, too; *admin.Client is one.
type Streamer interface {
	Caller
	Stream(ctx context.Context, method string, req any) (io.ReadCloser, error)
}

// Export writes all mail of an account into a sink.
func Export(ctx context.Context, c Streamer, address string, sink Sink, p *Progress) (Report, error) {
	r := Report{Address: address}
	n := &node{c: c, waiting: p.wait}
	var folders admin.AccountFolders
	if err := c.Call(ctx, "export.folders", admin.AccountRequest{Address: address}, &folders); err != nil {
		return r, err
	}
	r.Address = folders.Address
	for _, f := range folders.Folders {
		p.expect(f.Bytes)
	}
	for _, f := range folders.Folders {
		p.begin(f.Name)
		if err := exportFolder(ctx, n, c, folders.Account, f, sink, &r, p); err != nil {
			return r, fmt.Errorf("folder %s: %w", f.Name, err)
		}
	}
	problems, err := sink.Close()
	for _, x := range problems {
		r.add(x)
	}
	return r, err
}

func exportFolder(ctx context.Context, n *node, c Streamer, account uint64, f admin.MovedFolder, sink Sink, r *Report, p *Progress) error {
	out, err := sink.Folder(f)
	if err != nil {
		return err
	}
	s := &spool{}
	defer s.close()
	ask := admin.ExportRequest{Account: account, Mailbox: f.Mailbox, From: 1}
	stream := func() error { // one that breaks off goes on behind the last whole message
		in, err := c.Stream(ctx, "export.messages", ask)
		if err != nil {
			return err
		}
		defer in.Close()
		for lines := bufio.NewReaderSize(in, 64<<10); ; {
			m, err := nextExported(lines, s)
			if errors.Is(err, io.EOF) {
				return nil
			}
			if err != nil {
				return store.Errorf(store.ErrUnavailable, "the connection to the node was interrupted: %w", err)
			}
			ask.From = m.UID + 1
			if m.Bytes < 0 {
				r.add(Problem{Where: fmt.Sprintf("%s, UID %d", f.Name, m.UID), Reason: "the message body is unavailable on the nodes and in the object store; export again later"})
				continue
			}
			if err := out.Message(m); err != nil {
				return err
			}
			r.Imported, r.Bytes = r.Imported+1, r.Bytes+m.Bytes
			p.done(m.Bytes, 1)
		}
	}
	for from := uint32(0); ask.From != from; { // patience begins anew with each message that came
		from = ask.From
		if err = n.patiently(ctx, stream); !errors.Is(err, store.ErrUnavailable) {
			break
		}
	}
	return errors.Join(err, out.Close())
}

// nextExported reads a message of the stream into s. io.EOF: there are no more.
func nextExported(in *bufio.Reader, s *spool) (m Message, err error) {
	line, err := in.ReadSlice('\n')
	if err != nil {
		if len(line) > 0 {
			err = io.ErrUnexpectedEOF
		}
		return m, err
	}
	if err := json.Unmarshal(line, &m.MovedMessage); err != nil {
		return m, err
	}
	if m.Bytes < 0 {
		return m, nil
	}
	last := &lastByte{}
	if err := s.fill(io.TeeReader(io.LimitReader(in, m.Bytes), last)); err != nil {
		return m, err
	}
	if s.size != m.Bytes {
		return m, io.ErrUnexpectedEOF
	}
	m.Content, m.Open = s.reader(), last.b != '\n'
	return m, nil
}

// lastByte keeps the last byte that is written to it.
type lastByte struct{ b byte }

// Write implements io.Writer.
func (l *lastByte) Write(p []byte) (int, error) {
	if len(p) > 0 {
		l.b = p[len(p)-1]
	}
	return len(p), nil
}
