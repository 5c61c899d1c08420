package archive

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"io"

	"github.com/klauspost/compress/flate"
)

// A zip archive (PKWARE's APPNOTE.TXT) is a row of files, each behind a header of its own, and a directory at the end. What recipients see is the directory, and
// the headers may say something else. So names are taken from the directory, and the headers only lead to archives within.

const (
	zipBuffer = 16 << 10
	// maxDirectoryBytes is how much of the end of an archive is kept for its directory: that of ten thousand files or more.
	maxDirectoryBytes = 1 << 20
	// maxNested bounds the archives in one that are unpacked.
	maxNested = 100
	// maxEndingBytes is how much of a name tells what a file is.
	maxEndingBytes = 20
)

func (l *Lister) zip(r io.Reader, depth int) {
	end := &l.ends[depth-1]
	end.buf, end.before = end.buf[:0], 0
	if l.Head != nil {
		heads := &zipHeads{l: l}
		defer heads.scan(0)
		r = io.TeeReader(r, heads)
	}
	br := bufio.NewReaderSize(io.TeeReader(r, end), zipBuffer)
	l.nested(br, depth)
	_, _ = io.Copy(io.Discard, br) // an error of the source is kept by it
	l.directory(end)
}

// tail is a writer that keeps the end of what is written: maxDirectoryBytes or a little more.
type tail struct {
	buf    []byte
	before int64 // bytes that are not kept
}

// Write implements io.Writer.
func (t *tail) Write(p []byte) (int, error) {
	if len(t.buf) > maxDirectoryBytes+maxDirectoryBytes/4 {
		drop := len(t.buf) - maxDirectoryBytes
		t.buf, t.before = t.buf[:copy(t.buf, t.buf[drop:])], t.before+int64(drop)
	}
	t.buf = append(t.buf, p...)
	return len(p), nil
}

// Flags and methods of files.
const (
	flagEncrypted  = 1 << 0
	flagSizeBehind = 1 << 3 // the header does not know the size
	methodStored   = 0
	methodDeflated = 8
	sizeElsewhere  = 0xffffffff // in a field for large sizes
)

// nestedFile is an archive in an archive.
type nestedFile struct {
	name          string // the end of it
	flags, method uint16
	size          int64 // compressed; -1: it ends where its compression says
}

const (
	localHeaderBytes = 30
	directoryBytes   = 46
	directoryEnd     = 22
)

// nested reads up to the end, and looks into the archives that it meets.
func (l *Lister) nested(br *bufio.Reader, depth int) {
	for met := 0; met < maxNested; {
		b, err := br.Peek(zipBuffer)
		f, used := findNested(b)
		if f == nil {
			if err != nil {
				return
			}
			_, _ = br.Discard(max(used, 1)) // it is there
			continue
		}
		if _, err := io.CopyN(io.Discard, br, int64(used)); err != nil {
			return
		}
		if isArchive(f.name) || l.startsTNEF(f, br) {
			met++
			l.unzip(f, br, depth)
		}
	}
	l.Cut = true
}

// startsTNEF reports whether the file that begins here is TNEF. It consumes nothing.
func (l *Lister) startsTNEF(f *nestedFile, br *bufio.Reader) bool {
	if l.dataFiles++; l.dataFiles > MaxHeads {
		l.Cut = true
		return false
	}
	head, _ := br.Peek(zipBuffer) // an error comes again
	if f.method == methodDeflated && f.flags&flagEncrypted == 0 {
		head = l.inflateHead(head)
	}
	return bytes.HasPrefix(head, tnefStart)
}

// findNested finds the next archive in what is buffered; used is how far it has looked, or where the archive's bytes begin.
func findNested(b []byte) (f *nestedFile, used int) {
	for at := 0; ; at += len(zipStart) {
		i := bytes.Index(b[at:], zipStart)
		if i < 0 {
			return nil, max(at, len(b)-len(zipStart)+1)
		}
		at += i
		h := b[at:]
		if len(h) < localHeaderBytes {
			return nil, at
		}
		name, extra := int(binary.LittleEndian.Uint16(h[26:])), int(binary.LittleEndian.Uint16(h[28:]))
		if name > MaxNameBytes {
			continue
		}
		if len(h) < localHeaderBytes+name {
			return nil, at
		}
		// There may be millions of headers: of a long name only the end is looked at.
		ending := h[localHeaderBytes+max(0, name-maxEndingBytes) : localHeaderBytes+name]
		if !isArchive(string(ending)) && !mayBeTNEF(string(ending)) {
			continue
		}
		f := &nestedFile{string(ending), binary.LittleEndian.Uint16(h[6:]), binary.LittleEndian.Uint16(h[8:]), int64(binary.LittleEndian.Uint32(h[18:]))}
		if f.flags&flagSizeBehind != 0 || f.size == sizeElsewhere {
			f.size = -1
		}
		return f, at + localHeaderBytes + name + extra
	}
}

// unzip looks into an archive that begins here. How much it reads does not matter: the next header is searched for, wherever it stands.
func (l *Lister) unzip(f *nestedFile, br *bufio.Reader, depth int) {
	var data io.Reader = br
	if f.size >= 0 {
		data = io.LimitReader(br, f.size)
	}
	switch {
	case f.flags&flagEncrypted != 0:
		return
	case f.method == methodDeflated:
		data = flate.NewReader(data)
	case f.method != methodStored:
		l.Cut = true
		return
	}
	l.look(f.name, l.unpack(data), depth)
}

var (
	directoryStart = []byte("PK\x01\x02")
	largeEndStart  = []byte("PK\x06\x06") // the end of the directory of an archive that is large, or has very many files
)

// directory tells the names in the directory at the end. Where that is not whole, or not where it should be, it is searched for.
func (l *Lister) directory(t *tail) {
	b := t.buf
	at, found := findDirectory(t)
	l.Cut = l.Cut || !found && t.before > 0
	for {
		i := bytes.Index(b[at:], directoryStart)
		if i < 0 || len(b)-at-i < directoryBytes {
			return
		}
		h := b[at+i:]
		name, extra, comment := int(binary.LittleEndian.Uint16(h[28:])), int(binary.LittleEndian.Uint16(h[30:])), int(binary.LittleEndian.Uint16(h[32:]))
		if len(h) < directoryBytes+name+extra {
			at += i + len(directoryStart)
			continue
		}
		h = h[directoryBytes:]
		if !l.tell(zipNames(h[:min(name, MaxNameBytes)], h[name:name+extra])...) {
			return
		}
		at = min(at+i+directoryBytes+name+extra+comment, len(b))
	}
}

// findDirectory finds where the directory begins, by what stands behind it: its size, or its place if something was put before the archive.
func findDirectory(t *tail) (at int, ok bool) {
	end := bytes.LastIndex(t.buf, zipEmpty)
	if end < 0 || len(t.buf)-end < directoryEnd {
		return 0, false
	}
	size, offset := int64(binary.LittleEndian.Uint32(t.buf[end+12:])), int64(binary.LittleEndian.Uint32(t.buf[end+16:]))
	if large := bytes.LastIndex(t.buf[:end], largeEndStart); large >= 0 && end-large >= 56 && (size == sizeElsewhere || offset == sizeElsewhere) {
		size, offset, end = int64(binary.LittleEndian.Uint64(t.buf[large+40:])), int64(binary.LittleEndian.Uint64(t.buf[large+48:])), large
	}
	for _, start := range []int64{int64(end) - size, offset - t.before} {
		if start >= 0 && start <= int64(end) && (start == int64(end) || bytes.HasPrefix(t.buf[start:], directoryStart)) {
			return int(start), true
		}
	}
	return 0, false
}
