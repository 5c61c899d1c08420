package email

import (
	"bytes"
	"cmp"
	"io"
	"sync"

	"github.com/quorumail/quorumail/protocol/mime"
)

// bodyPart makes an EmailBodyPart (RFC 8621 §4.1.4). A multipart has its subParts whether they were asked for or not: they are not among the
// default properties, and bodyStructure says nothing without them.
func (r *reader) bodyPart(p *part) map[string]any {
	if p.object != nil || r.err != nil {
		r.charge(encodingFactor * p.jsonBytes) // the part is in several lists
		return p.object
	}
	p.object = make(map[string]any, len(r.ofParts))
	header := sync.OnceValue(func() mime.Header { return r.headerAt(p.HeaderStart, p.BodyStart) })
	for _, want := range r.ofParts {
		switch {
		case want.header != nil:
			p.object[want.name] = want.header.read(header(), &r.partFields)
		case want.name == "headers":
			p.object[want.name] = rawFields(header(), &r.partFields)
		default:
			p.object[want.name] = r.partProperty(p, want.name)
		}
		p.jsonBytes += int64(len(want.name)) + jsonBytes(p.object[want.name])
	}
	r.charge(propertyBytes*int64(len(r.ofParts)) + encodingFactor*p.jsonBytes)
	if p.IsMultipart() {
		p.object["subParts"] = r.bodyParts(p.children)
	}
	return p.object
}

func (r *reader) bodyParts(parts []*part) []map[string]any {
	list := make([]map[string]any, len(parts))
	for i, p := range parts {
		list[i] = r.bodyPart(p)
	}
	return list
}

func (r *reader) partProperty(p *part, name string) any {
	switch name {
	case "partId":
		if !p.IsMultipart() {
			return p.id()
		}
	case "blobId":
		if !p.IsMultipart() {
			return r.BlobID(p.path)
		}
	case "size":
		return r.decodedSize(p.Part)
	case "name":
		return orNull(cleanText(p.FileName()))
	case "type":
		return p.Type + "/" + p.Subtype
	case "charset":
		if p.Type == "text" {
			return cmp.Or(p.Param("charset"), "us-ascii")
		}
		return orNull(p.Param("charset"))
	case "disposition":
		return orNull(p.Disposition)
	case "cid":
		if ids := messageIDs("<" + p.ID + ">"); len(ids) > 0 { // some senders forget the brackets
			return ids[0]
		}
	case "language":
		return p.Language
	case "location":
		return orNull(p.Location)
	}
	return nil
}

// decodedSize is the size of the part's blob.
func (r *reader) decodedSize(p *mime.Part) int64 {
	switch {
	case p.IsMultipart():
		return 0
	case p.Encoding != "base64" && p.Encoding != "quoted-printable":
		return p.Size()
	case p.Encoding == "base64" && p.Size() > 64*sampleBytes:
		if n, ok := r.regularBase64Size(p); ok {
			return n
		}
	}
	n, err := io.Copy(io.Discard, r.content(p))
	r.fail(err)
	return n
}

// sampleBytes is how much is read at most at each end of a large part to find its size.
const sampleBytes = 1024

// regularBase64Size spares who opens a message the decoding of all its attachments. Encoders make all lines but the last equally long; the
// part's numbers of bytes and lines show whether this one did.
func (r *reader) regularBase64Size(p *mime.Part) (int64, bool) {
	decoded := func(b []byte) int64 { return int64(len(r.readAll(mime.DecodeTransfer("base64", bytes.NewReader(b))))) }
	head := r.readAll(r.section(p.BodyStart, p.BodyStart+sampleBytes/2))
	line := head[:bytes.IndexByte(head, '\n')+1]
	_, tail, cut := bytes.Cut(r.readAll(r.section(p.End-sampleBytes, p.End)), []byte("\n"))
	before := p.Lines
	for range bytes.Lines(tail) {
		before--
	}
	each := decoded(line)
	regular := cut && each*4 == int64(len(bytes.TrimSpace(line)))*3 && each%3 == 0 && before*int64(len(line))+int64(len(tail)) == p.Size()
	return before*each + decoded(tail), regular
}
