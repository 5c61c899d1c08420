package survey

import (
	"strings"
	"testing"

	"github.com/quorumail/quorumail/ops/admin"
)

func TestMissingPTRRecordNamesItsAddress(t *testing.T) {
	for name, want := range map[string]string{
		"7.2.0.192.in-addr.arpa":                                     "(192.0.2.7)",
		"7" + strings.Repeat(".0", 23) + ".8.b.d.0.1.0.0.2.ip6.arpa": "(2001:db8::7)",
	} {
		got := judged("PTR", admin.DNSRecord{Name: name, Type: "PTR", Verdict: admin.DNSMissing})
		if text := got.Problem.AsMessage().Text; !strings.Contains(text, want) {
			t.Errorf("%q lacks %s", text, want)
		}
	}
}
