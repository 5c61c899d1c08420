package archive

import (
	"bytes"
	"io"

	"github.com/quorumail/quorumail/protocol/mime"
)

var tnefStart = []byte("\x78\x9f\x3e\x22")

// maxTNEFBytes bounds a winmail.dat inside an archive, which has to be read into memory.
const maxTNEFBytes = 8 << 20

// tnef lists a winmail.dat that is inside an archive.
func (l *Lister) tnef(r io.Reader, depth int) {
	data, _ := io.ReadAll(io.LimitReader(r, maxTNEFBytes+1)) // a damaged file is read as far as it goes
	size := int64(len(data))
	file := &mime.Part{Type: "application", Subtype: "ms-tnef", End: size}
	st, content, err := mime.Unwrap(&mime.Structure{Root: file, Size: size}, bytes.NewReader(data), mime.UnwrapOptions{Everything: true})
	if err != nil {
		l.Cut = true
		return
	}
	l.Cut = l.Cut || st.Truncated || size > maxTNEFBytes
	st.Walk(func(p *mime.Part) {
		name := p.FileName()
		if p.BodyStart < size || p.IsMultipart() || p.Message != nil || name != "" && !l.tell(name) {
			return
		}
		body := mime.DecodeTransfer(p.Encoding, io.NewSectionReader(content, p.BodyStart, p.Size()))
		l.lookInside(name, l.showHead(name, l.unpack(body)), depth, false)
	})
}
