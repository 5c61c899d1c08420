package imapd

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/quorumail/quorumail/protocol/imap"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/protocol/sortkey"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

const (
	// sortedBytes is how much of a text counts when messages are sorted. What is the same up to there stands in the order of the mailbox.
	sortedBytes = 256
	// maxSortBytes bounds the keys that one SORT reads. That is enough for some millions of
	// messages. Over it: NO [LIMIT].
	maxSortBytes = 256 << 20
)

// sortFields are the sort keys that come from the header.
var sortFields = map[imap.SortKey]sortkey.Field{
	imap.SortDate:        {Name: "imap date", Header: "date", Number: dateKey},
	imap.SortSubject:     {Name: "imap subject", Header: "subject", Text: subjectKey},
	imap.SortFrom:        {Name: "imap from", Header: "from", Text: mailboxKey},
	imap.SortTo:          {Name: "imap to", Header: "to", Text: mailboxKey},
	imap.SortCc:          {Name: "imap cc", Header: "cc", Text: mailboxKey},
	imap.SortDisplayFrom: {Name: "imap displayfrom", Header: "from", Text: displayKey},
	imap.SortDisplayTo:   {Name: "imap displayto", Header: "to", Text: displayKey},
}

func dateKey(value string) (int64, bool) {
	t, err := mime.ParseDate(value)
	return t.Unix(), err == nil
}

func subjectKey(value string) string {
	base, _ := mime.BaseSubject(mime.DecodeHeader(value))
	return textKey(base)
}

func mailboxKey(value string) string { return textKey(firstAddress(value).Mailbox) }
func displayKey(value string) string { return textKey(displayed(firstAddress(value))) }

// textKey contains no zero, so that sortable.key can end it with one.
func textKey(s string) string {
	s = mime.CaseMap(s)
	return strings.ReplaceAll(s[:min(len(s), sortedBytes)], "\x00", "\x01")
}

// lookUpSortKeys fills in the values of found.criteria. ids are the emails of found.messages.
func (s *session) lookUpSortKeys(ctx context.Context, found *sortable, ids []store.EmailID) error {
	news := s.newSearchNews(nil)
	request := &sortkey.Request{Scope: sortkey.Scope{Owner: s.sel.owner, Mailbox: s.sel.id}, Total: len(s.sel.uids), IDs: ids,
		Read: s.readSortHeaders, MaxBytes: maxSortBytes, Progress: func(read, total int) error {
			news.done, news.all = read+1, total
			return news.alive()
		}}
	for _, c := range found.criteria {
		if field, ok := sortFields[c.Key]; ok {
			request.Fields = append(request.Fields, field)
		}
	}
	keys, err := s.cfg.SortKeys.Keys(ctx, &found.keysMemory, request)
	if errors.Is(err, sortkey.ErrTooLarge) {
		return no(imap.CodeLimit, "Too many messages to sort at once")
	} else if err != nil {
		return err
	}
	for n := range found.criteria {
		c := &found.criteria[n]
		field, inHeader := sortFields[c.Key]
		if inHeader {
			c.Keys, c.text, keys = keys[0], field.Text != nil, keys[1:]
		} else {
			c.Values = make([]int64, len(ids))
		}
		for i := range found.messages {
			switch m := &found.messages[i]; {
			case c.Key == imap.SortSize:
				c.Values[i] = m.size
			case c.Key == imap.SortArrival, c.Values[i] == sortkey.NoNumber: // RFC 5256 §2.2
				c.Values[i] = m.arrival
			case c.Values[i] == sortkey.Missing:
				m.gone, found.missing = true, true
			}
		}
	}
	return nil
}

// readSortHeaders implements sortkey.Request.Read. Several goroutines call it at once.
func (s *session) readSortHeaders(ctx context.Context, ids []store.EmailID, visit func(store.EmailID, sortkey.Header) error) error {
	entries, items := make([]storepb.Entry, len(ids)), make([]item, len(ids))
	for i, id := range ids {
		entries[i].Email, items[i].entry = uint64(id), &entries[i]
	}
	var current *message
	header := func(name string) (string, error) { return current.sortedField(ctx, name) }
	visitMessage := func(m *message) error {
		current = m
		return visit(m.id(), header)
	}
	for len(items) > 0 {
		n := 0
		err := s.view(func(v View) (err error) {
			n, err = readEmails(v, items)
			return err
		})
		if err != nil {
			return err
		}
		for i := range items[:n] {
			if items[i].entry == nil {
				continue
			}
			if err := s.withMessage(&items[i], visitMessage); err != nil {
				return err
			}
		}
		clear(items[:n])
		items = items[n:]
	}
	return nil
}

// sortedField is fields(ctx).Get(name), but does not parse the other fields if it can avoid it.
func (m *message) sortedField(ctx context.Context, name string) (string, error) {
	sum, err := m.stored(ctx)
	if err != nil {
		return "", err
	}
	if len(sum.OmittedFields) == 0 {
		value, _, _ := sum.Field(name)
		return value, nil
	}
	h, err := m.fields(ctx)
	return h.Get(name), err
}

// fields are the fields of a message's header that sorting and threading look at.
func (m *message) fields(ctx context.Context) (mime.Header, error) {
	sum, err := m.stored(ctx)
	if err != nil {
		return nil, err
	}
	if len(sum.OmittedFields) == 0 {
		return mime.ParseHeader(sum.Fields), nil
	}
	raw, err := m.header(ctx)
	if err != nil {
		return nil, err
	}
	return mime.ParseHeader(raw), nil
}

// sentDate is the Date field's moment, or the internal date where that says none (RFC 5256 §2.2).
func sentDate(m *message, h mime.Header) time.Time {
	if t, err := mime.ParseDate(h.Get("Date")); err == nil {
		return t
	}
	return m.internalDate()
}

func firstAddress(value string) mime.Address {
	if list := mime.ParseAddressList(value); len(list) > 0 {
		return list[0]
	}
	return mime.Address{}
}

// displayed is what a person sees of an address (RFC 5957 §3).
func displayed(a mime.Address) string {
	if name := mime.DecodeHeader(a.Name); name != "" {
		return name
	}
	if a.Mailbox != "" && a.Host != "" {
		return a.Mailbox + "@" + a.Host
	}
	return a.Mailbox
}
