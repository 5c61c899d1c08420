package email

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/protocol/jmap"
)

// Draft is an Email to be created, checked against the constraints of RFC 8621 §4.6.
type Draft struct {
	header  header
	root    *draftPart
	blobIDs []string
}

// InvalidError says why an Email cannot be created. It stands for the SetError invalidProperties.
type InvalidError struct {
	Properties []string // paths such as "attachments/0/blobId"
	Reason     string   // of the first of them
}

// Error implements error.
func (e *InvalidError) Error() string { return e.Reason }

// object is a JSON object whose values are not read yet.
type object = map[string]json.RawMessage

// header is the fields that a client gave, by their names in lower case.
type header map[string]givenField

type givenField struct {
	path string // of the property
	text string // all fields of the name, with their line ends
}

// Bounds on a draft. They lie within what package mime reads.
const (
	maxParts       = 500
	maxDepth       = 20
	maxHeaderBytes = 512 << 10 // of all headers together
	maxJSONBytes   = 1 << 20   // of all but bodyValues: each level of parts holds a copy of those below it
)

// ParseDraft reads the properties of an Email to be created, and passes over mailboxIds, keywords and receivedAt. Its error is an *InvalidError.
func ParseDraft(properties map[string]json.RawMessage) (*Draft, error) {
	p := &draftParser{}
	if p.checkSize(properties); p.invalid != nil {
		return nil, p.invalid
	}
	d := &Draft{header: header{}}
	for _, name := range given(properties) {
		switch name {
		case "mailboxIds", "keywords", "receivedAt":
		case "bodyValues", "bodyStructure", "textBody", "htmlBody", "attachments":
		case "id", "blobId", "threadId", "size", "hasAttachment", "preview":
			p.refuse(name, "this property is set by the server")
		default:
			p.field(d.header, name, name, properties[name], emailHeaderProperty)
		}
	}
	p.readValues(properties["bodyValues"])
	d.root = p.body(properties)
	for _, name := range slices.Sorted(maps.Keys(d.header)) {
		if strings.HasPrefix(name, "content-") {
			p.refuse(d.header[name].path, "fields that begin with Content- belong to body parts")
		} else if other, ok := d.root.header[name]; ok {
			p.refuse(other.path, "sets the same header field as %s", d.header[name].path)
		}
	}
	if p.invalid != nil {
		return nil, p.invalid
	}
	d.blobIDs = p.blobIDs
	return d, nil
}

// BlobIDs are the blobs that the message is made of, each as often as it is used.
func (d *Draft) BlobIDs() []string { return d.blobIDs }

// draftParser goes on after a fault, so that the client hears of all.
type draftParser struct {
	values  map[string]bodyValue
	blobIDs []string
	invalid *InvalidError

	parts, textBytes, headerBytes int
}

func (p *draftParser) refuse(path, format string, args ...any) {
	if p.invalid == nil {
		p.invalid = &InvalidError{Reason: fmt.Sprintf("%.200s: ", path) + fmt.Sprintf(format, args...)}
	}
	if list := p.invalid.Properties; len(list) < jmap.MaxInvalidProperties && !slices.Contains(list, path) {
		p.invalid.Properties = append(list, path)
	}
}

func (p *draftParser) checkSize(properties object) {
	sizeBytes := 0
	for _, name := range given(properties) {
		if name == "bodyValues" {
			continue
		}
		if sizeBytes += len(name) + len(properties[name]); sizeBytes > maxJSONBytes {
			p.refuse(name, "an email cannot exceed %d bytes of JSON, excluding bodyValues", maxJSONBytes)
			return
		}
	}
}

// ok refuses the property if there is an error.
func (p *draftParser) ok(path string, err error) bool {
	if err != nil {
		p.refuse(path, "%v", err)
	}
	return err == nil
}

// field adds to a header what a property says.
func (p *draftParser) field(h header, path, name string, value json.RawMessage, parse func(string) (headerProperty, error)) {
	if name == "headers" {
		p.refuse(path, "each header field must be a property of its own")
		return
	}
	property, err := parse(name)
	if !p.ok(path, err) {
		return
	}
	if text, err := property.write(value); p.ok(path, err) {
		p.add(h, path, property.field, text)
	}
}

func (p *draftParser) add(h header, path, field, text string) {
	key := strings.ToLower(field)
	if other, ok := h[key]; ok {
		p.refuse(path, "sets the same header field as %s", other.path)
		p.refuse(other.path, "sets the same header field as %s", path)
	}
	if p.headerBytes += len(text); p.headerBytes > maxHeaderBytes {
		p.refuse(path, "the header fields exceed %d bytes", maxHeaderBytes)
	}
	h[key] = givenField{path, text}
}

func (p *draftParser) readValues(value json.RawMessage) {
	var err error
	p.values, err = decode[map[string]bodyValue](value, "an object of body values by partId")
	p.ok("bodyValues", err)
	for _, id := range slices.Sorted(maps.Keys(p.values)) {
		if p.values[id].IsTruncated {
			p.refuse("bodyValues/"+id+"/isTruncated", "must be false")
		}
		if p.values[id].IsEncodingProblem {
			p.refuse("bodyValues/"+id+"/isEncodingProblem", "must be false")
		}
	}
}

// given are the names of the properties that are not null, in order.
func given(o object) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(o)), func(name string) bool { return isNull(o[name]) })
}

func isNull(value json.RawMessage) bool { return len(value) == 0 || string(value) == "null" }

// decode reads a value, which may be absent. want says in words what it must be.
func decode[T any](value json.RawMessage, want string) (T, error) {
	var v, zero T
	if !isNull(value) && json.Unmarshal(value, &v) != nil {
		return zero, fmt.Errorf("must be %s", want)
	}
	return v, nil
}
