package remote

import (
	"fmt"
	"strings"

	"github.com/quorumail/quorumail/protocol/mime"
)

// decide says what becomes of a part and of those in it. RFC 1847 §2.1: what is signed must not change by a byte. nested: it is of a message within the message.
func (p *plan) decide(part *mime.Part, signed, nested bool) error {
	if err := p.decideHeader(p.headers[part], signed, nested); err != nil {
		return err
	}
	switch {
	case part.Message != nil:
		return p.decide(part.Message.Root, signed, true)
	case part.IsMultipart():
		for _, child := range part.Parts {
			if err := p.decide(child, signed || part.Type == "multipart" && part.Subtype == "signed", nested); err != nil {
				return err
			}
		}
		return nil
	}
	if err := p.decideBody(part, signed); !p.to.repair {
		return err
	}
	return nil // repairWriter takes what cannot be encoded
}

// decideHeader: long lines can be folded, and text beyond ASCII can be encoded. What is signed, and the message that another one brings, stays as it is where
// 8-bit bytes may travel.
func (p *plan) decideHeader(s *segment, signed, nested bool) error {
	if p.to.repair && len(s.raw) == 0 { // too long to hold, or of the rest beyond the parser's limits
		return nil
	}
	without := s.facts
	without.long, without.eightBit = false, false
	if !without.fits(p.to) && !p.to.repair {
		return fmt.Errorf("%w: a header contains unsupported bytes", errConvert)
	}
	s.fold = s.facts.long && !p.to.binary
	s.words = s.facts.eightBit && (!p.to.eightBit && !p.to.binary || p.to.ascii && !signed && !nested)
	if !signed {
		s.encoding = p.label(s.part.Encoding)
	}
	if err := p.changeable(s, signed); err != nil || !s.words {
		return err
	}
	if p.to.repair {
		s.raw = repairedInASCII(s.raw)
		return nil
	}
	var err error
	s.raw, err = headerInASCII(s.raw)
	return err
}

func (p *plan) changeable(s *segment, signed bool) error {
	switch {
	case !s.changes():
		return nil
	case signed && !p.to.repair:
		return fmt.Errorf("%w: it is signed", errConvert)
	case s.raw == nil && s.end > s.start:
		return fmt.Errorf("%w: a header is too long", errConvert)
	}
	return nil
}

// label is the Content-Transfer-Encoding in place of one that promises more than may come, "" if it may stay (RFC 2045 §6.2).
func (p *plan) label(encoding string) string {
	switch {
	case p.to.binary, encoding != "8bit" && encoding != "binary":
		return ""
	case !p.to.eightBit:
		return "7bit"
	case encoding == "binary":
		return "8bit"
	}
	return ""
}

// decideBody chooses an encoding for a body that does not suit.
func (p *plan) decideBody(part *mime.Part, signed bool) error {
	header, body := p.headers[part], p.bodies[part]
	if body.facts.fits(p.to) {
		return nil
	}
	if signed && !p.to.repair {
		return fmt.Errorf("%w: it is signed", errConvert)
	}
	if body.facts.bare && part.Encoding != "binary" && !p.to.repair {
		// Only binary data may hold a CR or LF alone (RFC 2045 §2.7 to §2.9). In a text nobody can tell what was meant.
		return fmt.Errorf("%w: the message has a bare CR or LF", errConvert)
	}
	if p.to.repair && len(header.raw) == 0 { // it cannot be labelled
		return nil
	}
	declared := strings.ToLower(strings.TrimSpace(mime.ParseHeader(header.raw).Get("Content-Type")))
	switch part.Encoding {
	case "base64", "quoted-printable":
		body.encoding = part.Encoding // decoded and encoded anew; the label stays
		return nil
	case "7bit", "8bit", "binary":
	default:
		if p.to.repair && !strings.Contains(part.Encoding, "uue") {
			break // readers take a label such as "8-bit" or "utf-8" for no encoding
		}
		return fmt.Errorf("%w: the message has a part in the encoding %q", errConvert, part.Encoding)
	}
	// RFC 2045 §6.4, RFC 2046 §5.2: these may not be encoded. A multipart here is one without parts.
	if strings.HasPrefix(declared, "multipart/") || strings.HasPrefix(declared, "message/") {
		return fmt.Errorf("%w: the message has a part of a type that must not be encoded", errConvert)
	}
	body.encoding = "base64"
	if part.Type == "text" {
		body.encoding = "quoted-printable"
	}
	header.encoding = body.encoding
	return p.changeable(header, signed)
}
