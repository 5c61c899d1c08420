package doctext

import (
	"bufio"
	"errors"
	"io"
)

// Documents and texts travel as frames, each a length and that many bytes. An empty frame is the
// end. A receipt precedes the frames in both directions.
const (
	lengthBytes  = 4
	receiptBytes = 8
)

type frameWriter struct{ out *bufio.Writer }

// Write sends a frame at once.
func (w frameWriter) Write(data []byte) (int, error) {
	_, _ = w.out.Write(le.AppendUint32(w.out.AvailableBuffer(), uint32(len(data)))) // errors are sticky
	n, _ := w.out.Write(data)
	return n, w.out.Flush()
}

// End sends the empty frame.
func (w frameWriter) End() error {
	_, err := w.Write(nil)
	return err
}

// Copy reads r into frames within the buffer, and sends them whenever the buffer is full.
func (w frameWriter) Copy(r io.Reader) (err error) {
	for err == nil {
		frame := w.out.AvailableBuffer()[:w.out.Available()]
		if len(frame) <= lengthBytes {
			err = w.out.Flush()
			continue
		}
		var n int
		if n, err = r.Read(frame[lengthBytes:]); n > 0 {
			le.PutUint32(frame, uint32(n))
			_, _ = w.out.Write(frame[:lengthBytes+n]) // it fits
		}
	}
	if err == io.EOF {
		return nil
	}
	return err
}

// readFrames copies the data of frames to a buffer in memory, until the end or maxBytes. Only the
// end is a success.
func readFrames(buffer io.Writer, r *bufio.Reader, maxBytes int) error {
	var header [lengthBytes]byte
	for {
		if _, err := io.ReadFull(r, header[:]); err != nil {
			return err
		}
		left := int64(le.Uint32(header[:]))
		if left == 0 {
			return nil
		}
		for left > 0 {
			if maxBytes == 0 {
				return errors.New("too much data")
			}
			if _, err := r.Peek(1); err != nil {
				return err
			}
			data, _ := r.Peek(int(min(left, int64(r.Buffered()), int64(maxBytes))))
			_, _ = buffer.Write(data)
			_, _ = r.Discard(len(data))
			left, maxBytes = left-int64(len(data)), maxBytes-len(data)
		}
	}
}
