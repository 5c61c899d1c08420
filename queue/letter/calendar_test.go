package letter_test

import (
	"strings"
	"testing"

	"github.com/quorumail/quorumail/queue/letter/lettertest"
	"github.com/quorumail/quorumail/store"
)

func TestCalendarSharesAndLinksAreAnnounced(t *testing.T) {
	site := lettertest.New(t)
	owner := store.AccountID(site.AddAccount("an@example.org"))
	for _, share := range [][2]string{{"Work", "binh@example.org"}, {"Home", "binh@example.org"}, {"Work", ""}, {"", ""}} {
		if err := site.Sender().AnnounceCalendarShare(t.Context(), site.View, owner, share[0], share[1]); err != nil {
			t.Fatal(err)
		}
	}
	want := []string{"binh@example.org", "secret link", "free and busy"}
	if len(site.Told) != len(want) {
		t.Fatalf("%d notifications, want %d", len(site.Told), len(want))
	}
	for i, text := range site.Told {
		if !strings.Contains(strings.ReplaceAll(text, "=\r\n", ""), want[i]) {
			t.Errorf("%q is missing in\n%s", want[i], text)
		}
	}
}
