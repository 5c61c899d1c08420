package blob

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"hash"
	"os"
	"slices"

	"github.com/quorumail/quorumail/internal/spool"
	"github.com/quorumail/quorumail/store"
)

// EncoderConfig says how an Encoder works.
type EncoderConfig struct {
	// SpoolDir is an existing directory for containers that do not fit into memory.
	SpoolDir string
	// Memory lets a container of more than 256 KiB stay in memory. It may be nil.
	Memory *spool.Budget
	// DecodeBase64 stores base64 attachments decoded, which is much faster than compressing them.
	// Only versions that know store.FormatBase64Frames can read the result.
	DecodeBase64 bool
}

// Encoder takes the raw bytes of a body while they stream in. It holds one frame of them, and spools
// the stored frames. It must end with Finish or Close.
type Encoder struct {
	decodeBase64 bool
	digest       hash.Hash
	h            header
	raw          *[]byte // of the frame that is not full yet; from takeBuffer, or nil
	frames       *spool.Buffer
	err          error
}

// NewEncoder begins a body that every version can read. Large ones spill into spoolDir, an existing folder.
func NewEncoder(spoolDir string) *Encoder { return EncoderConfig{SpoolDir: spoolDir}.NewEncoder() }

// NewEncoder begins a body.
func (c EncoderConfig) NewEncoder() *Encoder {
	return &Encoder{decodeBase64: c.DecodeBase64, digest: sha256.New(), frames: spool.New(c.SpoolDir, c.Memory)}
}

// Write takes raw bytes. An error is for good. Beyond MaxRawBytes it is a store.ErrTooLarge; a full spool is an ErrNoSpace.
func (e *Encoder) Write(p []byte) (int, error) {
	if e.err != nil {
		return 0, e.err
	}
	if e.h.rawBytes+int64(len(p)) > MaxRawBytes {
		e.err = fmt.Errorf("body over %d bytes: %w", MaxRawBytes, store.ErrTooLarge)
		return 0, e.err
	}
	e.digest.Write(p)
	e.h.rawBytes += int64(len(p))
	total := len(p)
	for len(p) > 0 {
		p = p[e.collect(p):]
		if len(*e.raw) == FrameBytes {
			if e.err = e.endFrame(); e.err != nil {
				return total - len(p), e.err
			}
		}
	}
	return total, nil
}

// collect adds as much of p as the frame has room for, and returns how much that was.
func (e *Encoder) collect(p []byte) int {
	if e.raw == nil {
		e.raw = takeBuffer(0) // most messages are small
	}
	p = p[:min(len(p), FrameBytes-len(*e.raw))]
	if small := e.raw; len(*small)+len(p) > cap(*small) {
		e.raw = takeBuffer(FrameBytes)
		*e.raw = append(*e.raw, *small...)
		returnBuffer(small)
	}
	*e.raw = append(*e.raw, p...)
	return len(p)
}

// endFrame stores the collected raw bytes as a frame.
func (e *Encoder) endFrame() error {
	buffer := takeBuffer(FrameBytes)
	defer returnBuffer(buffer)
	stored, f := compressFrame(*buffer, *e.raw, e.decodeBase64)
	if _, err := e.frames.Write(stored); err != nil {
		return noSpace(err)
	}
	e.h.frames = append(e.h.frames, f)
	*e.raw = (*e.raw)[:0]
	return nil
}

// Finish ends the body. The Encoder cannot be used any more; the Encoded must be closed.
func (e *Encoder) Finish() (*Encoded, error) {
	if e.err == nil && e.raw != nil && len(*e.raw) > 0 {
		e.err = e.endFrame()
	}
	if e.err != nil {
		return nil, errors.Join(e.err, e.Close())
	}
	e.digest.Sum(e.h.digest[:0])
	out := &Encoded{Digest: e.h.digest, RawBytes: e.h.rawBytes, head: e.h.encode()}
	head, stored := len(out.head), e.frames.Size()
	out.CompressedBytes = int64(head) + stored
	if stored > spool.GuaranteedBytes {
		out.frames, e.frames = e.frames, nil
	} else { // a command may contain it, and outlive the spool
		out.head = slices.Grow(out.head, int(stored))[:out.CompressedBytes]
		if err := readFull(e.frames.NewReader(), out.head[head:], 0); err != nil {
			return nil, errors.Join(err, e.Close())
		}
	}
	out.shared = out.reader()
	return out, e.Close()
}

// Close drops a body that was not finished. After Finish it does nothing.
func (e *Encoder) Close() error {
	if e.raw != nil {
		returnBuffer(e.raw)
	}
	frames := e.frames
	e.raw, e.frames = nil, nil
	if e.err == nil {
		e.err = os.ErrClosed
	}
	if frames == nil {
		return nil
	}
	return frames.Close()
}
