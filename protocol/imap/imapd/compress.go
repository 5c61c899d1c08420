package imapd

import (
	"bufio"
	"context"
	"io"
	"sync"

	"github.com/klauspost/compress/flate"

	"github.com/quorumail/quorumail/protocol/connection"
	"github.com/quorumail/quorumail/protocol/imap"
)

// compress: RFC 4978 §3. "If the server issues an OK response, the server MUST compress starting immediately after the CRLF which ends the tagged OK response."
func (s *session) compress(_ context.Context, cmd *imap.Command) (answer, error) {
	switch {
	case cmd.Args.(*imap.CompressArgs).Mechanism != "DEFLATE":
		return answer{}, bad("Only DEFLATE is supported")
	case s.conn.Carried() != nil: // another node could not go on in the middle of the stream
		return answer{}, bad("COMPRESS is not available")
	case s.compressed:
		return answer{}, bad("COMPRESS is already active")
	case s.r.Buffered() > 0: // "The client MUST NOT send any further commands until it has seen the result of COMPRESS."
		return answer{}, bad("Commands cannot be pipelined after COMPRESS")
	}
	s.w.Status(cmd.Tag, imap.StatusOK, "", "DEFLATE active")
	if err := s.w.Flush(); err != nil {
		return answer{}, readFailed(err)
	}
	s.compressed = true
	s.conn.Wrapped = true
	s.use(begins{newInflater(bufio.NewReaderSize(s.conn, 4<<10)), s.conn}, &deflater{to: s.conn})
	return answer{}, errAnswered
}

// begins says when a client has begun a command. What ends a flush comes behind the command before, and begins none.
type begins struct {
	from io.Reader
	conn *connection.Conn
}

// Read implements io.Reader.
func (i begins) Read(p []byte) (int, error) {
	n, err := i.from.Read(p)
	if n > 0 {
		i.conn.Begun()
	}
	return n, err
}

// deflater compresses what a session writes. It has a compressor, which is large, only between a first write and the next Flush: so an idle session keeps none.
// Each answer is compressed for itself, then.
type deflater struct {
	to io.Writer
	c  *flate.Writer // nil: nothing was written since the last Flush
}

// compressors are those that no session needs just now.
var compressors = sync.Pool{New: func() any {
	c, err := flate.NewWriter(io.Discard, flate.BestSpeed)
	if err != nil {
		panic(err) // the level is a constant
	}
	return c
}}

// Write implements io.Writer.
func (d *deflater) Write(p []byte) (int, error) {
	if d.c == nil {
		d.c = compressors.Get().(*flate.Writer)
		d.c.Reset(d.to)
	}
	return d.c.Write(p)
}

// Flush sends all that was written, so that the client can read it. The next compressor may go on behind it: what it writes refers to nothing before.
func (d *deflater) Flush() error {
	if d.c == nil {
		return nil
	}
	err := d.c.Flush()
	d.c.Reset(io.Discard)
	compressors.Put(d.c)
	d.c = nil
	return err
}
