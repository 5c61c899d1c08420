package reports

import (
	"archive/zip"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/protocol/mime"
)

// Limits of one message.
const (
	maxMessageBytes  = 4 << 20
	maxUnpackedBytes = 10 << 20 // of all its files together
	maxFiles         = 10
)

var errTooLarge = fmt.Errorf("the report exceeds the limit of %d files or %d MiB", maxFiles, maxUnpackedBytes>>20)

// reportParts are those of a message that may be reports. Both RFCs prescribe the subject and the file's name; senders keep to one of them at least,
// and give the file any type.
func reportParts(s *mime.Summary) (parts []*mime.Part) {
	if s.Structure == nil || s.RawBytes > maxMessageBytes {
		return nil
	}
	subject, _, _ := s.Field("subject")
	announced := strings.Contains(strings.ToLower(mime.DecodeHeader(subject)), "report domain")
	s.Structure.Walk(func(p *mime.Part) {
		name := strings.ToLower(p.FileName())
		data := slices.Contains([]string{".gz", ".gzip", ".zip", ".xml", ".json"}, path.Ext(name)) || p.Type == "application" || p.Subtype == "xml"
		if data && (announced || strings.Count(name, "!") >= 3 || strings.HasPrefix(p.Subtype, "tlsrpt")) {
			parts = append(parts, p)
		}
	})
	return parts[:min(len(parts), maxFiles)]
}

// unpacker takes the files out of one message. Archives within archives stay packed.
type unpacker struct {
	files     [][]byte
	usedBytes int
}

// unpack knows a part's form by its first bytes.
func (u *unpacker) unpack(part io.Reader) error {
	raw, err := io.ReadAll(part)
	switch {
	case err != nil:
		return err
	case bytes.HasPrefix(raw, []byte("PK")):
		return u.unzip(raw)
	case bytes.HasPrefix(raw, []byte("\x1f\x8b")):
		z, err := gzip.NewReader(bytes.NewReader(raw))
		if err != nil {
			return err
		}
		z.Multistream(false) // a line end behind it is no damage
		return u.take(z)
	}
	return u.take(bytes.NewReader(raw))
}

func (u *unpacker) unzip(raw []byte) error {
	archive, err := zip.NewReader(bytes.NewReader(raw), int64(len(raw)))
	if err != nil {
		return err
	}
	for _, f := range archive.File {
		r, err := f.Open()
		if err != nil {
			return err
		}
		if err := errors.Join(u.take(r), r.Close()); err != nil {
			return err
		}
	}
	return nil
}

func (u *unpacker) take(r io.Reader) error {
	file, err := io.ReadAll(io.LimitReader(r, int64(maxUnpackedBytes-u.usedBytes+1)))
	if u.usedBytes += len(file); u.usedBytes > maxUnpackedBytes || len(u.files) == maxFiles {
		return errTooLarge
	}
	if err == nil {
		u.files = append(u.files, file)
	}
	return err
}
