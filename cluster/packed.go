package cluster

import (
	"bytes"
	"fmt"
	"io"
	"net"
	"time"

	"github.com/klauspost/compress/zstd"
)

// A checkpoint is keys in order, most of which repeat the one before: it travels compressed where both programs know how. Only the line carries it so.

const (
	// packedMark begins a connection of Raft on which requests are compressed, and is sent back by who understands it. It is no kind of request that
	// hashicorp/raft knows, so an older program hangs up.
	packedMark = 0xFD
	// packedWindow bounds the memory of both sides.
	packedWindow = 1 << 20
)

// packer compresses what is written to a connection. Each write is a whole frame, so nothing stays behind while an answer is awaited.
type packer struct {
	net.Conn
	z     *zstd.Encoder
	frame []byte
}

func pack(c net.Conn) (net.Conn, error) {
	z, err := zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithWindowSize(packedWindow))
	if err != nil {
		return nil, fmt.Errorf("compress a snapshot: %w", err)
	}
	return &packer{Conn: c, z: z}, nil
}

func (p *packer) Write(b []byte) (int, error) {
	p.frame = p.z.EncodeAll(b, p.frame[:0])
	if _, err := p.Conn.Write(p.frame); err != nil {
		return 0, err
	}
	return len(b), nil
}

// unpack reads what a packer wrote. A decoder without concurrency starts no goroutine, and need not be closed.
func unpack(c net.Conn) (net.Conn, error) {
	z, err := zstd.NewReader(c, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(packedWindow))
	if err != nil {
		return nil, fmt.Errorf("decompress a snapshot: %w", err)
	}
	return readAhead{c, z}, nil
}

// offerPacking asks the other end of a new connection of Raft to take compressed requests. After an error the connection is of no use.
func offerPacking(c net.Conn, timeout time.Duration) error {
	if err := c.SetDeadline(time.Now().Add(timeout)); err != nil {
		return err
	}
	mark := []byte{packedMark}
	if _, err := c.Write(mark); err != nil {
		return err
	}
	_, err := io.ReadFull(c, mark)
	return err
}

// asOffered is a connection of Raft that came in, as its first byte says that it is to be read.
func asOffered(c net.Conn) (net.Conn, error) {
	first := make([]byte, 1)
	if _, err := io.ReadFull(c, first); err != nil {
		return nil, err
	}
	if first[0] != packedMark {
		return readAhead{c, io.MultiReader(bytes.NewReader(first), c)}, nil
	}
	if _, err := c.Write(first); err != nil {
		return nil, err
	}
	return unpack(c)
}
