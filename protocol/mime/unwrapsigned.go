package mime

import (
	"io"
	"regexp"
	"strings"
	"unicode/utf8"

	"github.com/quorumail/quorumail/protocol/mime/internal/cms"
)

// isSMIME reports whether a part is labelled as a CMS object (RFC 8551 §3.10). Only the content
// tells whether it is signed or encrypted, because smime-type is optional.
func isSMIME(p *Part) bool {
	return strings.HasSuffix(p.Subtype, "pkcs7-mime") || strings.HasSuffix(strings.ToLower(p.FileName()), ".p7m")
}

// entityStart matches a header field, or the blank line after an empty header.
var entityStart = regexp.MustCompile(`^([A-Za-z][A-Za-z0-9-]*[ \t]*:|\r?\n)`)

// openSigned returns the content of an opaque-signed part, if it is one. complete reports that the
// reader has no use for the part itself.
func (u *unwrapper) openSigned(p *Part, body *io.SectionReader) (contents []*Part, complete bool) {
	signed := cms.SignedContent(body, u.chunks)
	u.chunks -= len(signed.Chunks)
	u.truncated = u.truncated || signed.Truncated
	if len(signed.Chunks) == 0 {
		return nil, false
	}
	var joined concatenation
	for _, c := range signed.Chunks {
		joined.add(body, c.Offset, c.Size)
	}
	f := file{name: p.FileName(), data: joined.section()}
	if name, ok := trimSuffixFold(f.name, ".p7m"); ok && strings.Contains(name, ".") {
		// A signed document such as invoice.pdf.p7m, whose signature the recipient may need.
		f.name, f.mediaType = name, mediaTypeOf("", name)
		return []*Part{u.addFile(f)}, false
	}
	head := make([]byte, 256)
	n, _ := f.data.ReadAt(head, 0) // ReadAt records failures
	switch head = head[:n]; {
	case entityStart.Match(head):
		return []*Part{u.addEntity(f.data)}, !signed.Damaged && !u.truncated
	case isText(head):
		f.name, f.mediaType, f.inline = "", "text/plain", true
	default:
		f.name, f.mediaType = "", octetStream
	}
	return []*Part{u.addFile(f)}, false
}

// isText reports whether the beginning of a file looks like text in UTF-8.
func isText(head []byte) bool {
	return !strings.ContainsRune(string(head), 0) && validUTF8Prefix(head)
}

// validUTF8Prefix reports whether b is UTF-8, apart from a character that is cut off at its end.
func validUTF8Prefix(b []byte) bool {
	for len(b) > 0 && utf8.FullRune(b) {
		r, n := utf8.DecodeRune(b)
		if r == utf8.RuneError && n == 1 {
			return false
		}
		b = b[n:]
	}
	return true
}
