package remote

import (
	"strings"

	"github.com/quorumail/quorumail/internal/compose"
	"github.com/quorumail/quorumail/protocol/mime"
)

// rewrite makes a header with the label that its segment is to have.
func (p *plan) rewrite(s *segment) []byte {
	fields := mime.ParseHeader(s.raw)
	var out []byte
	rest, labelled := s.raw, s.encoding == ""
	for _, f := range fields {
		rest = rest[len(f.Raw):]
		if s.encoding == "" || !strings.EqualFold(f.Name, "Content-Transfer-Encoding") {
			if !p.to.binary {
				f.Raw = foldField(f, p.to.repair)
			}
			out = append(out, f.Raw...)
		} else if !labelled { // the first counts, and further ones go
			out, labelled = append(out, compose.Content("", s.encoding)...), true
		}
	}
	if !labelled {
		out = append(ended(out), compose.Content("", s.encoding)...)
	}
	if s.encoding == "quoted-printable" || s.encoding == "base64" {
		out = append(out, p.added(s, fields)...)
	}
	return append(out, rest...)
}

// ended completes a last line without end.
func ended(b []byte) []byte {
	if len(b) > 0 && b[len(b)-1] != '\n' {
		return append(b, "\r\n"...)
	}
	return b
}

// added are the fields without which the label would mean nothing: in a message that knew nothing of MIME. RFC 1428 §3 names the charset.
func (p *plan) added(s *segment, fields mime.Header) (out string) {
	if body := p.bodies[s.part]; body != nil && body.facts.eightBit && fields.Get("Content-Type") == "" && s.part.Type == "text" {
		out += compose.Content("text/plain; charset=unknown-8bit", "")
	}
	if s.root && fields.Get("MIME-Version") == "" {
		out += compose.Version
	}
	return out
}
