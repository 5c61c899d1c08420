package sieve

import (
	"strings"
	"testing"
)

// RFC 9042 §4, §6.
func TestMailboxIsFoundByItsID(t *testing.T) {
	host := Host{MailboxWithID: func(id string) (string, error) { return map[string]string{"M1": "renamed"}[id], nil }}
	for source, want := range map[string]string{
		`fileinto :mailboxid "M1" "old";`: "renamed",
		`fileinto :mailboxid "M2" "old";`: "old",
		`if mailboxidexists ["M1", "M2"] { fileinto "both"; } elsif mailboxidexists "M1" { fileinto "one"; }`: "one",
	} {
		s, err := Compile("", `require ["fileinto", "mailboxid"];`+source)
		if err != nil {
			t.Fatal(err)
		}
		if res, err := Run(Input{Message: NewMessage(strings.NewReader(""), 0), Host: host}, s); err != nil || res.Actions[0].Mailbox != want {
			t.Errorf("%s: %+v, %v", source, res, err)
		}
	}
}
