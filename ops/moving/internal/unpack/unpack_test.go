package unpack

import (
	"archive/tar"
	"bufio"
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
	"github.com/ulikunitz/xz"
)

var sample = []byte(strings.Repeat("Subject: a line that compresses well\n", 3000))

func compressed(t testing.TB) map[string][]byte {
	out := map[string][]byte{}
	for name, create := range map[string]func(io.Writer) (io.WriteCloser, error){
		"gzip": func(w io.Writer) (io.WriteCloser, error) { return gzip.NewWriter(w), nil },
		"xz":   func(w io.Writer) (io.WriteCloser, error) { return xz.NewWriter(w) },
		"zstd": func(w io.Writer) (io.WriteCloser, error) { return zstd.NewWriter(w) },
		"lz4":  func(w io.Writer) (io.WriteCloser, error) { return lz4.NewWriter(w), nil },
	} {
		var b bytes.Buffer
		w, err := create(&b)
		if err != nil {
			t.Fatal(err)
		}
		w.Write(sample)
		w.Close()
		out[name] = b.Bytes()
	}
	dovecot := binary.BigEndian.AppendUint32([]byte(dovecotMagic), 64<<10)
	for chunk := range slices.Chunk(sample, 64<<10) {
		block := make([]byte, lz4.CompressBlockBound(len(chunk)))
		n, _ := lz4.CompressBlock(chunk, block, nil)
		dovecot = append(binary.BigEndian.AppendUint32(dovecot, uint32(n)), block[:n]...)
	}
	out["dovecot"] = dovecot
	return out
}

func decompress(raw []byte) ([]byte, error) {
	r, _, err := Reader(bufio.NewReader(bytes.NewReader(raw)))
	if err != nil {
		return nil, err
	}
	return io.ReadAll(io.LimitReader(r, 1<<20))
}

func TestReader(t *testing.T) {
	for name, raw := range compressed(t) {
		if got, err := decompress(raw); err != nil || !bytes.Equal(got, sample) {
			t.Errorf("%s: got %d bytes, %v", name, len(got), err)
		}
		for cut := 20; cut < len(raw); cut += 37 {
			if got, err := decompress(raw[:cut]); err == nil && !bytes.Equal(got, sample) && len(got)%(64<<10) != 0 {
				t.Errorf("%s: no error for %d of %d bytes", name, cut, len(raw))
			}
		}
	}
	if _, err := decompress([]byte(dovecotMagic + "\xff\xff\xff\xff")); err == nil {
		t.Error("a block size of 4 GiB was accepted")
	}
}

func linksArchive() []byte {
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	w.WriteHeader(&tar.Header{Name: "./a", Size: 4})
	io.WriteString(w, "text")
	w.WriteHeader(&tar.Header{Name: "hard", Typeflag: tar.TypeLink, Linkname: "a"})
	w.WriteHeader(&tar.Header{Name: "soft", Typeflag: tar.TypeSymlink, Linkname: "a"})
	w.Close()
	return b.Bytes()
}

func section(raw []byte) *io.SectionReader {
	return io.NewSectionReader(bytes.NewReader(raw), 0, int64(len(raw)))
}

func TestLinksInArchives(t *testing.T) {
	var s Scratch
	defer s.Close()
	members, err := s.Archive(t.Context(), section(linksArchive()))
	if err != nil || len(members) != 3 || members[2].Err == nil {
		t.Fatalf("members are %v, %v", members, err)
	}
	if text, _ := io.ReadAll(members[1].Data); string(text) != "text" {
		t.Errorf("the hard link has %q", text)
	}
}

func TestScratchIsBounded(t *testing.T) {
	s := Scratch{allowed: 10}
	defer s.Close()
	if _, err := s.append(t.Context(), bytes.NewReader(sample)); err == nil || !strings.Contains(err.Error(), "times as large") {
		t.Errorf("beyond the ratio: %v", err)
	}
	s.room = 10
	if _, err := s.Store(t.Context(), bytes.NewReader(sample), 1); err == nil || !strings.Contains(err.Error(), "TMPDIR") {
		t.Errorf("beyond the disk space: %v", err)
	}
}

func FuzzUnpack(f *testing.F) {
	for _, raw := range compressed(f) {
		f.Add(raw)
	}
	f.Add(linksArchive())
	f.Fuzz(func(t *testing.T, raw []byte) {
		var s Scratch
		defer s.Close()
		members, _ := s.Archive(t.Context(), section(raw))
		for _, m := range members {
			if !m.Dir && (m.Data == nil) == (m.Err == nil) {
				t.Fatalf("member %+v", m)
			}
		}
	})
}
