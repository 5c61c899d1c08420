package contacts

import (
	"cmp"
	"slices"

	"github.com/google/uuid"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/vcard"
)

// Colleague is an account or a group in the directory.
type Colleague struct {
	Name  string // may be empty
	Email string
}

// Directory is the content of DirectoryBook. It never changes, so all users who see the same
// colleagues can share it.
type Directory struct {
	cards  []directoryCard // by name
	digest string
}

type directoryCard struct {
	Colleague
	uid, name, digest string
}

// NewDirectory returns the directory of some colleagues. The name and the UID of a card follow from
// its address, so they are the same at every node and at any time.
func NewDirectory(colleagues []Colleague) *Directory {
	d := &Directory{}
	for _, c := range colleagues {
		uid := uuid.NewSHA1(uuid.NameSpaceURL, []byte("mailto:"+c.Email)).String()
		d.cards = append(d.cards, directoryCard{c, uid, defaultName(uid), jmap.Digest(c)})
	}
	slices.SortFunc(d.cards, func(a, b directoryCard) int { return cmp.Compare(a.name, b.name) })
	d.cards = slices.CompactFunc(d.cards, func(a, b directoryCard) bool { return a.name == b.name })
	d.digest = jmap.Digest(d.cards)
	return d
}

// directoryRevision is that of all cards in a directory. A changed directory has other tokens.
const directoryRevision = 1

func (h *Home) directoryBook() (*Book, error) {
	d, err := h.cfg.Directory(h.address)
	if err != nil {
		return nil, err
	}
	title := i18n.New("contacts.directory", "Directory")
	b := &Book{Name: DirectoryBook, Title: title.Text, ReadOnly: true, prefix: jmap.Digest(h.epoch, d.digest), revision: directoryRevision, directory: d}
	if h.cfg.Language != nil {
		b.Title = title.In(h.cfg.Language())
	}
	b.SyncToken = b.token(position{revision: b.revision})
	return b, nil
}

func (c directoryCard) info(epoch string) CardInfo {
	return CardInfo{Name: c.name, ETag: `"` + epoch + "-" + c.digest + `"`}
}

func (d *Directory) changes(epoch string) []Change {
	list := make([]Change, len(d.cards))
	for i, c := range d.cards {
		list[i] = Change{CardInfo: c.info(epoch), revision: directoryRevision}
	}
	return list
}

// card shows a group as a plain contact, because mail goes to the group's own address.
func (d *Directory) card(epoch, name, version string) (*Card, error) {
	i, found := slices.BinarySearchFunc(d.cards, name, func(c directoryCard, name string) int { return cmp.Compare(c.name, name) })
	if !found {
		return nil, errNoCard(name)
	}
	c := d.cards[i]
	card := &Card{CardInfo: c.info(epoch), Version: supportedVersion(version)}
	card.Data = vcard.FromJSContact(jmap.Object{"uid": c.uid, "name": jmap.Object{"full": cmp.Or(c.Name, c.Email)},
		"emails": jmap.Object{"k1": jmap.Object{"address": c.Email, "contexts": jmap.Object{"work": true}}}}).Encode(card.Version)
	card.Size = len(card.Data)
	return card, nil
}
