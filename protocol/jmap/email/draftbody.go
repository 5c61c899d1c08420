package email

import (
	"encoding/json"
	"slices"
	"strconv"
)

// body is the MIME tree of a draft: the client's own, or the usual one for its text, HTML and attachments,
//
//	mixed(alternative(text, related(html, pictures…)), files…)
//
// without the multiparts that would have a single child.
func (p *draftParser) body(properties object) *draftPart {
	if structure := properties["bodyStructure"]; !isNull(structure) {
		for _, name := range []string{"textBody", "htmlBody", "attachments"} {
			if !isNull(properties[name]) {
				p.refuse(name, "cannot be combined with bodyStructure")
			}
		}
		return p.part("bodyStructure", structure, place{})
	}
	text := p.only("textBody", properties["textBody"], "text/plain")
	html := p.only("htmlBody", properties["htmlBody"], "text/html")
	var files []*draftPart
	for _, a := range p.list("attachments", properties["attachments"], place{attached: true, besideHTML: len(html) > 0}) {
		if len(html) > 0 && a.cid != "" && a.disposition == "inline" {
			html = append(html, a)
		} else {
			files = append(files, a)
		}
	}
	body := wrap("alternative", slices.Concat(text, wrap("related", html)))
	switch {
	case len(files) > 0:
		return &draftPart{mediaType: "multipart/mixed", children: append(body, files...)}
	case len(body) > 0:
		return body[0]
	}
	return &draftPart{mediaType: "text/plain", charset: "utf-8"}
}

// wrap makes one part of several.
func wrap(subtype string, parts []*draftPart) []*draftPart {
	if len(parts) < 2 {
		return parts
	}
	return []*draftPart{{mediaType: "multipart/" + subtype, children: parts}}
}

// only reads textBody or htmlBody. An empty list counts as none, since that is how Email/get says so.
func (p *draftParser) only(path string, value json.RawMessage, mediaType string) []*draftPart {
	parts := p.list(path, value, place{mediaType: mediaType})
	if len(parts) > 1 || len(parts) == 1 && parts[0].mediaType != mediaType {
		p.refuse(path, "must have exactly one part, of type %s", mediaType)
	}
	return parts
}

func (p *draftParser) list(path string, value json.RawMessage, at place) []*draftPart {
	values, err := decode[[]json.RawMessage](value, "a list of body parts")
	p.ok(path, err)
	if p.parts += len(values); p.parts > maxParts || at.depth > maxDepth {
		p.refuse(path, "a message can have at most %d parts, nested at most %d levels deep", maxParts, maxDepth)
		return nil
	}
	parts := make([]*draftPart, len(values))
	for i, v := range values {
		parts[i] = p.part(path+"/"+strconv.Itoa(i), v, at)
	}
	return parts
}
