package contacts

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/records"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
)

// davName is the property of a book's record that has the name a CardDAV client chose. JMAP hides it.
const davName = "davName"

// davExtra is the property that has Book.Extra. JMAP hides it too.
const davExtra = "davExtra"

func bookName(book jmap.Object) string {
	if book["id"] == firstBookID {
		return PersonalBook
	}
	return cmp.Or(text(book[davName]), text(book["id"]))
}

// allBooks returns the records of an account's books: the personal one, then the others by name.
func allBooks(v *state.View, a store.AccountID) ([]jmap.Object, error) {
	all, err := bookTable.All(v, a)
	first := firstBook()
	if i := slices.IndexFunc(all, func(book jmap.Object) bool { return book["id"] == firstBookID }); i >= 0 {
		first = all[i]
		all = slices.Delete(all, i, i+1)
	}
	slices.SortFunc(all, func(a, b jmap.Object) int { return cmp.Compare(bookName(a), bookName(b)) })
	return slices.Insert(all, 0, first), err
}

// findBook returns the record of one of the account's own books.
func findBook(v *state.View, a store.AccountID, name string) (jmap.Object, error) {
	if name == DirectoryBook {
		return nil, i18n.Errorf(store.ErrDenied, "contacts.read-only", "the directory is read-only")
	}
	all, err := allBooks(v, a)
	if i := slices.IndexFunc(all, func(book jmap.Object) bool { return bookName(book) == name }); i >= 0 && err == nil {
		return all[i], nil
	}
	return nil, cmp.Or(err, i18n.Errorf(store.ErrNotFound, "contacts.no-book", "there is no address book %.80q", name))
}

// checkName checks that a name can be a segment of a path.
func checkName(name string) error {
	if name == "" || name == "." || name == ".." || len(name) > MaxNameBytes || !utf8.ValidString(name) ||
		strings.ContainsFunc(name, func(r rune) bool { return r == '/' || unicode.IsControl(r) }) {
		return i18n.Errorf(store.ErrInvalid, "contacts.invalid-name", "%.80q is not a valid name for an address book or a contact", name)
	}
	return nil
}

// BookProperties are the properties of a book that clients set. A nil field is left as it is.
type BookProperties struct {
	Title, Description *string
	// Extra has changes of Book.Extra. An empty value removes its key.
	Extra map[string]string
}

// CreateBook creates a book, whose title is its name by default. The error may be store.ErrExists.
func (b *Books) CreateBook(ctx context.Context, a store.AccountID, name string, p BookProperties) error {
	if err := checkName(name); err != nil {
		return err
	}
	_, err := b.update(ctx, a, func(c *change) error {
		_, err := findBook(c.view, a, name)
		if err == nil || name == DirectoryBook {
			return i18n.Errorf(store.ErrExists, "contacts.book-exists", "the address book %.80q exists already", name)
		} else if !errors.Is(err, store.ErrNotFound) {
			return err
		}
		return c.putBook(ctx, jmap.Object{"id": records.NewID(), "name": name, davName: name}, p)
	})
	return err
}

// ChangeBook changes the properties of a book. An empty title leaves the title as it is.
func (b *Books) ChangeBook(ctx context.Context, a store.AccountID, name string, p BookProperties) error {
	_, err := b.update(ctx, a, func(c *change) error {
		book, err := findBook(c.view, a, name)
		if err != nil {
			return err
		}
		return c.putBook(ctx, book, p)
	})
	return err
}

func (c *change) putBook(ctx context.Context, book jmap.Object, p BookProperties) error {
	if p.Title != nil && *p.Title != "" {
		book["name"] = *p.Title
	}
	if p.Description != nil {
		if book["description"] = *p.Description; *p.Description == "" {
			delete(book, "description")
		}
	}
	extra := jmap.Object{}
	maps.Copy(extra, object(book[davExtra]))
	for key, value := range p.Extra {
		if extra[key] = value; value == "" {
			delete(extra, key)
		}
	}
	if book[davExtra] = extra; len(extra) == 0 {
		delete(book, davExtra)
	}
	if err := checkBook(ctx, nil, nil, book); err != nil {
		return err
	}
	id := text(book["id"])
	delete(book, "id")
	return c.books.Put(id, book)
}

// DeleteBook moves the cards of a book to the trash, except those that are in another book too, and
// deletes the book. It can take several commands, and can be repeated if it is cut short.
func (b *Books) DeleteBook(ctx context.Context, a store.AccountID, name string) error {
	if name == PersonalBook {
		return i18n.Errorf(store.ErrDenied, "contacts.personal-book", "the personal address book cannot be deleted")
	}
	for more := true; more; {
		_, err := b.update(ctx, a, func(c *change) error {
			err := c.deleteBook(ctx, name)
			if more = errors.Is(err, errFull); more {
				return nil
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func (c *change) deleteBook(ctx context.Context, name string) error {
	book, err := findBook(c.view, c.account, name)
	if err != nil {
		return err
	}
	id := text(book["id"])
	err = cardTable.EachEncoded(c.view, c.account, func(r *records.Encoded) error {
		if h, err := headOf(r); !h.Books[id] {
			return err
		}
		card, err := c.cards.Read(r.ID)
		if err != nil {
			return err
		}
		return c.leave(card, id)
	})
	if err == nil {
		err = c.books.Delete(id)
	}
	if err != nil || book["isDefault"] != true {
		return err
	}
	first, err := findBook(c.view, c.account, PersonalBook)
	if err != nil {
		return err
	}
	first["isDefault"] = true
	return c.putBook(ctx, first, BookProperties{})
}
