package letter

import (
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/internal/compose/composetest"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/queue/dsn"
)

func TestLettersAreValid(t *testing.T) {
	s := Sender{From: func() smtp.Address { return smtp.Address{Local: "postmaster", Domain: "bücher.example"} }, Hostname: "mx.test", Now: time.Now,
		Languages: func() []dsn.Language { return []dsn.Language{"vi", "en"} }}
	var all []string
	to := composetest.Addresses()
	for _, text := range composetest.Texts() {
		var b strings.Builder
		l := Letter{Text: func(dsn.Language) (string, string) { return text, text }, Attachment: &Attachment{text, []byte(text)}}
		if err := s.write(&b, l, to, "q1"); err != nil {
			t.Fatal(err)
		}
		all, to = append(all, b.String()), to[:1]
	}
	composetest.Check(t, all...)
}
