package colleagues

import (
	"github.com/quorumail/quorumail/internal/plaintext"
	"github.com/quorumail/quorumail/protocol/jmap/calendars"
)

// Principals returns the directory as JMAP for Calendars reads it.
func (b *Book) Principals() func(address string) (calendars.Directory, error) {
	return func(address string) (calendars.Directory, error) {
		o, err := b.For(address)
		return principals{o}, err
	}
}

type principals struct{ o *Organization }

func (p principals) Search(text string) (list []calendars.Colleague) {
	if text == "" {
		for _, e := range p.o.entries {
			list = append(list, colleagueOf(e.Entry))
		}
		return list
	}
	for _, e := range p.o.Search(plaintext.Truncate(text, maxQueryBytes), len(p.o.entries)) {
		list = append(list, colleagueOf(e))
	}
	return list
}

func (p principals) Find(address string) (calendars.Colleague, bool) {
	e, found := p.o.Find(address)
	return colleagueOf(e), found
}

func colleagueOf(e Entry) calendars.Colleague {
	return calendars.Colleague{Name: e.Name, Email: e.Email, IsGroup: e.Kind == Group, IsShared: e.Kind == SharedMailbox}
}
