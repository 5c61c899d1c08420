package email

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/compose"
	"github.com/quorumail/quorumail/protocol/mime"
)

// draftPart is an EmailBodyPart to be written. It has children, a blob or text.
type draftPart struct {
	mediaType, charset, name string
	params                   []mime.Param // of Content-Type, besides charset, name and boundary
	disposition, cid         string
	header                   header // all fields but Content-Type and Content-Transfer-Encoding

	children []*draftPart
	blobID   string
	text     string
}

// place is where a part stands in a draft, which decides what it is unless it says so.
type place struct {
	mediaType            string
	attached, besideHTML bool
	depth                int
}

// maxParameterBytes bounds a file name or another parameter, so that its pieces are fewer than mime.MaxParams.
const maxParameterBytes = 800

const maxParameterNameBytes = 38 // half a line

func (p *draftParser) part(path string, value json.RawMessage, at place) *draftPart {
	o, err := decode[object](value, "a body part")
	p.ok(path, err)
	p.dropCopiedPartID(o, at)
	d := &draftPart{header: header{}}
	for _, name := range given(o) {
		if name == "headers" || !slices.Contains(partProperties, name) {
			p.field(d.header, path+"/"+name, name, o[name], parseHeaderProperty)
		}
	}
	if f, ok := d.header["content-transfer-encoding"]; ok {
		p.refuse(f.path, "the server chooses the transfer encoding")
	}
	d.name, d.charset, d.blobID = oneLine(p.text(path, o, "name")), p.token(path, o, "charset"), p.text(path, o, "blobId")
	p.contentType(d, path, o, at)
	if strings.HasPrefix(d.mediaType, "multipart/") {
		p.multipart(d, path, o, at)
	} else {
		p.leaf(d, path, o)
	}
	p.presentation(d, path, o, at)
	return d
}

// dropCopiedPartID lets the blobId win in a part that also has a partId. RFC 8621 §4.6 forbids such
// a part, but clients copy the parts of an existing email when they forward it. The old partId of
// an attachment may even be that of the new text.
func (p *draftParser) dropCopiedPartID(o object, at place) {
	id, err := decode[string](o["partId"], "a string")
	if _, hasValue := p.values[id]; err == nil && !isNull(o["blobId"]) && (at.attached || !hasValue) {
		delete(o, "partId")
	}
}

func (p *draftParser) text(path string, o object, name string) string {
	s, err := decode[string](o[name], "a string")
	if p.ok(path+"/"+name, err) && len(s) > maxParameterBytes {
		p.refuse(path+"/"+name, "exceeds %d bytes", maxParameterBytes)
		return ""
	}
	return s
}

func (p *draftParser) token(path string, o object, name string) string {
	s := p.text(path, o, name)
	if s != "" && !compose.IsToken(s) {
		p.refuse(path+"/"+name, "must be a single ASCII token")
	}
	return s
}

// contentType takes parameters from the property type as well as from a Content-Type field: an invitation needs its method, a signature its protocol.
func (p *draftParser) contentType(d *draftPart, path string, o object, at place) {
	value, source := p.text(path, o, "type"), path+"/type"
	if f := d.header["content-type"]; f.text != "" {
		if value != "" {
			p.refuse(f.path, "sets the same header field as %s", source)
		}
		value, source = mime.ParseHeader([]byte(f.text)).Get("content-type"), f.path
	}
	delete(d.header, "content-type")
	mediaType, params := mime.ParseValue(cmp.Or(value, at.mediaType, defaultType(o)))
	if major, minor, _ := strings.Cut(mediaType, "/"); !compose.IsToken(major) || !compose.IsToken(minor) {
		p.refuse(source, "%.80q is not a valid media type, such as image/png", value)
	}
	d.mediaType = mediaType
	for _, q := range params {
		switch {
		case !compose.IsToken(q.Name) || len(q.Name) > maxParameterNameBytes || len(q.Value) > maxParameterBytes:
			p.refuse(source, "parameter %.80q is malformed or too long", q.Name)
		case q.Name == "charset":
			d.charset = cmp.Or(d.charset, q.Value)
		case q.Name == "name":
			d.name = cmp.Or(d.name, oneLine(mime.DecodeHeader(q.Value)))
		case q.Name != "boundary":
			d.params = append(d.params, q)
		}
	}
}

func defaultType(o object) string {
	switch {
	case !isNull(o["partId"]):
		return "text/plain"
	case isNull(o["blobId"]) && !isNull(o["subParts"]):
		return "multipart/mixed"
	}
	return "application/octet-stream"
}

func (p *draftParser) multipart(d *draftPart, path string, o object, at place) {
	if d.blobID != "" && isNull(o["subParts"]) && isNull(o["partId"]) {
		d.mediaType, d.params = "application/octet-stream", nil // browsers call a saved page (.mht) multipart/related
		p.leaf(d, path, o)
		return
	}
	p.absent(path, o, "the content of a multipart must be in subParts", "partId", "blobId")
	if d.children = p.list(path+"/subParts", o["subParts"], place{depth: at.depth + 1}); len(d.children) == 0 {
		p.refuse(path+"/subParts", "a multipart needs at least one part") // RFC 2046 §5.1.1
	}
}

func (p *draftParser) leaf(d *draftPart, path string, o object) {
	if inner, err := decode[[]json.RawMessage](o["subParts"], "a list"); err != nil || len(inner) > 0 {
		p.refuse(path+"/subParts", "only a multipart can have subParts")
	}
	if isNull(o["partId"]) {
		if d.blobID == "" {
			p.refuse(path, "partId or blobId is required")
		}
		p.blobIDs = append(p.blobIDs, d.blobID)
		return
	}
	if d.blobID != "" { // without a blob, charset and size are harmless and ignored
		p.absent(path, o, "cannot be combined with partId", "blobId", "charset", "size")
	}
	v, ok := p.values[p.text(path, o, "partId")]
	if !ok {
		p.refuse(path+"/partId", "bodyValues has no such part")
	}
	if p.textBytes += len(v.Value); p.textBytes > maxTextBytes {
		p.refuse("bodyValues", "the body values exceed %d bytes; upload them as blobs", maxTextBytes)
	}
	if d.text = v.Value; strings.HasPrefix(d.mediaType, "text/") {
		d.charset = "utf-8" // whatever charset the client gave
	}
}

func (p *draftParser) absent(path string, o object, why string, names ...string) {
	for _, name := range names {
		if !isNull(o[name]) {
			p.refuse(path+"/"+name, "%s", why)
		}
	}
}

// presentation makes the fields that say how a part is shown.
func (p *draftParser) presentation(d *draftPart, path string, o object, at place) {
	add := func(property, field, value string) {
		if text, err := structured(field, value); p.ok(path+"/"+property, err) {
			p.add(d.header, path+"/"+property, field, text)
		}
	}
	if d.cid = p.text(path, o, "cid"); d.cid != "" {
		if id, err := bracket(d.cid); p.ok(path+"/cid", err) {
			add("cid", "Content-ID", id)
		}
	}
	d.disposition = strings.ToLower(p.token(path, o, "disposition"))
	if _, raw := d.header["content-disposition"]; at.attached && d.disposition == "" && !raw {
		d.disposition = "attachment"
		if at.besideHTML && d.cid != "" {
			d.disposition = "inline"
		}
	}
	if d.disposition != "" {
		add("disposition", "Content-Disposition", d.disposition+compose.Param("filename", d.name))
	}
	if location := p.text(path, o, "location"); location != "" {
		add("location", "Content-Location", location)
	}
	tags, err := decode[[]string](o["language"], "a list of language tags")
	if slices.ContainsFunc(tags, func(tag string) bool { return !compose.IsToken(tag) }) {
		p.refuse(path+"/language", "must be a list of language tags")
	}
	if p.ok(path+"/language", err) && len(tags) > 0 {
		add("language", "Content-Language", strings.Join(tags, ", "))
	}
}
