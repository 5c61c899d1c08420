package backup

import (
	"cmp"
	"context"
	"io"

	"golang.org/x/time/rate"
)

const (
	// burstBytes is small, so that clients never wait behind much of a backup's work.
	burstBytes = 128 << 10
	// MessageCost is what handling one message counts as, in bytes, besides its own.
	MessageCost = 8 << 10
)

// Pacer holds work to a number of bytes a second. A nil one holds nothing back.
type Pacer struct {
	limiter        *rate.Limiter
	bytesPerSecond func() int64
	adaptive       func(context.Context, int) error
}

// NewPacer asks for the rate as it goes, so that a change reaches a backup that runs. 0 is no limit.
func NewPacer(bytesPerSecond func() int64) *Pacer {
	return NewAdaptivePacer(bytesPerSecond, func(context.Context, int) error { return nil })
}

// NewAdaptivePacer is NewPacer, but also calls adaptive, which may wait longer for n bytes.
func NewAdaptivePacer(bytesPerSecond func() int64, adaptive func(ctx context.Context, n int) error) *Pacer {
	return &Pacer{rate.NewLimiter(1, burstBytes), bytesPerSecond, adaptive}
}

// Wait returns when n more bytes are due.
func (p *Pacer) Wait(ctx context.Context, n int) error {
	if p == nil || n <= 0 {
		return ctx.Err()
	}
	if err := p.adaptive(ctx, n); err != nil {
		return err
	}
	for ; n > 0; n -= burstBytes {
		limit := p.bytesPerSecond()
		if limit <= 0 {
			break
		}
		p.limiter.SetLimit(rate.Limit(limit))
		if err := p.limiter.WaitN(ctx, min(n, burstBytes)); err != nil {
			return err
		}
	}
	return ctx.Err()
}

// Reader paces r, and fails when ctx has ended.
func (p *Pacer) Reader(ctx context.Context, r io.ReadCloser) io.ReadCloser {
	return pacedReader{r, func(n int) error { return p.Wait(ctx, n) }}
}

type pacedReader struct {
	io.ReadCloser
	wait func(int) error
}

func (r pacedReader) Read(p []byte) (int, error) {
	n, err := r.ReadCloser.Read(p[:min(len(p), burstBytes)])
	return n, cmp.Or(r.wait(n), err)
}
