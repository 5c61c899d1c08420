package email

import (
	"strings"

	"github.com/quorumail/quorumail/internal/plaintext"
	"github.com/quorumail/quorumail/protocol/smtp"
)

func addressWords(list []Address) []string {
	var words []string
	for _, a := range list {
		one := phraseWords(a.Name)
		if spec := addrSpec(a.Email); spec != "" || len(one) > 0 {
			words = appendElement(words, append(one, "<"+spec+">"))
		}
	}
	return words
}

func groupWords(list []Group) []string {
	var words []string
	for _, g := range list {
		one := addressWords(g.Addresses)
		if name := phraseWords(g.Name); len(name) > 0 {
			// RFC 2047 §5: a blank divides an encoded-word from the colon.
			one = append(append(name, ":"), one...)
			one[len(one)-1] += ";"
		}
		words = appendElement(words, one)
	}
	return words
}

// appendElement adds the words of one element to those of a list with commas.
func appendElement(words, element []string) []string {
	if len(words) > 0 && len(element) > 0 {
		words[len(words)-1] += ","
	}
	return append(words, element...)
}

func phraseWords(name *string) []string {
	if name == nil {
		return nil
	}
	text := strings.TrimSpace(oneLine(*name))
	if text == "" || needsEncoding(text) || len(text) > maxLineBytes/4 {
		return encodedWords(text)
	}
	return []string{plaintext.Quote(text)}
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
