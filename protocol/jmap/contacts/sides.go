package contacts

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/vcard"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
)

// indexKind is the kind of the side memos that do not count against the quota.
const indexKind = "jmap-contacts"

// sideKey names a side memo. The package comment describes their format.
type sideKey struct{ kind, key string }

const deletedPrefix = "d"

var (
	indexedKey   = sideKey{indexKind, "indexed"}
	deletionsKey = sideKey{indexKind, "sync"}
)

func entryKey(id string) sideKey   { return sideKey{state.VCardMemo, "e" + id} }
func contentKey(id string) sideKey { return sideKey{state.VCardMemo, "c" + id} }

func nameKey(book, name string) sideKey { return sideKey{state.VCardMemo, "n" + book + "/" + name} }

func deletedKey(book, name string) sideKey {
	return sideKey{indexKind, deletedPrefix + book + "/" + name}
}

func uidKey(uid string) sideKey {
	sum := sha256.Sum256([]byte(vcard.UIDKey(uid)))
	return sideKey{indexKind, "u" + string(sum[:16])}
}

// entry is what CardDAV knows of a card besides its record. It is empty for a card that only JMAP
// has written.
type entry struct {
	// Names has the card's name in each book where that is not defaultName.
	Names map[string]string `json:"names,omitempty"`
	// UID and Version are those of the last vCard that a client sent.
	UID     string `json:"uid,omitempty"`
	Version string `json:"version,omitempty"`
	// Size is that of the content if the content is the client's vCard, and otherwise 0.
	Size int `json:"size,omitempty"`
	// Detached names the properties that are in the content instead of the record.
	Detached []string `json:"detached,omitempty"`
}

func defaultName(id string) string { return id + ".vcf" }

func (e entry) nameIn(book, id string) string { return cmp.Or(e.Names[book], defaultName(id)) }

// attach adds the detached properties to a record.
func (e entry) attach(card jmap.Object, content []byte) (err error) {
	if len(e.Detached) == 0 {
		return nil
	}
	var from jmap.Object
	var d *vcard.Document
	if e.Size == 0 {
		err = json.Unmarshal(content, &from)
	} else if d, err = vcard.Parse(content); err == nil {
		from = d.JSContact()
	}
	if err != nil {
		return fmt.Errorf("read the content of card %v: %w", card["id"], err)
	}
	for _, name := range e.Detached {
		if card[name] == nil && from[name] != nil {
			card[name] = from[name]
		}
	}
	return nil
}

// sides reads the side memos of an account.
type sides struct {
	view    *state.View
	account store.AccountID
	written map[sideKey][]byte // by an edit; nil: removed
}

func (s *sides) get(k sideKey) ([]byte, error) {
	if value, ok := s.written[k]; ok {
		return value, nil
	}
	m, err := s.view.Memo(s.account, k.kind, []byte(k.key))
	return m.GetValue(), err
}

// getJSON leaves value as it is if there is no memo.
func (s *sides) getJSON(k sideKey, value any) error {
	raw, err := s.get(k)
	if raw == nil {
		return err
	}
	return json.Unmarshal(raw, value)
}

func (s *sides) entry(id string) (e entry, err error) {
	err = s.getJSON(entryKey(id), &e)
	return e, err
}

// expand adds the detached properties to a record, unless none of them is wanted (nil: all are).
func (s *sides) expand(card jmap.Object, wanted []string) error {
	isWanted := func(name string) bool { return wanted == nil || slices.Contains(wanted, name) }
	if !slices.ContainsFunc(detachable, isWanted) {
		return nil
	}
	e, err := s.entry(text(card["id"]))
	if !slices.ContainsFunc(e.Detached, isWanted) {
		return err
	}
	content, err := s.get(contentKey(text(card["id"])))
	if err != nil {
		return err
	}
	return e.attach(card, content)
}

// named returns the record of the card that has a name in a book, or nil. read reads a record.
func (s *sides) named(book, name string, read func(id string) (jmap.Object, error)) (jmap.Object, error) {
	indexed, err := s.get(nameKey(book, name))
	if err != nil {
		return nil, err
	}
	id := cmp.Or(string(indexed), strings.TrimSuffix(name, ".vcf"))
	card, err := read(id)
	if booksOf(card)[book] == nil {
		return nil, err
	}
	if e, err := s.entry(id); err != nil || e.nameIn(book, id) != name {
		return nil, err
	}
	return card, nil
}
