package bench

import (
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"testing"
)

func attachedFiles(t *testing.T, m Mail) (files [][]byte) {
	for _, part := range bytes.Split(m.Data, []byte("Encoding: base64\r\n\r\n"))[1:] {
		encoded, _, _ := bytes.Cut(part, []byte("--"))
		file, err := base64.StdEncoding.AppendDecode(nil, encoded)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, file)
	}
	return files
}

func TestSeriesRepeatsNoBodyAndNoFile(t *testing.T) {
	const originals = 60
	series, seen := NewSeries(1, originals), map[[sha256.Size]byte]bool{}
	for n := range 2 * originals {
		var signed []byte
		m := series.Mail(n, "a@example.test", func(_ string, _, bodySum []byte) []byte { signed = bodySum; return nil })
		_, body, _ := bytes.Cut(m.Data, []byte("\r\n\r\n"))
		if sum := sha256.Sum256(body); !bytes.Equal(sum[:], signed) {
			t.Errorf("message %d: the signed digest is not that of the body", n)
		}
		for _, blank := range []string{"\t", "  ", " \r\n"} {
			if bytes.Contains(body, []byte(blank)) {
				t.Errorf("message %d is not in canonical form: it has %q", n, blank)
			}
		}
		for i, content := range append(attachedFiles(t, m), body) {
			sum := sha256.Sum256(content)
			if seen[sum] {
				t.Errorf("message %d: part %d was sent before", n, i)
			}
			seen[sum] = true
		}
	}
	if len(seen) <= 2*originals {
		t.Error("no message has an attachment")
	}
}

func TestDocumentAsPictureHasTheSameBytes(t *testing.T) {
	word := attachedFiles(t, Document(1, 0, "a@example.test", 12000, false))[0]
	picture := attachedFiles(t, Document(1, 0, "a@example.test", 12000, true))[0]
	if rest, ok := bytes.CutPrefix(picture, []byte(jpegHeader)); !ok || !bytes.Equal(rest, word[len(jpegHeader):]) {
		t.Error("the picture is not the Word file with the header of a JPEG")
	}
}
