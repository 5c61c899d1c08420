package mailflow

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/queue"
	"github.com/quorumail/quorumail/store/storepb"
)

func TestOnlyOwnMailIsSigned(t *testing.T) {
	trusted := []netip.Prefix{netip.MustParsePrefix("10.0.0.0/8")}
	for name, tt := range map[string]struct {
		m    *storepb.QueueMessage
		want bool
	}{
		"a user's":        {&storepb.QueueMessage{Account: 7, Client: "192.0.2.7"}, true},
		"a notice":        {&storepb.QueueMessage{}, true},
		"a printer's":     {&storepb.QueueMessage{Client: "10.1.2.3"}, true},
		"a stranger's":    {&storepb.QueueMessage{Client: "192.0.2.7"}, false},
		"of nobody knows": {&storepb.QueueMessage{Client: "?"}, false},
	} {
		if got := ownMail(&queue.Message{QueueMessage: tt.m}, trusted); got != tt.want {
			t.Errorf("%s: %t", name, got)
		}
	}
}

func TestTheAuthorsDomainSigns(t *testing.T) {
	for from, want := range map[string]string{
		"An <an@Example.TEST>": "example.test", "an@example.test, binh@example.test": "example.test", "an@example.test, x@other.test": "", "": "", "an@xn--mller-kva.example": "müller.example",
	} {
		s, err := mime.Summarize(strings.NewReader("From: " + from + "\r\n\r\nx\r\n"))
		if err != nil {
			t.Fatal(err)
		}
		if got := authorDomain(&queue.Message{Summary: s.Marshal()}); got != want {
			t.Errorf("%q: %q, want %q", from, got, want)
		}
	}
}
