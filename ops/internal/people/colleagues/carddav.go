package colleagues

import "github.com/quorumail/quorumail/protocol/jmap/contacts"

// Directory returns what the account with this address may see, as a CardDAV address book.
func (b *Book) Directory(address string) (*contacts.Directory, error) {
	o, err := b.For(address)
	if err != nil {
		return nil, err
	}
	return o.directory(), nil
}

func (o *Organization) newDirectory() *contacts.Directory {
	list := make([]contacts.Colleague, len(o.entries))
	for i, e := range o.entries {
		list[i] = contacts.Colleague{Name: e.Name, Email: e.Email}
	}
	return contacts.NewDirectory(list)
}
