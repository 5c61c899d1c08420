package reports

import (
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/internal/compose/composetest"
	"github.com/quorumail/quorumail/protocol/smtp"
)

func TestReportsAreValid(t *testing.T) {
	var all []string
	domain := strings.Repeat(strings.Repeat("a", 60)+".", 4) + "test"
	for _, kind := range []Kind{DMARC, TLS} {
		d := draft{topic: topic{kind: kind, domain: domain}, from: smtp.Address{Local: "postmaster", Domain: "bücher.example"}, to: composetest.Addresses()[:3], now: time.Now()}
		var b strings.Builder
		if err := d.write(&b); err != nil {
			t.Fatal(err)
		}
		all = append(all, b.String())
	}
	for _, m := range composetest.Check(t, all...) {
		if name := m.Parts[1].Filename; !strings.HasPrefix(name, "xn--bcher-kva.example!"+domain+"!") {
			t.Errorf("the file is called %s", name)
		}
	}
}
