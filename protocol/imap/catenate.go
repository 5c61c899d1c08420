package imap

import (
	"errors"
	"io"
	"strings"
)

// CatenatePart is one part of a catenated message (RFC 4469 §3): a URL, or text from the client.
type CatenatePart struct {
	URL string // as the client wrote it, if Text is nil

	// Text streams a literal, like AppendMessage.Body.
	Text   io.Reader
	Size   int64 // of Text
	Binary bool  // Text was sent as literal8
}

// NextPart returns the next part of the catenated message that NextAppend returned, or io.EOF after
// its last part. The previous part must have been read to its end. Other errors are as for NextAppend.
func (r *Reader) NextPart() (*CatenatePart, error) {
	item, err := r.nextItem()
	switch {
	case err == io.EOF:
		return nil, io.ErrClosedPipe // the message is incomplete, and must not look finished
	case err != nil:
		return nil, err
	}
	switch lit := r.append.lit; item.kind {
	case itemURL:
		return &CatenatePart{URL: item.url}, nil
	case itemURLLiteral:
		return r.readURL(item)
	case itemText:
		return &CatenatePart{Text: r.openLiteral(item), Size: lit.size, Binary: lit.binary && !item.utf8}, nil
	case itemListEnd:
		return nil, io.EOF
	}
	return nil, errors.New("imap: NextPart was called outside a catenated message")
}

// readURL reads a URL that the client sends as a literal.
func (r *Reader) readURL(item appendItem) (*CatenatePart, error) {
	if st := r.append; st.lit.size > maxURLBytes {
		return nil, &RefusedError{Tag: st.tag, Name: st.name, Code: CodeTooBig, Text: "URL too long"}
	}
	url, err := io.ReadAll(r.openLiteral(item))
	if err != nil {
		return nil, err
	}
	return &CatenatePart{URL: string(url)}, nil
}

// catenatedBody is the Body of a catenated message. It keeps a caller that does not know CATENATE
// from storing an empty message.
type catenatedBody struct{}

func (catenatedBody) Read([]byte) (int, error) {
	return 0, errors.New("imap: a catenated message must be read with NextPart")
}

// catenatePart parses a cat-part (RFC 4469 §5, RFC 6855 §4).
func (p *parser) catenatePart() {
	word := p.keyword()
	p.sp()
	item := appendItem{kind: itemText, utf8: word == "UTF8"}
	switch {
	case word == "TEXT":
		p.literalHeader()
	case word == "UTF8":
		p.expect('(')
		p.literalHeader()
	case word == "URL" && p.peek() == '{':
		item.kind = itemURLLiteral
		p.literalHeader()
	case word == "URL":
		item.kind, item.url = itemURL, p.url()
	default:
		p.fail("TEXT or URL expected")
	}
	p.items = append(p.items, item)
}

// CodeBadURL is [BADURL url] (RFC 4469 §4.1). Bytes that a response code cannot hold are
// percent-encoded.
func CodeBadURL(url string) Code {
	if url == "" {
		url = `""`
	}
	var b strings.Builder
	for _, c := range []byte(url[:min(len(url), maxURLBytes)]) {
		if c < ' ' || c > '~' || c == ']' {
			b.WriteString(percentEncode(string([]byte{c})))
		} else {
			b.WriteByte(c)
		}
	}
	return Code("BADURL " + b.String())
}
