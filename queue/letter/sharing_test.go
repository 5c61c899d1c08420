package letter_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/queue/letter/lettertest"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

func TestSharesAreAnnouncedOnceAndAtMost20TimesADay(t *testing.T) {
	site := lettertest.New(t)
	owner := site.AddAccount("an@example.org")
	v := site.View()
	inbox, err := v.MailboxByName(store.AccountID(owner), "INBOX")
	v.Close()
	if err != nil {
		t.Fatal(err)
	}
	announce := func(who string, negative bool, want int) {
		t.Helper()
		op := &storepb.SetRights{Account: owner, Mailbox: inbox.Id, Who: who, Rights: uint32(store.RightRead), Negative: negative}
		if err := site.Sender().AnnounceShare(t.Context(), site.View, store.AccountID(owner), op); err != nil || len(site.Told) != want {
			t.Fatalf("%s: %d notifications, want %d: %v", who, len(site.Told), want, err)
		}
	}
	announce("nobody@example.org", false, 0)
	announce("an@example.org", false, 0)
	announce("anyone", true, 0)
	for i := 1; i <= 22; i++ {
		guest := fmt.Sprintf("guest%d@example.org", i)
		site.AddAccount(guest)
		announce(guest, false, min(i, 20))
		announce(guest, false, min(i, 20))
	}
	if !strings.Contains(site.Told[0], "guest1@example.org") || strings.Contains(site.Told[18], "There have been many") || !strings.Contains(site.Told[19], "There have been many") {
		t.Errorf("the first and the last notification:\n%s\n%s", site.Told[0], site.Told[19])
	}
	for range 24 {
		site.Do(&storepb.Command{Op: &storepb.Command_Tick{Tick: &storepb.Tick{Ms: uint64(time.Hour.Milliseconds())}}})
	}
	announce("anyone", false, 21)
}
