package email

import (
	"strings"

	"github.com/quorumail/quorumail/internal/compose"
	"github.com/quorumail/quorumail/internal/plaintext"
	"github.com/quorumail/quorumail/protocol/smtp"
)

func addressList(list []Address) string {
	var all []string
	for _, a := range list {
		if mailbox := compose.Mailbox(nameText(a.Name), addrSpec(a.Email)); mailbox != "<>" {
			all = append(all, mailbox)
		}
	}
	return strings.Join(all, ", ")
}

func groupList(list []Group) string {
	var all []string
	for _, g := range list {
		members := addressList(g.Addresses)
		if name := compose.Phrase(nameText(g.Name)); name != "" {
			all = append(all, strings.TrimSpace(name+" : "+members)+";") // RFC 2047 §5: a space follows an encoded word
		} else if members != "" {
			all = append(all, members)
		}
	}
	return strings.Join(all, ", ")
}

func nameText(name *string) string {
	if name == nil {
		return ""
	}
	return oneLine(*name)
}

// addrSpec writes an address. A draft may have one that is half typed (RFC 8621 §4.6): that is kept in quotes, where it cannot be taken for several.
func addrSpec(email string) string {
	email = strings.TrimSpace(oneLine(email))
	a, err := smtp.ParseAddress(email)
	switch {
	case email == "":
		return ""
	case err != nil || a.Domain == "":
		return plaintext.Quote(email)
	case a.NeedsUTF8() || strings.EqualFold(a.Wire(false), email):
		return email
	}
	return a.Wire(false) // the domain in ASCII, so that the message needs no SMTPUTF8 for it
}
