package bench

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strings"

	"github.com/klauspost/compress/zstd"
)

// message makes a message of about sizeBytes: words of one language and random words mixed, so that it compresses like ordinary
// mail with an attachment does, whatever its size.
func message(r *rand.Rand, from, to string, seq, sizeBytes int) []byte {
	var b strings.Builder
	b.Grow(sizeBytes + 512)
	fmt.Fprintf(&b, "From: <%s>\r\nTo: <%s>\r\nSubject: bench %d\r\nDate: Tue, 24 Nov 2026 10:00:00 +0700\r\nMessage-ID: <%016x.%d@bench.invalid>\r\nMIME-Version: 1.0\r\nContent-Type: text/plain; charset=us-ascii\r\n\r\n",
		from, to, seq, r.Uint64(), seq)
	share := randomShare(sizeBytes)
	for b.Len() < sizeBytes {
		line := b.Len()
		for b.Len()-line < 70 {
			if r.IntN(100) < share {
				writeRandomWord(&b, r)
			} else {
				b.WriteString(words[r.IntN(len(words))])
			}
			b.WriteByte(' ')
		}
		b.WriteString("\r\n")
	}
	return []byte(b.String())
}

// randomShare is how many of 100 words are random. The longer a message, the more of its words a compressor has seen before, and the more
// random ones it takes to keep the ratio: this fits what was measured from 1 KiB, where it is 15, to 1 MiB, where it is 68.
func randomShare(sizeBytes int) int {
	return max(0, int(70-55*math.Sqrt(1024/float64(sizeBytes))))
}

const base64Alphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/"

func writeRandomWord(b *strings.Builder, r *rand.Rand) {
	v := r.Uint64()
	for range 10 {
		b.WriteByte(base64Alphabet[v&63])
		v >>= 6
	}
}

var words = strings.Fields(`the of and to in that is was for on with as by at from this have not are which their one were there been
	has more when will would about message meeting report invoice please attached regards tomorrow customer delivery number amount`)

// compressed returns the mean size of text messages of about sizeBytes, before and after zstd.
func compressed(r *rand.Rand, sizeBytes int) (raw, packed float64, err error) {
	return compressedSizes(200, func(n int) []byte { return message(r, "a@example.test", "b@example.test", n, sizeBytes) })
}

// compressedSizes returns the mean size of so many messages, before and after zstd at its fastest.
func compressedSizes(count int, message func(n int) []byte) (raw, packed float64, err error) {
	enc, err := zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderConcurrency(1))
	if err != nil {
		return 0, 0, fmt.Errorf("create a zstd encoder: %w", err)
	}
	defer enc.Close()
	var buf []byte
	for n := range count {
		m := message(n)
		buf = enc.EncodeAll(m, buf[:0])
		raw += float64(len(m)) / float64(count)
		packed += float64(len(buf)) / float64(count)
	}
	return raw, packed, nil
}
