package bench

import (
	"bytes"
	"encoding/base64"
	"io"
	"mime"
	"mime/multipart"
	"net/mail"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/klauspost/compress/zstd"
)

func medianAndMean(sizes []int) (median, mean int) {
	slices.Sort(sizes)
	for _, s := range sizes {
		mean += s
	}
	return sizes[len(sizes)/2], mean / len(sizes)
}

func TestMixSizesAreTheSameForEverySeed(t *testing.T) {
	for seed := range uint64(50) {
		var sizes []int
		for n := range 1000 {
			sizes = append(sizes, mixSize(seed, n))
		}
		if median, mean := medianAndMean(sizes); median < 14500 || median > 15500 || mean < 138e3 || mean > 162e3 {
			t.Errorf("seed %d: median %d, mean %d; want about 15 KB and 150 KB", seed, median, mean)
		}
	}
}

func TestMixDependsOnlyOnItsArguments(t *testing.T) {
	for n := range 20 {
		m := Mix(1, n, "an@example.test")
		if !bytes.Equal(m.Data, Mix(1, n, "an@example.test").Data) {
			t.Errorf("message %d differs between two calls", n)
		}
		if bytes.Equal(m.Data, Mix(2, n, "an@example.test").Data) {
			t.Errorf("message %d is the same for two seeds", n)
		}
	}
}

func TestMixIsWellFormedAndRealistic(t *testing.T) {
	var sizes []int
	ids, content := map[string]bool{}, map[string][]byte{}
	for n := range 233 {
		m := Mix(1, n, "an@example.test")
		sizes = append(sizes, len(m.Data))
		for line := range bytes.Lines(m.Data) {
			if len(line) > 200 || !bytes.HasSuffix(line, []byte("\r\n")) {
				t.Fatalf("message %d has the line %q", n, line)
			}
		}
		parsed, err := mail.ReadMessage(bytes.NewReader(m.Data))
		if err != nil {
			t.Fatalf("message %d: %v", n, err)
		}
		if from, err := mail.ParseAddress(parsed.Header.Get("From")); err != nil || from.Address != m.From {
			t.Fatalf("message %d is from %v (%v), want %s", n, from, err, m.From)
		}
		ids[parsed.Header.Get("Message-ID")] = true
		collectParts(t, parsed.Header.Get, parsed.Body, content)
	}
	if len(ids) != len(sizes) {
		t.Errorf("%d messages have %d different ids", len(sizes), len(ids))
	}
	median, mean := medianAndMean(sizes)
	t.Logf("median %d, mean %d", median, mean)
	if median < 13500 || median > 16500 || mean < 125e3 || mean > 175e3 {
		t.Errorf("median %d, mean %d; want about 15 KB and 150 KB", median, mean)
	}
	if html := content["text/html"]; !utf8.Valid(html) || !bytes.Contains(html, []byte("hợp đồng")) || !bytes.Contains(html, []byte("invoice")) {
		t.Error("the HTML is not valid UTF-8 with Vietnamese and English words")
	}
	enc, err := zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedFastest))
	if err != nil {
		t.Fatal(err)
	}
	defer enc.Close()
	for mediaType, want := range map[string][2]float64{
		"application/pdf": {0.99, 1.05}, "image/jpeg": {0.99, 1.05}, "application/vnd.ms-excel": {2, 8}, "text/html": {3, 9},
	} {
		data := content[mediaType]
		if got := float64(len(data)) / float64(len(enc.EncodeAll(data, nil))); !(got >= want[0] && got <= want[1]) {
			t.Errorf("%s compresses %.2f times, want %v to %v", mediaType, got, want[0], want[1])
		}
	}
}

// collectParts appends the decoded leaves of a MIME entity to content, by media type.
func collectParts(t *testing.T, header func(string) string, body io.Reader, content map[string][]byte) {
	t.Helper()
	mediaType, params, err := mime.ParseMediaType(header("Content-Type"))
	if err != nil {
		t.Fatal(err)
	}
	if strings.HasPrefix(mediaType, "multipart/") {
		for r := multipart.NewReader(body, params["boundary"]); ; {
			part, err := r.NextPart() // decodes quoted-printable
			if err == io.EOF {
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			collectParts(t, part.Header.Get, part, content)
		}
	}
	if header("Content-Transfer-Encoding") == "base64" {
		body = base64.NewDecoder(base64.StdEncoding, body)
	}
	data, err := io.ReadAll(body)
	if err != nil {
		t.Fatal(err)
	}
	content[mediaType] = append(content[mediaType], data...)
}
