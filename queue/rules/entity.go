package rules

import (
	"io"
	"strings"

	"github.com/quorumail/quorumail/internal/compose"
	"github.com/quorumail/quorumail/internal/plaintext"
	"github.com/quorumail/quorumail/protocol/mime"
)

// parseEntity reads the text of "vacation :mime" for the composer, because scripts contain long
// lines and unlabelled UTF-8. Only MIME fields are kept, so the text cannot add a second From.
func parseEntity(entity string) compose.Part {
	if !strings.Contains("\r\n"+entity, "\r\n\r\n") {
		return compose.PlainText(strings.TrimSpace(entity) + "\n")
	}
	entity = strings.TrimSuffix(entity, "\r\n") + "\r\n"
	structure, _, _ := mime.ScanStructure(strings.NewReader(entity)) // only reading can fail
	return entityPart(entity, structure.Root)
}

func entityPart(entity string, p *mime.Part) compose.Part {
	content := entity[p.BodyStart:p.End]
	out := compose.Part{Type: p.Type + "/" + p.Subtype + parameters(p.Params), Header: compose.Field("Content-ID", p.ID) +
		compose.Field("Content-Language", strings.Join(p.Language, ", ")) + compose.Field("Content-Location", p.Location)}
	if p.Type == "text" && !plaintext.IsASCII(content) { // a script is in UTF-8 (RFC 5228 §2.1)
		out.Type += "; charset=utf-8"
	} else {
		out.Type += compose.Param("charset", p.Param("charset"))
	}
	if p.Description != "" {
		out.Header += compose.Text("Content-Description", mime.DecodeHeader(p.Description))
	}
	if p.Disposition != "" {
		out.Header += compose.Field("Content-Disposition", p.Disposition+parameters(p.DispositionParams))
	}
	for _, child := range p.Parts {
		out.Parts = append(out.Parts, entityPart(entity, child))
	}
	if !p.IsMultipart() {
		out.Open = func() (io.ReadCloser, error) {
			return io.NopCloser(mime.DecodeTransfer(p.Encoding, strings.NewReader(content))), nil
		}
		if p.Encoding == compose.Base64 || p.Type != "text" {
			out.Encoding = compose.Base64
		}
	}
	return out
}

func parameters(params []mime.Param) (text string) {
	for _, p := range params {
		if p.Name != "boundary" && p.Name != "charset" {
			text += compose.Param(p.Name, mime.DecodeHeader(p.Value))
		}
	}
	return text
}
