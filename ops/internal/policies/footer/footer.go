package footer

import (
	"errors"
	"io"
	"slices"

	"github.com/quorumail/quorumail/protocol/mime"
)

// Footer is a signature or a disclaimer in both forms. Lines of Text end in LF.
type Footer struct{ Text, HTML string }

// Outcome says whether Insert changed a message, and otherwise why not.
type Outcome string

// The outcomes.
const (
	Added      Outcome = "added"
	Present    Outcome = "already in the message"
	Protected  Outcome = "signed or encrypted"
	NoText     Outcome = "no text of the sender"
	Unreadable Outcome = "cannot be parsed"
)

// errUnreadable means that a part cannot be decoded and encoded again without loss.
var errUnreadable = errors.New("unreadable part")

// edit is a position in the decoded text of a part, or atEnd.
type edit struct {
	part *mime.Part
	at   int
}

// Insert writes the message to w with the footers that it does not yet contain. It writes nothing
// unless the outcome is Added. Its only errors are those of w and message.
func Insert(w io.Writer, message *io.SectionReader, footers ...Footer) (Outcome, error) {
	summary, err := mime.Summarize(io.NewSectionReader(message, 0, message.Size()))
	if err != nil {
		return "", err
	}
	if summary.Structure == nil || summary.Structure.Truncated {
		return Unreadable, nil
	}
	p := &plan{message: message, root: summary.Structure.Root, footers: slices.Clone(footers)}
	outcome, err := p.make()
	if errors.Is(err, errUnreadable) {
		return Unreadable, nil
	}
	if err != nil || outcome != Added {
		return outcome, err
	}
	return Added, p.write(w)
}

// plan is what Insert has found out about a message.
type plan struct {
	message *io.SectionReader
	root    *mime.Part
	footers []Footer // those that the message lacks
	edits   []edit   // in the order of the message
}

func (p *plan) make() (Outcome, error) {
	header, err := p.header(p.root)
	switch {
	case err != nil:
		return "", err
	case header.Get("DKIM-Signature") != "" || isProtected(p.root):
		return Protected, nil
	case header.Get("Resent-From") != "": // RFC 5322 §3.6.6: the text is another author's
		return NoText, nil
	}
	versions := bodyVersions(p.root)
	if len(versions) == 0 {
		return NoText, nil
	}
	if len(slices.Concat(versions...)) > maxBodyParts {
		return Unreadable, nil
	}
	for _, parts := range versions {
		if protected, err := p.examine(parts, isResponse(header)); err != nil || protected {
			return Protected, err
		}
	}
	if len(p.footers) == 0 {
		return Present, nil
	}
	return Added, nil
}

// examine chooses the position in one version of the body, and drops the footers that it contains.
func (p *plan) examine(parts []*mime.Part, response bool) (inlinePGP bool, _ error) {
	var chosen edit
	quoteFound := false
	for _, part := range parts {
		text, err := p.decode(part)
		if err != nil {
			return false, err
		}
		doc := text.document()
		if doc.hasInlinePGP() {
			return true, nil
		}
		p.footers = slices.DeleteFunc(p.footers, newIndex(doc.lines).contains)
		if !quoteFound {
			chosen.part = part
			chosen.at, quoteFound = doc.position(response)
		}
	}
	p.edits = append(p.edits, chosen)
	return false, nil
}

// isResponse reports whether a header is that of a reply or a forward.
func isResponse(h mime.Header) bool {
	_, prefixed := mime.BaseSubject(mime.DecodeHeader(h.Get("Subject")))
	return prefixed || h.Get("In-Reply-To") != "" || h.Get("References") != ""
}

func (p *plan) section(from, to int64) *io.SectionReader {
	return io.NewSectionReader(p.message, from, to-from)
}

// header reads the header of a part. The parser has bounded its size.
func (p *plan) header(part *mime.Part) (mime.Header, error) {
	raw, err := io.ReadAll(p.section(part.HeaderStart, part.BodyStart))
	return mime.ParseHeader(raw), err
}
