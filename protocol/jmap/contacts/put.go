package contacts

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"maps"
	"strings"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/records"
	"github.com/quorumail/quorumail/protocol/vcard"
	"github.com/quorumail/quorumail/store"
)

// Condition has the values of the header fields If-Match and If-None-Match (RFC 9110 §13.1), each
// "*" or a list of entity tags. An empty value is no condition.
type Condition struct{ IfMatch, IfNoneMatch string }

// holds evaluates the condition. etag is empty if the card does not exist.
func (c Condition) holds(etag string) bool {
	lists := func(field, weakPrefix string) bool {
		for tag := range strings.SplitSeq(field, ",") {
			if tag = strings.TrimPrefix(strings.TrimSpace(tag), weakPrefix); etag != "" && (tag == "*" || tag == etag) {
				return true
			}
		}
		return false
	}
	return (c.IfMatch == "" || lists(c.IfMatch, "")) && !lists(c.IfNoneMatch, "W/")
}

// Written is the result of Put.
type Written struct {
	ETag    string
	Created bool // no card had the name
	// Altered says that the stored vCard differs from the given one, so that the client must not get
	// the ETag (RFC 6352 §6.3.2.3). That is so for vCard 2.1, and for text that is not clean UTF-8.
	Altered bool
}

// upload is a vCard that is ready to be stored.
type upload struct {
	origin
	card    jmap.Object
	altered bool
}

func errInvalidCard() error {
	return i18n.Errorf(ErrInvalidCard, "contacts.invalid-card", "the data is not one complete vCard")
}

// newUpload parses a vCard. If it has no UID and defaultUID is given, it gets that one.
func newUpload(data []byte, defaultUID string) (*upload, error) {
	if len(data) > MaxCardBytes {
		return nil, errCardTooLarge()
	}
	d, err := vcard.Parse(data)
	if err != nil {
		return nil, errInvalidCard()
	}
	u := &upload{origin: origin{version: supportedVersion(d.Version()), vCard: data}}
	u.altered = d.Version() != u.version || !vcard.IsPlainText(data) || !bytes.Contains(data, []byte("\n")) // lines that end in CR
	if d.UID() == "" && defaultUID != "" {
		d.SetUID(defaultUID)
		u.altered = true
	}
	if u.altered {
		return reencoded(d, u.version)
	}
	u.uid, u.card = d.UID(), d.JSContact()
	return u, nil
}

// reencoded parses the new text again, so that the record follows from exactly what is stored.
func reencoded(d *vcard.Document, version string) (*upload, error) {
	data := d.Encode(version)
	d, err := vcard.Parse(data)
	if err != nil {
		return nil, errInvalidCard()
	}
	return &upload{origin: origin{uid: d.UID(), version: version, vCard: data}, card: d.JSContact(), altered: true}, nil
}

// Put creates or replaces a card. If a card in another book has the UID, that card is replaced and is
// then in both books: a uid is unique in the account (RFC 9610 §3), and clients move a card by putting
// it into the new book before they delete it. The error may be ErrPrecondition, ErrInvalidCard or a
// *UIDConflict.
func (b *Books) Put(ctx context.Context, a store.AccountID, book, name string, data []byte, cond Condition) (w Written, err error) {
	if err := checkName(name); err != nil {
		return w, err
	}
	u, err := newUpload(data, "")
	if err == nil {
		err = b.ensureIndex(ctx, a)
	}
	if err != nil {
		return w, err
	}
	var epoch string
	revision, err := b.update(ctx, a, func(c *change) error {
		at, err := c.locate(book, name, cond)
		if err != nil {
			return err
		}
		epoch, w.Created = at.epoch, at.card == nil
		old, err := c.replacedBy(u, at)
		if err != nil {
			return err
		}
		return c.store(u, old, at.book, name)
	})
	if err != nil {
		return Written{}, err
	}
	return Written{ETag: entityTag(epoch, revision), Created: w.Created, Altered: u.altered}, nil
}

// Delete takes a card out of a book. A card that is in no other book goes to the trash. The error may
// be ErrPrecondition or store.ErrNotFound.
func (b *Books) Delete(ctx context.Context, a store.AccountID, book, name string, cond Condition) error {
	_, err := b.update(ctx, a, func(c *change) error {
		at, err := c.locate(book, name, cond)
		if at.card == nil && (err == nil || errors.Is(err, ErrPrecondition)) {
			return errNoCard(name) // it goes before conditions (RFC 9110 §13.2.1)
		} else if err != nil {
			return err
		}
		return c.leave(at.card, at.book)
	})
	return err
}

// place is a name in a book.
type place struct {
	book, name string      // book is an id
	card       jmap.Object // the record that has the name, or nil
	epoch      string
}

// locate finds a name in a book, and checks a condition on it.
func (c *change) locate(bookName, name string, cond Condition) (at place, err error) {
	book, bookErr := findBook(c.view, c.account, bookName)
	cluster, err := c.view.Cluster()
	if err := cmp.Or(bookErr, err); err != nil {
		return at, err
	}
	at = place{book: text(book["id"]), name: name, epoch: jmap.Digest(cluster.ClusterId)}
	if at.card, err = c.named(at.book, name, c.cards.Read); err != nil {
		return at, err
	}
	etag := ""
	if at.card != nil {
		r, err := cardTable.ReadEncoded(c.view, c.account, text(at.card["id"]))
		if err != nil {
			return at, err
		}
		etag = entityTag(at.epoch, r.Revision)
	}
	if !cond.holds(etag) {
		return at, ErrPrecondition
	}
	return at, nil
}

// replacedBy returns the record that an upload to a place replaces, or nil.
func (c *change) replacedBy(u *upload, at place) (jmap.Object, error) {
	switch {
	case u.uid == "" || at.card != nil && vcard.UIDKey(text(at.card["uid"])) == vcard.UIDKey(u.uid):
		return at.card, nil
	case at.card != nil:
		return nil, &UIDConflict{Name: at.name}
	}
	other, err := c.withUID(u.uid)
	if booksOf(other)[at.book] == nil {
		return other, err
	}
	e, err := c.entry(text(other["id"]))
	return nil, cmp.Or[error](err, &UIDConflict{Name: e.nameIn(at.book, text(other["id"]))})
}

// store saves an upload in place of the record old, which may be nil. If the card is new in the book,
// it gets the name.
func (c *change) store(u *upload, old jmap.Object, book, name string) error {
	card, books, now := maps.Clone(u.card), jmap.Object{book: true}, time.Now().UTC().Format(time.RFC3339)
	maps.Copy(books, booksOf(old))
	card["addressBookIds"], card["created"] = books, cmp.Or(text(old["created"]), now)
	card["uid"] = cmp.Or(text(old["uid"]), u.uid, newUID()) // groups know the card by the old spelling
	setDefaults(card, jmap.Object{"updated": now})
	if err := c.resolveMembers(card); err != nil {
		return err
	}
	if err := checkShape(card); err != nil {
		return i18n.Errorf(ErrInvalidCard, "contacts.invalid-jsprop", "a JSPROP property of the vCard has a value of the wrong type")
	}
	from := u.origin
	from.names = map[string]string{book: name}
	return c.save(cmp.Or(text(old["id"]), records.NewID()), old, card, &from)
}

// resolveMembers spells the members of a group as their own cards spell their uids.
func (c *change) resolveMembers(group jmap.Object) error {
	members := jmap.Object{}
	for uid := range object(group["members"]) {
		card, err := c.withUID(uid)
		if err != nil {
			return err
		}
		members[cmp.Or(text(card["uid"]), uid)] = true
	}
	if len(members) > 0 {
		group["members"] = members
	}
	return nil
}
