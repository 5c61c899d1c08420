package smtpd

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"mime"
	"net/mail"
	"strings"

	"github.com/quorumail/quorumail/internal/compose"
	mailmime "github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store/delegation"
)

// author is one address of a From, Sender or Resent-From field.
type author struct {
	name    string // decoded
	address smtp.Address
}

// checkAuthors makes sure that a message names nobody as its author whom its user may not speak for. What is resent keeps its first author (RFC 5322
// §3.6.6): there it is the one who resends that counts.
func (s *intake) checkAuthors(m *incoming) error {
	h := m.head
	field := "From"
	if h.count("resent-from") > 0 {
		field = "Resent-From" // the first one is the newest
	}
	if n := h.count("from"); n != 1 {
		return reply(550, 5, 6, 0, "Message must have exactly one From header field, found "+fmt.Sprint(n)) // RFC 5322 §3.6
	}
	value := h.values(field)[0]
	authors, err := readAuthors(value)
	if err != nil {
		return reply(550, 5, 6, 0, field+" is malformed: "+oneLine(err.Error()))
	}
	onBehalf := false
	for _, a := range authors {
		var grant delegation.Grant
		if field == "From" {
			grant, err = s.speaksFor(a.address, field)
		} else {
			err = s.owns(a.address, field)
		}
		if err != nil {
			return err
		}
		onBehalf, m.copyOwner = onBehalf || grant.Mode == delegation.OnBehalf, cmp.Or(m.copyOwner, s.copyOwner(grant))
	}
	if !wellFormed(value, authors) && h.count(field) == 1 {
		h.replace(field, writeAuthors(field, authors))
	}
	if onBehalf {
		return s.nameDelegate(h)
	}
	if field == "From" {
		s.checkSender(h)
	}
	return nil
}

// checkSender takes a Sender field away that names somebody else, as programs on web servers add: RFC 6409 §8.1 lets it be replaced, and who
// submitted the message stands in From.
func (s *intake) checkSender(h *head) {
	for _, value := range h.values("sender") {
		list, err := readAuthors(value)
		if err != nil || len(list) != 1 || s.owns(list[0].address, "Sender") != nil || h.count("sender") > 1 {
			h.replace("sender", "")
			return
		}
	}
}

// readAuthors reads an address field as liberally as our readers of mail do: programs leave out the quotes of a name, or encode the whole address.
// A group has no address of its own.
func readAuthors(value string) ([]author, error) {
	list := mailmime.ParseAddressList(value)
	if len(list) >= mailmime.MaxAddresses {
		return nil, fmt.Errorf("%d or more addresses", mailmime.MaxAddresses)
	}
	var found []author
	for _, a := range list {
		if a.Kind != mailmime.Mailbox {
			continue
		}
		if a.Host == "" && strings.HasPrefix(a.Mailbox, "=?") {
			if inner := mailmime.ParseAddressList(mailmime.DecodeHeader(a.Mailbox)); len(inner) == 1 {
				a = inner[0]
			}
		}
		read, err := smtp.ParseAddress(smtp.Quote(a.Mailbox) + "@" + a.Host)
		if err != nil {
			return nil, err
		}
		found = append(found, author{mailmime.DecodeHeader(a.Name), read})
	}
	if len(found) == 0 {
		return nil, errors.New("no address")
	}
	return found, nil
}

// strict reads addresses as RFC 5322 has them. Names in charsets that are not known here are left as they are: only the addresses matter.
var strict = mail.AddressParser{WordDecoder: &mime.WordDecoder{
	CharsetReader: func(_ string, r io.Reader) (io.Reader, error) { return r, nil },
}}

// wellFormed tells whether every reader finds these authors in the field.
func wellFormed(value string, authors []author) bool {
	list, err := strict.ParseList(value)
	if err != nil || len(list) != len(authors) {
		return false
	}
	for i, a := range list {
		at := strings.LastIndexByte(a.Address, '@')
		if read, err := smtp.ParseAddress(smtp.Quote(a.Address[:max(at, 0)]) + a.Address[max(at, 0):]); err != nil || read != authors[i].address {
			return false
		}
	}
	return true
}

// writeAuthors is a field as RFC 5322 has it.
func writeAuthors(field string, authors []author) string {
	var list []string
	for _, a := range authors {
		list = append(list, compose.Mailbox(a.name, a.address.Wire(false)))
	}
	return compose.Field(field, strings.Join(list, ", "))
}
