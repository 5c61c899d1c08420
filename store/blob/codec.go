package blob

import (
	"fmt"
	"hash/crc32"
	"sync"

	"github.com/klauspost/compress/zstd"
)

// Compressors and decompressors are taken for one frame and given back: their number follows the frames in work at the same
// time, not the open bodies. The garbage collector empties the pools when the node idles.
var (
	encoders = sync.Pool{New: func() any {
		// Attachments are base64: no repetitions, but a quarter of each byte is waste. The fastest level leaves such blocks as they are
		// unless it is told to compress literals too.
		e, err := zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithEncoderLevel(zstd.SpeedFastest),
			zstd.WithAllLitEntropyCompression(true), zstd.WithWindowSize(FrameBytes), zstd.WithEncoderCRC(false), zstd.WithLowerEncoderMem(true))
		if err != nil {
			panic(fmt.Sprintf("zstd encoder options: %v", err)) // constants: found by the first test
		}
		return e
	}}
	decoders = sync.Pool{New: func() any {
		d, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderLowmem(true),
			zstd.WithDecoderMaxMemory(FrameBytes), zstd.WithDecoderMaxWindow(FrameBytes))
		if err != nil {
			panic(fmt.Sprintf("zstd decoder options: %v", err))
		}
		return d
	}}
)

// compressFrame returns the stored form of a frame, in the memory of buffer if it fits. A frame
// that would not shrink is stored as it is.
func compressFrame(buffer, raw []byte, decodeBase64 bool) (stored []byte, f frame) {
	if decodeBase64 {
		stored, f.base64 = appendBase64Frame(buffer[:0], raw)
	}
	if !f.base64 {
		stored = appendZstd(buffer[:0], raw)
	}
	if len(stored) >= len(raw) {
		stored, f = raw, frame{raw: true}
	}
	f.stored, f.crc = len(stored), crc32.Checksum(stored, castagnoli)
	return stored, f
}

func appendZstd(dst, raw []byte) []byte {
	e := encoders.Get().(*zstd.Encoder)
	defer encoders.Put(e)
	return e.EncodeAll(raw, dst)
}

// expandFrame checks a stored frame and decompresses it into dst, which has room for rawBytes.
func expandFrame(dst, stored []byte, f frame, rawBytes int) (raw []byte, err error) {
	switch {
	case crc32.Checksum(stored, castagnoli) != f.crc:
		return nil, fmt.Errorf("frame's checksum: %w", ErrCorrupt)
	case f.raw:
		return append(dst[:0], stored...), nil
	case f.base64:
		raw = dst[:rawBytes]
		err = expandBase64Frame(raw, stored)
	default:
		raw, err = expandZstd(dst[:0], stored)
	}
	if err != nil {
		return nil, fmt.Errorf("decompress frame: %w: %w", err, ErrCorrupt)
	}
	if len(raw) != rawBytes {
		return nil, fmt.Errorf("frame of %d raw bytes, want %d: %w", len(raw), rawBytes, ErrCorrupt)
	}
	return raw, nil
}

func expandZstd(dst, stored []byte) ([]byte, error) {
	d := decoders.Get().(*zstd.Decoder)
	defer decoders.Put(d)
	return d.DecodeAll(stored, dst)
}
