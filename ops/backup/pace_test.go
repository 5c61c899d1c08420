package backup

import (
	"bytes"
	"context"
	"io"
	"testing"
	"testing/synctest"
	"time"
)

func TestPacerKeepsToTheRate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for perSecond, want := range map[int64]time.Duration{0: 2 * time.Second, 1 << 20: 4 * time.Second, 8 << 20: 2 * time.Second} {
			began := time.Now()
			adaptive := func(_ context.Context, n int) error {
				time.Sleep(time.Duration(n) * time.Second / (2 << 20)) // in the bubble: 2 MiB/s
				return nil
			}
			r := NewAdaptivePacer(func() int64 { return perSecond }, adaptive).Reader(t.Context(), io.NopCloser(bytes.NewReader(make([]byte, 4<<20))))
			if _, err := io.Copy(io.Discard, r); err != nil || time.Since(began).Round(time.Second) != want {
				t.Errorf("at %d bytes a second it took %v, want %v (%v)", perSecond, time.Since(began), want, err)
			}
		}
	})
}
