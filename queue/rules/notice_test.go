package rules

import (
	"fmt"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/internal/compose/composetest"
	"github.com/quorumail/quorumail/protocol/sieve"
)

func TestAutomaticMessagesAreValid(t *testing.T) {
	var all []string
	for _, text := range composetest.Texts() {
		text = strings.NewReplacer("\x00", "", "\xff", "", "\rc", "").Replace(text) // a script cannot have these
		entity := "Content-Type: multipart/mixed; boundary=b\n\n--b\n\n" + text +
			"\n--b\nContent-Type: text/html\nContent-Disposition: inline; filename=\"Tết.html\"\n\n" + text + "\n--b--\n"
		for _, script := range []string{
			fmt.Sprintf(`vacation :from "\"Ân, Lê\" <an@example.org>" :subject %s %[1]s;`, sieve.Quote(text)),
			fmt.Sprintf(`vacation :mime %s;`, sieve.Quote(entity)),
			fmt.Sprintf(`notify :message %s "mailto:n@b%%C3%%BCcher.example";`, sieve.Quote(text)),
		} {
			r := newRig(t)
			r.put(r.an, "own", script)
			r.deliver(post{fields: "References: " + composetest.References() + "\r\n"})
			all = append(all, r.leaving())
		}
	}
	if m := composetest.Check(t, all...)[4]; len(m.Parts) != 2 || m.Parts[1].Filename != "Tết.html" || string(m.Parts[1].Content) != composetest.Texts()[1] {
		t.Errorf("the script's MIME entity became\n%s", all[4])
	}
}
