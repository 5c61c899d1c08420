package textindex

import "github.com/klauspost/compress/zstd"

// codec compresses sections.
type codec struct {
	enc *zstd.Encoder
	dec *zstd.Decoder
}

// maxSectionBytes bounds a section in memory. Words take less than while they are collected.
const maxSectionBytes = 64 << 20

func newCodec() (c codec, err error) {
	c.enc, err = zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithLowerEncoderMem(true), zstd.WithWindowSize(1<<20),
		zstd.WithEncoderLevel(zstd.SpeedFastest))
	if err != nil {
		return c, err
	}
	c.dec, err = zstd.NewReader(nil, zstd.WithDecoderConcurrency(0), zstd.WithDecoderMaxMemory(maxSectionBytes))
	return c, err
}

func (c codec) compress(dst, raw []byte) []byte { return c.enc.EncodeAll(raw, dst) }
