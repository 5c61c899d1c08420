package archive

import (
	"bytes"
	"cmp"
	"io"
	"path"
	"strings"
)

// Limits on what one Lister looks at.
const (
	// MaxNames bounds the names that are told.
	MaxNames = 100_000
	// MaxNameBytes bounds a name: no system could make a file of a longer path.
	MaxNameBytes = 4096
	// MaxUnpackedBytes bounds what is unpacked to look into archives within archives, and into what gzip compressed.
	MaxUnpackedBytes = 64 << 20
	// MaxDepth bounds how deep archives nest.
	MaxDepth = 4
)

// Lister tells the names of files in archives, those of one message for instance: its limits are for all of them together. It is for one goroutine.
type Lister struct {
	// Found is called for each name, with the folders that it is in. Where nothing says in which characters a name is written, it is called for each way to
	// read it. With an error the look ends, and List returns it.
	Found func(name string) error
	// Head, unless nil, is called with the first HeadBytes of each file that can be unpacked. They are good until it returns. Errors count as those of Found.
	Head func(name string, head []byte) error
	// Cut tells that the limits left something out.
	Cut bool

	err       error // of Found
	told      int
	heads     int
	dataFiles int       // unpacked only to see whether they are TNEF
	inflater  io.Reader // of heads
	unpacked  int64
	ends      [MaxDepth]tail // of the archives that are open, one in another
}

// List looks at a file of the given name; one that is no archive has no names. Its errors are those of Found and of r.
func (l *Lister) List(name string, r io.Reader) error {
	s := &source{r: r, l: l}
	l.look(name, s, 0)
	return cmp.Or(l.err, s.err)
}

// source is the file that is looked at. To whoever reads an archive, a source that fails and one that is cut off are the same; so it keeps its error.
type source struct {
	r   io.Reader
	l   *Lister
	err error
}

// Read implements io.Reader. It ends when Found wants no more.
func (s *source) Read(p []byte) (int, error) {
	if s.l.err != nil {
		return 0, s.l.err
	}
	n, err := s.r.Read(p)
	if err != nil && err != io.EOF {
		s.err = err
	}
	return n, err
}

// tell passes on a name, in all the ways to read it. False: it is enough.
func (l *Lister) tell(names ...string) bool {
	for _, name := range names {
		if l.err != nil {
			return false
		}
		if l.told == MaxNames {
			l.Cut = true
			return false
		}
		l.told++
		if l.err = l.Found(name); l.err != nil {
			return false
		}
	}
	return true
}

// The first bytes of archives. That of tar stands behind the name of its first file.
var (
	zipStart  = []byte("PK\x03\x04")
	zipEmpty  = []byte("PK\x05\x06")
	zipPiece  = []byte("PK\x07\x08") // of one that was divided
	gzipStart = []byte("\x1f\x8b")
	rar4Start = []byte("Rar!\x1a\x07\x00")
	rar5Start = []byte("Rar!\x1a\x07\x01\x00")
	tarStart  = []byte("ustar")
)

const tarStartAt = 257

// look finds out by its first bytes what a file is. That of a zip archive may stand behind others, which its readers pass over: there the name counts.
func (l *Lister) look(name string, r io.Reader, depth int) {
	l.lookInside(name, r, depth, depth > 0)
}

// lookInside is look. withTNEF is false where mime.Unwrap has opened winmail.dat already.
func (l *Lister) lookInside(name string, r io.Reader, depth int, withTNEF bool) {
	if isDocument(name) {
		return
	}
	start := make([]byte, tarStartAt+len(tarStart))
	n, _ := io.ReadFull(r, start) // an error comes again
	start = start[:n]
	var list func(io.Reader, int)
	switch {
	case bytes.HasPrefix(start, gzipStart):
		list = func(r io.Reader, depth int) { l.gzip(name, r, depth) }
	case withTNEF && bytes.HasPrefix(start, tnefStart):
		list = l.tnef
	case bytes.HasPrefix(start, rar4Start):
		list = l.rar4
	case bytes.HasPrefix(start, rar5Start):
		list = l.rar5
	case bytes.HasSuffix(start, tarStart) && n == tarStartAt+len(tarStart):
		list = l.tar
	case bytes.HasPrefix(start, zipStart) || bytes.HasPrefix(start, zipEmpty) || bytes.HasPrefix(start, zipPiece) || extension(name) == ".zip":
		list = l.zip
	default:
		return
	}
	if depth == MaxDepth {
		l.Cut = true
		return
	}
	list(io.MultiReader(bytes.NewReader(start), r), depth+1)
}

// unpack is r, whose bytes count as unpacked.
func (l *Lister) unpack(r io.Reader) io.Reader { return &unpacked{r, l} }

type unpacked struct {
	r io.Reader
	l *Lister
}

// Read implements io.Reader. It ends when enough was unpacked.
func (u *unpacked) Read(p []byte) (int, error) {
	left := MaxUnpackedBytes - u.l.unpacked
	if left <= 0 {
		u.l.Cut = true
		return 0, io.EOF
	}
	n, err := u.r.Read(p[:min(int64(len(p)), left)])
	u.l.unpacked += int64(n)
	return n, err
}

// extension is the ending by which systems know what a file is, with its dot. Windows takes no notice of dots and blanks behind it.
func extension(name string) string { return path.Ext(strings.ToLower(strings.TrimRight(name, ". "))) }

// isArchive tells whether a file within an archive is worth to be unpacked.
func isArchive(name string) bool {
	switch extension(name) {
	case ".zip", ".rar", ".tar", ".tgz", ".gz", ".tnef", ".tnf":
		return true
	}
	return false
}

// mayBeTNEF reports whether a file has the extension of winmail.dat, which many other files share.
func mayBeTNEF(name string) bool { return extension(name) == ".dat" }

// isDocument: zip archives that are opened as something else.
func isDocument(name string) bool {
	switch extension(name) {
	case ".docx", ".docm", ".dotx", ".dotm", ".xlsx", ".xlsm", ".xlsb", ".xltx", ".xltm", ".xlam", ".pptx", ".pptm", ".potx", ".potm", ".ppsx", ".ppsm", ".ppam", ".vsdx", ".vsdm",
		".odt", ".ott", ".ods", ".ots", ".odp", ".otp", ".odg", ".odf", ".odb", ".pages", ".numbers", ".key", ".epub", ".oxps", ".xps", ".kmz", ".jar", ".apk", ".aab", ".ipa", ".xpi":
		return true
	}
	return false
}
