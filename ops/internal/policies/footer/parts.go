package footer

import (
	"slices"

	"github.com/quorumail/quorumail/protocol/mime"
)

// maxBodyParts bounds the parts that are decoded for one message.
const maxBodyParts = 32

// isProtected reports whether a part is or contains signed or encrypted content (RFC 1847 §2,
// RFC 8551 §3.2, RFC 3156 §4). Attached files and messages do not count, because they are not changed.
func isProtected(p *mime.Part) bool {
	switch p.Type + "/" + p.Subtype {
	case "multipart/signed", "multipart/encrypted", "application/pkcs7-mime", "application/x-pkcs7-mime", "application/pgp-encrypted":
		return true
	}
	return slices.ContainsFunc(p.Parts, func(child *mime.Part) bool { return !isAttachment(child) && isProtected(child) })
}

// isAttachment reports whether bodyVersions ignores a part because it is an attached file.
func isAttachment(p *mime.Part) bool {
	return p.Disposition == "attachment" || !p.IsMultipart() && p.FileName() != ""
}

// bodyVersions returns the versions of the author's text, such as plain text and HTML. A version
// has several parts if attachments interrupt it.
func bodyVersions(p *mime.Part) (versions [][]*mime.Part) {
	switch {
	case isBodyText(p):
		return [][]*mime.Part{{p}}
	case !p.IsMultipart() || p.Disposition == "attachment":
		return nil
	}
	switch p.Subtype {
	case "alternative": // RFC 2046 §5.1.4: the reader sees only one, so each needs the footer
		for _, child := range p.Parts {
			versions = append(versions, bodyVersions(child)...)
		}
	case "related": // RFC 2387 §3.2: the root is the first part, unless start names another
		start := p.Param("start")
		root := slices.IndexFunc(p.Parts, func(child *mime.Part) bool { return start != "" && child.ID == start })
		versions = bodyVersions(p.Parts[max(root, 0)])
	case "mixed":
		versions = mixedVersions(p.Parts)
	}
	return versions
}

// mixedVersions returns the first body among the parts. Apple Mail ends the text part at each
// attachment and continues in a new one, so such parts belong to the body too.
func mixedVersions(parts []*mime.Part) [][]*mime.Part {
	for i, first := range parts {
		versions := bodyVersions(first)
		if len(versions) == 0 {
			continue
		}
		for j := i + 2; j < len(parts) && !first.IsMultipart(); j++ {
			next := parts[j]
			if isBodyText(next) && next.Subtype == first.Subtype && next.ID+next.Description == "" && !isBodyText(parts[j-1]) {
				versions[0] = append(versions[0], next)
			}
		}
		return versions
	}
	return nil
}

func isBodyText(p *mime.Part) bool {
	return p.Type == "text" && (p.Subtype == "plain" || p.Subtype == "html") && !isAttachment(p)
}
