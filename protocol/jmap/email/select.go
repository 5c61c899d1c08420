package email

import (
	"fmt"
	"slices"

	"github.com/quorumail/quorumail/protocol/mime"
)

// Selection is what one call of Email/get or Email/parse wants of each message. It may be used by several goroutines.
type Selection struct {
	args       Args
	properties []property
	ofParts    []property
}

// Args are the arguments of Email/get and Email/parse that are about bodies (RFC 8621 §4.2).
type Args struct {
	BodyProperties      []string `json:"bodyProperties"`
	FetchTextBodyValues bool     `json:"fetchTextBodyValues"`
	FetchHTMLBodyValues bool     `json:"fetchHTMLBodyValues"`
	FetchAllBodyValues  bool     `json:"fetchAllBodyValues"`
	MaxBodyValueBytes   uint64   `json:"maxBodyValueBytes"`
}

// property is one that was asked for, under the name that the client wrote.
type property struct {
	name   string
	header *headerProperty // nil: it is no header field
}

// DefaultProperties are those that Email/parse returns unless it is asked for others (RFC 8621 §4.9). Email/get adds what the store knows.
var DefaultProperties = []string{"messageId", "inReplyTo", "references", "sender", "from", "to", "cc", "bcc", "replyTo", "subject", "sentAt",
	"hasAttachment", "preview", "bodyValues", "textBody", "htmlBody", "attachments"}

var (
	storeProperties     = []string{"id", "blobId", "threadId", "mailboxIds", "keywords", "size", "receivedAt"}
	structureProperties = []string{"bodyStructure", "bodyValues", "textBody", "htmlBody", "attachments", "hasAttachment"}
	messageProperties   = append([]string{"headers", "preview"}, structureProperties...)

	defaultPartProperties = []string{"partId", "blobId", "size", "name", "type", "charset", "disposition", "cid", "language", "location"}
	partProperties        = append([]string{"headers", "subParts"}, defaultPartProperties...)
)

// maxProperties bounds a list of properties: a field's name has many spellings, and each would repeat its value in the answer.
const maxProperties = 100

// IsProperty tells whether an Email has a property of this name.
func IsProperty(name string) bool {
	_, err := emailHeaderProperty(name)
	return err == nil || slices.Contains(storeProperties, name) || slices.Contains(messageProperties, name)
}

// Select parses the requested properties. It skips unknown ones, and those that the store knows.
// Its error describes an invalidArguments.
func Select(properties []string, args Args) (*Selection, error) {
	if args.BodyProperties == nil {
		args.BodyProperties = defaultPartProperties
	}
	properties = slices.DeleteFunc(slices.Clone(properties), func(name string) bool { return slices.Contains(storeProperties, name) })
	s := &Selection{args: args}
	var err error
	if s.properties, err = parseProperties(properties, messageProperties, emailHeaderProperty); err != nil {
		return nil, fmt.Errorf("properties: %w", err)
	}
	if s.ofParts, err = parseProperties(args.BodyProperties, partProperties, parseHeaderProperty); err != nil {
		return nil, fmt.Errorf("bodyProperties: %w", err)
	}
	return s, nil
}

func parseProperties(names, plain []string, parse func(string) (headerProperty, error)) ([]property, error) {
	if len(names) > maxProperties {
		return nil, fmt.Errorf("%d requested, the limit is %d", len(names), maxProperties)
	}
	var list []property
	for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
		p := property{name: name}
		if !slices.Contains(plain, name) {
			header, err := parse(name)
			if err != nil {
				continue
			}
			p.header = &header
		}
		list = append(list, p)
	}
	return list, nil
}

// NeedsStructureOf is NeedsStructure for a message whose summary has been read without its
// structure. A message without a stored preview may have one inside a wrapper.
func (s *Selection) NeedsStructureOf(head *mime.Summary) bool {
	wantsPreview := slices.ContainsFunc(s.properties, func(p property) bool { return p.name == "preview" })
	return s.NeedsStructure() || wantsPreview && head.Preview == "" && !head.StructureOmitted
}

// Empty tells whether nothing of the message itself is wanted.
func (s *Selection) Empty() bool { return len(s.properties) == 0 }

// NeedsStructure tells whether Read looks at the summary's structure. If not, mime.UnmarshalHead is enough.
func (s *Selection) NeedsStructure() bool {
	return slices.ContainsFunc(s.properties, func(p property) bool { return slices.Contains(structureProperties, p.name) })
}
