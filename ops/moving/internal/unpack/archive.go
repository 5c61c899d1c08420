package unpack

import (
	"archive/tar"
	"archive/zip"
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"strings"
	"time"
)

// maxMembers bounds the memory for the list of an archive's files.
const maxMembers = 5_000_000

// Member is a file or directory in an archive.
type Member struct {
	Path     string // as the archive has it; separated by "/"
	Dir      bool
	Modified time.Time
	Data     *io.SectionReader // nil for a directory, or if Err is set
	Err      error             // why the file cannot be read
}

// IsArchive reports whether a file is a zip or tar archive, given its first decompressed bytes.
func IsArchive(start []byte) bool { return isZip(start) || isTar(start) }

func isZip(start []byte) bool { return bytes.HasPrefix(start, []byte("PK\x03\x04")) }

func isTar(start []byte) bool {
	_, err := tar.NewReader(bytes.NewReader(start)).Next()
	return err == nil
}

// Archive unpacks a zip archive or a tar archive, which may be compressed. With an error, it also
// returns the members before the damage.
func (s *Scratch) Archive(ctx context.Context, f *io.SectionReader) ([]Member, error) {
	s.allow(f.Size())
	r := bufio.NewReaderSize(io.NewSectionReader(f, 0, f.Size()), 64<<10)
	if start, _ := r.Peek(4); isZip(start) {
		return s.zip(ctx, f)
	}
	plain, _, err := Reader(r)
	if err != nil {
		return nil, err
	}
	return s.tar(ctx, plain)
}

var (
	errNotRegular = errors.New("not a regular file; links are not followed")
	errTooMany    = fmt.Errorf("the archive has more than %d files; extract it yourself", maxMembers)
)

func (s *Scratch) tar(ctx context.Context, in io.Reader) (members []Member, err error) {
	stored := map[string]*io.SectionReader{}
	for r := tar.NewReader(in); len(members) < maxMembers; {
		h, err := r.Next()
		if err == io.EOF { // a checksum comes after the end of the archive
			_, err = io.Copy(io.Discard, io.LimitReader(in, baseAllowance))
			return members, err
		}
		if err != nil {
			return members, err
		}
		m := Member{Path: h.Name, Modified: h.ModTime}
		switch h.Typeflag {
		case tar.TypeXGlobalHeader:
			continue
		case tar.TypeDir:
			m.Dir = true
		case tar.TypeReg, tar.TypeGNUSparse:
			if m.Data, err = s.append(ctx, r); err != nil {
				return members, fmt.Errorf("%s: %w", h.Name, err)
			}
			stored[path.Clean(h.Name)] = m.Data
		case tar.TypeLink: // Dovecot copies Maildir messages as hard links
			m.Data = stored[path.Clean(h.Linkname)]
		}
		if !m.Dir && m.Data == nil {
			m.Err = errNotRegular
		}
		members = append(members, m)
	}
	return members, errTooMany
}

func (s *Scratch) zip(ctx context.Context, f *io.SectionReader) (members []Member, err error) {
	r, err := zip.NewReader(f, f.Size())
	if err != nil {
		return nil, err
	}
	if len(r.File) > maxMembers {
		return nil, errTooMany
	}
	for _, z := range r.File {
		name := strings.ReplaceAll(z.Name, `\`, "/") // as some Windows programs write it
		m := Member{Path: name, Modified: z.Modified, Dir: strings.HasSuffix(name, "/")}
		if !m.Dir {
			m.Data, m.Err = s.zipMember(ctx, z)
		}
		if errors.Is(m.Err, errStop) {
			return members, m.Err
		}
		members = append(members, m)
	}
	return members, nil
}

func (s *Scratch) zipMember(ctx context.Context, z *zip.File) (*io.SectionReader, error) {
	const encrypted = 1
	if z.Flags&encrypted != 0 {
		return nil, errors.New("the file is protected by a password; extract the archive yourself")
	}
	if !z.Mode().IsRegular() {
		return nil, errNotRegular
	}
	r, err := z.Open()
	if err != nil {
		return nil, fmt.Errorf("%w; extract the archive yourself", err)
	}
	defer r.Close()
	return s.append(ctx, r)
}
