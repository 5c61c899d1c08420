package archive

import (
	"archive/tar"
	"io"
	"path"
	"strings"

	"github.com/klauspost/compress/gzip"
	"golang.org/x/text/encoding/charmap"
)

func (l *Lister) tar(r io.Reader, depth int) {
	for t := tar.NewReader(r); ; {
		h, err := t.Next()
		if err != nil || !l.tell(spellings([]byte(h.Name))...) {
			return
		}
		if file := l.showHead(h.Name, t); isArchive(h.Name) || mayBeTNEF(h.Name) {
			l.look(h.Name, l.unpack(file), depth) // a file with holes may be far longer than the archive
		}
	}
}

// gzip looks at what one file was compressed to. It may know the file's name.
func (l *Lister) gzip(name string, r io.Reader, depth int) {
	z, err := gzip.NewReader(r)
	if err != nil {
		return
	}
	inner := strings.TrimSuffix(name, path.Ext(name))
	if z.Name != "" {
		raw, err := charmap.ISO8859_1.NewEncoder().Bytes([]byte(z.Name)) // as it was read, byte by byte
		if err == nil && !l.tell(spellings(raw)...) {
			return
		}
	}
	l.look(inner, l.showHead(inner, l.unpack(z)), depth)
}
