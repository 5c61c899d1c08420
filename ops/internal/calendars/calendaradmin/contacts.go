package calendaradmin

import (
	"cmp"
	"context"
	"errors"
	"io"
	"slices"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/protocol/jmap/contacts"
	"github.com/quorumail/quorumail/store"
)

// registerContacts adds methods for site administrators only, as for the import and export of mail.
func (s *Service) registerContacts(server *admin.Server) {
	server.Describe(
		admin.Method{Name: "contact.books", Summary: "List the address books of an account", Effect: admin.Reads, Who: admin.SiteAdmins, Subject: "address"},
		admin.Method{Name: "contact.import", Summary: "Add vCards to an address book", Who: admin.SiteAdmins, Subject: "address", Logged: "book",
			Bulk: true, MaxRequestBytes: maxImportRequestBytes},
		admin.Method{Name: "contact.export", Summary: "Download an address book as a vCard file", Effect: admin.Discloses, Who: admin.SiteAdmins,
			Subject: "address", Logged: "book"})
	admin.Handle(server, "contact.books", s.listBooks)
	admin.HandleLong(server, "contact.import", s.importCards)
	admin.HandleStream(server, "contact.export", s.exportBook)
}

// ownBooks leaves out the directory.
func ownBooks(h *contacts.Home) ([]*contacts.Book, error) {
	all, err := h.Books()
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(all, func(b *contacts.Book) bool { return b.ReadOnly }), nil
}

func findBook(h *contacts.Home, r admin.AddressBookRequest) (*contacts.Book, error) {
	own, err := ownBooks(h)
	if err != nil {
		return nil, err
	}
	b, err := choose(own, cmp.Or(r.Book, contacts.PersonalBook), func(b *contacts.Book) (string, string) { return b.Name, b.Title })
	if errors.Is(err, store.ErrNotFound) {
		err = i18n.Errorf(err, "calendar-admin.no-book", "%s has no address book %.80q", r.Address, r.Book)
	}
	return b, err
}

func (s *Service) readBooks(ctx context.Context, address string, f func(*contacts.Home) error) error {
	a, err := s.account(ctx, address)
	if err != nil {
		return err
	}
	return s.Books.Read(ctx, idOf(a), f)
}

func (s *Service) listBooks(ctx context.Context, r admin.AddressBookRequest) (list []admin.AddressBook, err error) {
	err = s.readBooks(ctx, r.Address, func(h *contacts.Home) error {
		own, err := ownBooks(h)
		for _, b := range own {
			cards, failure := h.Cards(b)
			list, err = append(list, admin.AddressBook{ID: b.Name, Name: b.Title, Contacts: len(cards)}), errors.Join(err, failure)
		}
		return err
	})
	return list, err
}

func (s *Service) importCards(ctx context.Context, r admin.ContactImportRequest) (out admin.ImportedItems, err error) {
	a, err := s.account(ctx, r.Address)
	if err != nil {
		return out, err
	}
	if p := r.Create; p != nil && r.Book != "" {
		err := s.Books.CreateBook(ctx, idOf(a), r.Book, contacts.BookProperties{Title: &p.Name, Description: &p.Description})
		if err != nil && !errors.Is(err, store.ErrExists) {
			return out, err
		}
	}
	var book *contacts.Book
	err = s.Books.Read(ctx, idOf(a), func(h *contacts.Home) (err error) {
		book, err = findBook(h, admin.AddressBookRequest{Address: a.Address, Book: r.Book})
		return err
	})
	if err != nil {
		return out, err
	}
	res, err := s.Books.ImportCards(ctx, idOf(a), book.Name, r.Cards)
	out = admin.ImportedItems{Created: res.Created, Updated: res.Updated, Unchanged: res.Unchanged}
	for _, f := range res.Failed {
		out.Refused = append(out.Refused, admin.RefusedItem{Title: f.Title, Reason: store.ErrorText(f.Err)})
	}
	return out, err
}

func (s *Service) exportBook(ctx context.Context, r admin.AddressBookRequest, w io.Writer) error {
	return s.readBooks(ctx, r.Address, func(h *contacts.Home) error {
		b, err := findBook(h, r)
		if err != nil {
			return err
		}
		return h.Export(w, b, "")
	})
}
