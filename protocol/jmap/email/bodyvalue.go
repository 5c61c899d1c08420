package email

import (
	"bytes"
	"io"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/quorumail/quorumail/internal/plaintext"
	"github.com/quorumail/quorumail/protocol/mime"
)

// bodyValue is an EmailBodyValue (RFC 8621 §4.1.4).
type bodyValue struct {
	Value             string `json:"value"`
	IsEncodingProblem bool   `json:"isEncodingProblem"`
	IsTruncated       bool   `json:"isTruncated"`
}

// maxTextBytes bounds the body values of one message together, which are held in memory. Beyond it they are truncated: their blobs have the rest.
const maxTextBytes = 16 << 20

func (r *reader) bodyValues() map[string]bodyValue {
	var parts []*part
	if r.args.FetchHTMLBodyValues {
		parts = append(parts, r.layout().html...)
	}
	if r.args.FetchTextBodyValues {
		parts = append(parts, r.layout().text...)
	}
	if r.args.FetchAllBodyValues {
		parts = append(parts, r.layout().leaves...)
	}
	values, left := map[string]bodyValue{}, maxTextBytes
	for _, p := range parts {
		id := p.id()
		if _, done := values[id]; done || p.Type != "text" {
			continue
		}
		limit := left
		if asked := r.args.MaxBodyValueBytes; asked > 0 {
			limit = int(min(asked, uint64(left)))
		}
		values[id] = r.bodyValue(p.Part, limit)
		r.charge(4*propertyBytes + encodingFactor*jsonBytes(values[id].Value))
		left -= len(values[id].Value)
	}
	return values
}

func (r *reader) bodyValue(p *mime.Part, limitBytes int) bodyValue {
	scratch := r.Memory.Scratch()
	defer scratch.Release()
	// The source, the decoded text and the value, each in a buffer that grows.
	if r.fail(scratch.Need(6 * min(p.Size(), 2*int64(limitBytes)))); r.err != nil {
		return bodyValue{}
	}
	// Line ends shrink to a half, and one character more shows that the text goes on.
	var source bytes.Buffer
	decoder, charset := mime.DecodeText(p, io.TeeReader(r.content(p), &source))
	text := r.readAll(io.LimitReader(decoder, 2*int64(limitBytes+utf8.UTFMax)))
	v := bodyValue{Value: strings.ReplaceAll(string(text), "\r\n", "\n"), IsEncodingProblem: encodingProblem(p, charset, source.Bytes(), text)}
	if len(v.Value) > limitBytes {
		// A copy, so that the rest of the text can be freed.
		v.Value, v.IsTruncated = strings.Clone(truncate(v.Value, limitBytes, p.Subtype == "html")), true
	}
	return v
}

// encodingProblem tells whether text, which was decoded from the beginning of source, is a guess.
func encodingProblem(p *mime.Part, charset string, source, text []byte) bool {
	if !slices.Contains([]string{"7bit", "8bit", "binary", "base64", "quoted-printable"}, p.Encoding) {
		return true
	}
	if charset == "utf-8" {
		return !bytes.HasPrefix(source, text)
	}
	return !mime.KnownCharset(charset) || bytes.Contains(text, []byte("\uFFFD"))
}

// truncate cuts a longer text between two characters, and HTML outside of a tag (RFC 8621 §4.2).
func truncate(text string, n int, html bool) string {
	text = plaintext.Truncate(text, n)
	if open := strings.LastIndexByte(text, '<'); html && open > strings.LastIndexByte(text, '>') {
		return text[:open]
	}
	return text
}
