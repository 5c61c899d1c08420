package blob

import (
	"bytes"
	"encoding/base64"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/store"
)

// wrapped returns data as base64 in lines of the given width.
func wrapped(data []byte, width int, lineEnd string) []byte {
	var text []byte
	for line := range slices.Chunk([]byte(base64.StdEncoding.EncodeToString(data)), width) {
		text = append(append(text, line...), lineEnd...)
	}
	return text
}

func random(seed byte, size int) []byte {
	b := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{seed}).Read(b)
	return b
}

// csvFile is a compressible attachment.
func csvFile(rows int) (csv []byte) {
	for i := range rows {
		csv = fmt.Appendf(csv, "%d,Hóa đơn số %d,%d VND,đã thanh toán\n", i, i*7919%10007, i*i%9973)
	}
	return csv
}

// roundTrip returns the container of raw, after it has checked that raw comes back from it.
func roundTrip(t *testing.T, raw []byte, decodeBase64 bool) []byte {
	t.Helper()
	e := EncoderConfig{SpoolDir: t.TempDir(), DecodeBase64: decodeBase64}.NewEncoder()
	_, err := e.Write(raw)
	must(t, err)
	encoded, err := e.Finish()
	must(t, err)
	defer encoded.Close()
	container, err := io.ReadAll(encoded.Open())
	must(t, err)
	_, err = CheckContainer(encoded.ID([store.NonceBytes]byte{}), container)
	must(t, err)
	r, err := NewReader(bytes.NewReader(container), int64(len(container)))
	must(t, err)
	defer r.Close()
	if back, err := io.ReadAll(r); err != nil || !bytes.Equal(back, raw) {
		t.Fatalf("read back %d of %d bytes: %v", len(back), len(raw), err)
	}
	return container
}

func TestBase64TakesLessSpaceDecoded(t *testing.T) {
	for name, data := range map[string][]byte{"compressed": random(1, 600_000), "table": csvFile(8000), "both": slices.Concat(random(1, 200_000), csvFile(3000))} {
		for _, width := range []int{64, 72, 73, 74, 76, 998} {
			raw := slices.Concat(text(3000), []byte("\r\n"), wrapped(data, width, "\r\n"), []byte("--boundary--\r\n"))
			decoded, compressed := roundTrip(t, raw, true), roundTrip(t, raw, false)
			if len(decoded) > len(data)+len(data)/100 || width <= 76 && len(decoded) >= len(compressed) {
				t.Errorf("%s of %d bytes in lines of %d: %d bytes decoded, %d compressed", name, len(data), width, len(decoded), len(compressed))
			}
		}
	}
}

// Earlier versions read a container only if its version is 1.
func TestContainerVersionRisesOnlyWithBase64Frames(t *testing.T) {
	attachment := wrapped(random(1, 5000), 76, "\r\n")
	for _, tt := range []struct {
		raw     []byte
		decode  bool
		version byte
	}{{attachment, false, 1}, {text(5000), true, 1}, {attachment, true, 2}, {slices.Concat(text(FrameBytes), attachment), true, 2}} {
		if got := roundTrip(t, tt.raw, tt.decode)[len(containerMagic)]; got != tt.version {
			t.Errorf("%d bytes, DecodeBase64 %v: version %d, want %d", len(tt.raw), tt.decode, got, tt.version)
		}
	}
}

func TestAlmostBase64ComesBackByteForByte(t *testing.T) {
	clean := wrapped(random(1, 57*12), 76, "\r\n")
	for c := range 256 {
		for _, at := range []int{0, 75, 76, 77, 78*5 + 33, 78*12 - 4, 78*12 - 3} {
			raw := bytes.Clone(clean)
			raw[at] = byte(c)
			checkFrame(t, raw)
		}
	}
	for size := range 120 {
		checkFrame(t, slices.Concat(wrapped(random(2, 570+size), 76, "\r\n"), clean)) // padding, also in a full line
	}
}

func checkFrame(t *testing.T, raw []byte) {
	t.Helper()
	stored, f := compressFrame(nil, raw, true)
	if back, err := expandFrame(make([]byte, 0, len(raw)), stored, f, len(raw)); err != nil || !bytes.Equal(back, raw) {
		t.Fatalf("%q came back as %q, %v", raw, back, err)
	}
}

// FuzzBase64Frame uses the input as text, and as a stored frame with a correct checksum.
func FuzzBase64Frame(f *testing.F) {
	for _, raw := range [][]byte{wrapped(random(1, 1000), 76, "\r\n"), wrapped(csvFile(20), 33, "\r\n"), wrapped(random(1, 1000), 76, "\n"),
		[]byte(strings.Repeat(strings.Repeat("A", 75)+"=\r\n", 9))} {
		stored, _ := compressFrame(nil, raw, true)
		f.Add(raw, uint16(0))
		f.Add(stored, uint16(len(raw)))
	}
	f.Fuzz(func(t *testing.T, data []byte, rawBytes uint16) {
		checkFrame(t, data[:min(len(data), FrameBytes)])
		stored := frame{base64: true, stored: len(data), crc: crc32.Checksum(data, castagnoli)}
		if _, err := expandFrame(make([]byte, 0, rawBytes), data, stored, int(rawBytes)); err != nil && !errors.Is(err, ErrCorrupt) {
			t.Error(err)
		}
	})
}

// BenchmarkAttachment compares the two ways to store a frame of base64.
func BenchmarkAttachment(b *testing.B) {
	for name, data := range map[string][]byte{"compressed": random(1, FrameBytes), "table": csvFile(8000)} {
		raw, buffer := wrapped(data, 76, "\r\n")[:FrameBytes], make([]byte, 0, FrameBytes)
		for _, decode := range []bool{false, true} {
			stored, f := compressFrame(nil, raw, decode)
			b.Run(fmt.Sprintf("%s/decoded=%v/write", name, decode), func(b *testing.B) {
				b.SetBytes(FrameBytes)
				for b.Loop() {
					compressFrame(buffer, raw, decode)
				}
				b.ReportMetric(float64(FrameBytes)/float64(len(stored)), "ratio")
			})
			b.Run(fmt.Sprintf("%s/decoded=%v/read", name, decode), func(b *testing.B) {
				b.SetBytes(FrameBytes)
				for b.Loop() {
					if _, err := expandFrame(buffer, stored, f, FrameBytes); err != nil {
						b.Fatal(err)
					}
				}
			})
		}
	}
}
