package contacts

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/records"
	"github.com/quorumail/quorumail/protocol/vcard"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
)

// Home is an account's address books at one moment.
type Home struct {
	sides
	cfg      *Config
	address  string
	epoch    string
	hasSides bool
	revision uint64 // of the cards
}

// Book is an address book.
type Book struct {
	Name               string
	Title, Description string
	ReadOnly           bool
	// SyncToken changes with the book's cards, so it is also a CTag. It has letters, digits and hyphens.
	SyncToken string
	// Extra has the properties that a WebDAV client stored and the server does not know.
	Extra map[string]string

	id        string
	prefix    string // of its tokens
	revision  uint64
	directory *Directory
}

// CardInfo describes a card.
type CardInfo struct {
	Name string
	ETag string // with its quotation marks
	// Size is that of the stored vCard. In a listing it is 0 for a card whose vCard is generated.
	Size int
}

// Card is a card with its vCard.
type Card struct {
	CardInfo
	Version string // vcard.Version3 or vcard.Version4
	Data    []byte // plain text, which XML can carry
}

// Read calls f with an account's books, including every change that was acknowledged before.
func (b *Books) Read(ctx context.Context, a store.AccountID, f func(*Home) error) error {
	v, err := record.Latest(ctx, b.cfg.Store)
	if err != nil {
		return err
	}
	defer v.Close()
	h, err := b.Open(v, a)
	if err != nil {
		return err
	}
	return f(h)
}

// Open returns an account's books as a view shows them. The view must stay open.
func (b *Books) Open(v *state.View, a store.AccountID) (*Home, error) {
	cluster, clusterErr := v.Cluster()
	account, accountErr := v.Account(a)
	revision, err := cardTable.Revision(v, a)
	if err := errors.Join(clusterErr, accountErr, err); err != nil {
		return nil, err
	}
	return &Home{sides: sides{view: v, account: a}, cfg: &b.cfg, address: account.Address, revision: revision,
		epoch: jmap.Digest(cluster.ClusterId), hasSides: cluster.Version >= store.FormatCalendars}, nil
}

// entityTag includes the cluster's id, because a restored cluster gives out revisions again.
func entityTag(epoch string, revision uint64) string { return fmt.Sprintf(`"%s-%x"`, epoch, revision) }

// Revision changes with every change of the account's own books or cards.
func (h *Home) Revision() (string, error) {
	ofBooks, err := bookTable.Revision(h.view, h.account)
	return fmt.Sprintf("%s-%x", h.epoch, max(ofBooks, h.revision)), err
}

// Books returns PersonalBook first, then the other books by name, and DirectoryBook last.
func (h *Home) Books() (list []*Book, err error) {
	all, err := allBooks(h.view, h.account)
	if err != nil {
		return nil, err
	}
	for _, book := range all {
		list = append(list, h.ownBook(book))
	}
	if h.cfg.Directory == nil {
		return list, nil
	}
	directory, err := h.directoryBook()
	return append(list, directory), err
}

// Book returns the book with a name. The error may be store.ErrNotFound.
func (h *Home) Book(name string) (*Book, error) {
	if name == DirectoryBook && h.cfg.Directory != nil {
		return h.directoryBook()
	}
	book, err := findBook(h.view, h.account, name)
	if err != nil {
		return nil, err
	}
	return h.ownBook(book), nil
}

func (h *Home) ownBook(book jmap.Object) *Book {
	b := &Book{Name: bookName(book), Title: text(book["name"]), Description: text(book["description"]), id: text(book["id"]), revision: h.revision}
	b.Extra = map[string]string{}
	for key, value := range object(book[davExtra]) {
		b.Extra[key] = text(value)
	}
	// Deletions leave no tombstones before the format has side memos, so tokens end with the upgrade.
	b.prefix = jmap.Digest(h.epoch, h.account, b.id, h.hasSides)
	b.SyncToken = b.token(position{revision: b.revision})
	return b
}

// Cards returns all cards of a book, by name, without reading their vCards.
func (h *Home) Cards(b *Book) (list []CardInfo, err error) {
	changes, err := h.changedCards(b, 0)
	for _, c := range changes {
		list = append(list, c.CardInfo)
	}
	slices.SortFunc(list, func(a, b CardInfo) int { return cmp.Compare(a.Name, b.Name) })
	return list, err
}

// changedCards returns the cards of a book that were written at a revision or later.
func (h *Home) changedCards(b *Book, since uint64) (list []Change, err error) {
	if b.directory != nil {
		return b.directory.changes(h.epoch), nil
	}
	err = cardTable.EachEncoded(h.view, h.account, func(r *records.Encoded) error {
		if r.Revision < since {
			return nil
		}
		if card, err := headOf(r); !card.Books[b.id] {
			return err
		}
		e, err := h.entry(r.ID)
		list = append(list, Change{CardInfo: CardInfo{e.nameIn(b.id, r.ID), entityTag(h.epoch, r.Revision), e.Size}, revision: r.Revision})
		return err
	})
	return list, err
}

// Card returns a card in vcard.Version3 or vcard.Version4. With the version "", or the one in which
// a client stored the card, it returns the client's bytes unless JMAP has changed the card since.
// The error may be store.ErrNotFound.
func (h *Home) Card(b *Book, name, version string) (*Card, error) {
	if b.directory != nil {
		return b.directory.card(h.epoch, name, version)
	}
	card, err := h.named(b.id, name, func(id string) (jmap.Object, error) { return cardTable.Read(h.view, h.account, id) })
	if card == nil {
		return nil, cmp.Or(err, errNoCard(name))
	}
	r, err := cardTable.ReadEncoded(h.view, h.account, text(card["id"]))
	if err != nil {
		return nil, err
	}
	data, version, err := h.vCard(card, version)
	return &Card{CardInfo{name, entityTag(h.epoch, r.Revision), len(data)}, version, data}, err
}

func errNoCard(name string) error {
	return i18n.Errorf(store.ErrNotFound, "contacts.no-card", "there is no contact %.80q", name)
}

// vCard returns the vCard of a record in the wanted version, and which version that is.
func (s *sides) vCard(card jmap.Object, wanted string) (data []byte, version string, err error) {
	e, entryErr := s.entry(text(card["id"]))
	content, contentErr := s.get(contentKey(text(card["id"])))
	if err := errors.Join(entryErr, contentErr); err != nil {
		return nil, "", err
	}
	version = supportedVersion(cmp.Or(wanted, e.Version))
	if e.Size > 0 && version == e.Version {
		return content, version, nil
	}
	var d *vcard.Document
	if e.Size > 0 {
		d, err = vcard.Parse(content)
	} else if err = e.attach(card, content); err == nil {
		d = vcard.FromJSContact(card)
		d.SetUID(e.spellUID(text(card["uid"]), version))
	}
	if err != nil {
		return nil, "", err
	}
	return d.Encode(version), version, nil
}

func supportedVersion(version string) string {
	if version == vcard.Version4 {
		return version
	}
	return vcard.Version3
}

// spellUID returns a uid as the card's client wrote it. Otherwise vCard 3.0 gets it without
// "urn:uuid:", because Apple's groups name their members as that prefix and the UID.
func (e entry) spellUID(uid, version string) string {
	switch {
	case vcard.UIDKey(e.UID) == vcard.UIDKey(uid):
		return e.UID
	case version == vcard.Version3:
		return vcard.BareUID(uid)
	}
	return uid
}
