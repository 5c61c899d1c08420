package dnsd

import (
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"time"

	"github.com/quorumail/quorumail/protocol/connection"
)

// connectionLife is the time after which a connection is closed between two queries, so that nobody keeps a place by asking now and then.
const connectionLife = 2 * time.Minute

// Serve answers the connections of a listener, which may be one of TLS (RFC 7858), until ctx ends.
func (s *Server) Serve(ctx context.Context, l net.Listener) error { return s.connections.Serve(ctx, l) }

func (s *Server) session(_, draining context.Context, c *connection.Conn) {
	for end := time.Now().Add(connectionLife); time.Now().Before(end); {
		c.Await(time.Now().Add(idleTime))
		c.MustLogIn(time.Now().Add(idleTime)) // also for a query that comes byte by byte
		raw, err := readMessage(c)
		x := &exchange{client: c.Remote(), stream: true}
		if err != nil || !s.answer(x, raw) {
			return
		}
		if x.recurse {
			s.recurse(draining, x)
		}
		if x.transfer != nil {
			err = s.sendTransfer(c, x)
		} else {
			err = writeMessage(c, s.pack(x, nil))
		}
		if err != nil {
			s.cfg.Logger.Debug("failed to send a DNS response", "pkg", "dnsd", "remote", x.client, "err", err)
			return
		}
	}
}

// readMessage reads a message behind its length (RFC 1035 §4.2.2).
func readMessage(r io.Reader) ([]byte, error) {
	var length uint16
	if err := binary.Read(r, binary.BigEndian, &length); err != nil {
		return nil, err
	}
	if length > maxQueryBytes {
		return nil, fmt.Errorf("a query of %d bytes is too large", length)
	}
	raw := make([]byte, length)
	_, err := io.ReadFull(r, raw)
	return raw, err
}

// writeMessage writes the length and the message at once (RFC 7766 §8).
func writeMessage(w io.Writer, wire []byte) error {
	_, err := w.Write(append(binary.BigEndian.AppendUint16(make([]byte, 0, 2+len(wire)), uint16(len(wire))), wire...))
	return err
}
