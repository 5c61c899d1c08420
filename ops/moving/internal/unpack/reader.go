package unpack

import (
	"bufio"
	"bytes"
	"compress/bzip2"
	"compress/gzip"
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
	"github.com/ulikunitz/xz"
)

const (
	maxZstdMemory = 256 << 20

	// Dovecot's LZ4 format is the magic, the largest decompressed block size, and then blocks that
	// are each preceded by their compressed size. Sizes are 32-bit big-endian numbers.
	dovecotMagic    = "Dovecot-LZ4\x0d\x2a\x9b\xc5"
	maxDovecotBlock = 1 << 20
)

// Reader returns the decompressed contents of r and the name of the compression: gzip, bzip2, xz,
// zstd or LZ4. If r is not compressed, it returns r and "". The caller must bound what it reads.
func Reader(r *bufio.Reader) (out io.Reader, format string, err error) {
	magic, _ := r.Peek(len(dovecotMagic)) // a read error is returned again by Read
	has := func(prefix string) bool { return bytes.HasPrefix(magic, []byte(prefix)) }
	switch {
	case has("\x1f\x8b"):
		format = "gzip"
		out, err = gzip.NewReader(r)
	case has("BZh") && len(magic) > 3 && magic[3] >= '1' && magic[3] <= '9':
		format, out = "bzip2", bzip2.NewReader(r)
	case has("\xfd7zXZ\x00"):
		format = "xz"
		out, err = xz.NewReader(r)
	case has("\x28\xb5\x2f\xfd"):
		format = "zstd" // with a concurrency of 1, the decoder has no goroutine to close
		out, err = zstd.NewReader(r, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxMemory(maxZstdMemory))
	case has("\x04\x22\x4d\x18"), has("\x02\x21\x4c\x18"):
		format, out = "LZ4", lz4.NewReader(r)
	case has(dovecotMagic):
		format = "LZ4"
		out, err = newDovecotLZ4(r)
	default:
		return r, "", nil
	}
	if err != nil {
		return nil, format, damaged(format, err)
	}
	return decompressor{out, format}, format, nil
}

func damaged(format string, err error) error {
	return fmt.Errorf("the %s data is damaged or truncated: %w", format, err)
}

// decompressor names the format in errors.
type decompressor struct {
	r      io.Reader
	format string
}

// Read implements io.Reader.
func (d decompressor) Read(p []byte) (int, error) {
	n, err := d.r.Read(p)
	if err != nil && err != io.EOF {
		err = damaged(d.format, err)
	}
	return n, err
}

type dovecotLZ4 struct {
	r            io.Reader
	packed       []byte
	block, ready []byte // ready is the unread part of block
}

func newDovecotLZ4(r io.Reader) (io.Reader, error) {
	var header [len(dovecotMagic) + 4]byte
	if _, err := io.ReadFull(r, header[:]); err != nil {
		return nil, err
	}
	size := binary.BigEndian.Uint32(header[len(dovecotMagic):])
	if size == 0 || size > maxDovecotBlock {
		return nil, fmt.Errorf("invalid block size %d", size)
	}
	return &dovecotLZ4{r: r, block: make([]byte, size)}, nil
}

// Read implements io.Reader.
func (d *dovecotLZ4) Read(p []byte) (int, error) {
	for len(d.ready) == 0 {
		if err := d.nextBlock(); err != nil {
			return 0, err
		}
	}
	n := copy(p, d.ready)
	d.ready = d.ready[n:]
	return n, nil
}

func (d *dovecotLZ4) nextBlock() error {
	var size uint32
	if err := binary.Read(d.r, binary.BigEndian, &size); err != nil {
		return err // io.EOF between blocks is the regular end
	}
	if size == 0 || int64(size) > int64(lz4.CompressBlockBound(len(d.block))) {
		return fmt.Errorf("invalid block size %d", size)
	}
	d.packed = append(d.packed[:0], make([]byte, size)...)
	if _, err := io.ReadFull(d.r, d.packed); errors.Is(err, io.EOF) {
		return io.ErrUnexpectedEOF
	} else if err != nil {
		return err
	}
	n, err := lz4.UncompressBlock(d.packed, d.block)
	if err != nil {
		return err
	}
	d.ready = d.block[:n]
	return nil
}
