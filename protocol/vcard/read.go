package vcard

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/google/uuid"

	"github.com/quorumail/quorumail/internal/lazy"
	"github.com/quorumail/quorumail/protocol/textfile"
)

// Limits for one file.
const (
	MaxBytes      = 20 << 20
	MaxCards      = 10_000
	maxProperties = 150_000
	// The text of the cards may exceed three times the file's size, which a charset can explain, by
	// this much. Headings and the names of groups are repeated for each card, and labels for each entry.
	maxRepeatedBytes = 8 << 20
	// Photos must fit into a card, and leave room for the other cards of an account.
	maxPhotoBytes  = 200 << 10
	maxPhotosBytes = 6 << 20
)

// Problem says why a file cannot be read.
type Problem struct {
	// Code is "encoding", "format", "quote", "incomplete" or "tooLarge".
	Code string `json:"code"`
	Line int    `json:"line,omitempty"` // from 1
}

// Error implements error.
func (p *Problem) Error() string {
	return fmt.Sprintf("cannot read contacts: %s, line %d", p.Code, p.Line)
}

// File is the content of a vCard or CSV file.
type File struct {
	Cards         []*Card // without group cards
	OmittedPhotos int
	Warnings      []Warning

	properties, photoBytes  int
	textBytes, maxTextBytes int // as JSON
}

// MemoryBytes estimates the memory for the cards, and for encoding them as JSON.
func (f *File) MemoryBytes() int64 { return 4*int64(f.textBytes) + 320*int64(f.properties) }

// count adds one more copy of a text, and reports whether the file is still within its limit.
func (f *File) count(text string) bool {
	f.textBytes += len(text)
	for i := range len(text) {
		if text[i] < ' ' {
			f.textBytes += len(`\u0000`) - 1
		}
	}
	return f.textBytes <= f.maxTextBytes
}

var beginsVCard = lazy.Regexp(`(?i)(?:^|[\r\n])(?:\x{FEFF})?[ \t]*BEGIN: ?VCARD`)

// Read reads a file in any common encoding. Its error is a *Problem.
func Read(raw []byte) (*File, error) {
	isVCard := func() bool { return beginsVCard().Match(raw[:min(len(raw), 4096)]) }
	var err error
	if !isVCard() { // a vCard in single bytes may name the charset of each line
		if raw, err = decodeText(raw); err != nil {
			return nil, err
		}
	}
	f := &File{maxTextBytes: 3*len(raw) + maxRepeatedBytes}
	if isVCard() {
		f.Warnings, err = birthdayWarnings(raw), readVCards(raw, f.add)
	} else {
		err = f.readCSV(string(raw))
	}
	if err != nil {
		return nil, err
	}
	return f, f.dissolveGroups()
}

func decodeText(raw []byte) ([]byte, error) {
	if bytes.HasPrefix(raw, []byte("PK\x03\x04")) {
		return nil, &Problem{Code: "format"}
	}
	text, err := textfile.Decode(raw)
	if err != nil {
		return nil, &Problem{Code: "encoding"}
	}
	return text, nil
}

// add converts one record. A record without a UID gets one that follows from its content, so that
// importing a file twice adds nothing.
func (f *File) add(properties []property) error {
	labels := labelsOf(properties)
	for _, p := range properties {
		f.properties += p.weight()
		for name, values := range p.params {
			f.count(name + strings.Join(values, ""))
		}
		if !f.count(p.group+p.name) || !f.count(p.value) || !f.count(labels[p.group]) {
			return &Problem{Code: "tooLarge"}
		}
	}
	if f.properties > maxProperties || len(f.Cards) == MaxCards {
		return &Problem{Code: "tooLarge"}
	}
	c := toCard(properties)
	if c.FullName() == "" && len(c.Emails)+len(c.Phones)+len(c.Organizations)+len(c.Nicknames) == 0 {
		return nil
	}
	if c.UID == "" {
		c.UID = contentUID(c)
	}
	f.limitPhotos(c)
	f.Cards = append(f.Cards, c)
	return nil
}

func contentUID(c *Card) string {
	content, _ := json.Marshal(c) // it has only strings and numbers
	return uuid.NewHash(sha256.New(), uuid.Nil, content, 8).URN()
}

// weight returns how many properties p counts as. Each department or category takes as much memory
// as a property, and so do a few parameters.
func (p property) weight() int {
	n := 0
	if p.name == "ORG" || p.name == "CATEGORIES" {
		for range strings.FieldsFuncSeq(p.value, func(r rune) bool { return r == ';' || r == ',' }) {
			n++
		}
	}
	values := 0
	for _, list := range p.params {
		values += len(list)
	}
	return max(n, 1) + values/4
}

func (f *File) limitPhotos(c *Card) {
	size := 0
	for _, photo := range c.Media {
		size += len(photo.URI)
	}
	if size > maxPhotoBytes || f.photoBytes+size > maxPhotosBytes {
		f.OmittedPhotos++
		f.textBytes -= size
		c.Media, size = nil, 0
	}
	f.photoBytes += size
}

// dissolveGroups replaces the group cards with entries in their members' Groups.
func (f *File) dissolveGroups() error {
	key := func(uid string) string { return strings.TrimPrefix(strings.ToLower(uid), "urn:uuid:") } // Apple has the prefix only in groups
	byUID := map[string]*Card{}
	for _, c := range f.Cards {
		byUID[key(c.UID)] = c
	}
	for _, group := range slices.Clone(f.Cards) {
		for _, uid := range slices.Sorted(maps.Keys(group.Members)) {
			if address, ok := strings.CutPrefix(uid, "mailto:"); ok && address != "" && byUID[key(uid)] == nil {
				if err := f.add([]property{{name: "EMAIL", value: address}, {name: "UID", value: uid}}); err != nil {
					return err
				}
				byUID[key(uid)] = f.Cards[len(f.Cards)-1]
			}
			if member := byUID[key(uid)]; member != nil {
				member.Groups = append(member.Groups, group.FullName())
				f.count(group.FullName())
			}
			if f.textBytes > f.maxTextBytes {
				return &Problem{Code: "tooLarge"}
			}
		}
	}
	f.Cards = slices.DeleteFunc(f.Cards, func(c *Card) bool { return c.Kind == "group" })
	return nil
}
