package state

import (
	"bytes"
	"errors"
	"testing"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// bring takes a message of another server, known there by one letter.
func (b *bench) bring(letter byte, account, mailbox uint64) error {
	b.t.Helper()
	c := add(b.body("from elsewhere"), account)
	c.GetAddMessage().ImportKey = bytes.Repeat([]byte{letter}, importKeyBytes)
	c.GetAddMessage().Targets[0].Mailbox = mailbox
	_, err := b.try(c)
	return err
}

func (b *bench) knows(account uint64, letters string) (known string) {
	b.t.Helper()
	var keys [][]byte
	for i := range letters {
		keys = append(keys, bytes.Repeat([]byte{letters[i]}, importKeyBytes))
	}
	v := b.View()
	defer v.Close()
	found, err := v.Imported(store.AccountID(account), keys)
	if err != nil {
		b.t.Fatal(err)
	}
	for i, yes := range found {
		if yes {
			known += letters[i : i+1]
		}
	}
	return known
}

func TestImportedMessageComesOnce(t *testing.T) {
	b := newBench(t, "")
	an, binh := b.account("an@example.test"), b.account("binh@example.test")
	expect := func(what string, err, want error) {
		t.Helper()
		if !errors.Is(err, want) || (err == nil) != (want == nil) {
			t.Errorf("%s: %v, want %v", what, err, want)
		}
	}
	expect("the first time", b.bring('x', an, 0), nil)
	expect("the second time", b.bring('x', an, 0), store.ErrExists)
	expect("another account's", b.bring('x', binh, 0), nil)
	expect("another message", b.bring('y', an, 0), nil)
	if got := b.knows(an, "wxyz"); got != "xy" {
		t.Errorf("known are %q", got)
	}
	if got := b.inbox(an).Messages; got != 2 {
		t.Errorf("%d messages", got)
	}

	// The owner has deleted it.
	b.do(&storepb.Command{Op: &storepb.Command_Expunge{Expunge: &storepb.Expunge{Account: an, Mailbox: b.inbox(an).Id, All: true}}})
	expect("after it was deleted", b.bring('x', an, 0), store.ErrExists)

	// A mailbox that is deleted takes along what is known of its mail.
	old := b.do(&storepb.Command{Op: &storepb.Command_CreateMailbox{CreateMailbox: &storepb.CreateMailbox{Account: an, Name: "Old"}}}).Id
	expect("into a mailbox", b.bring('o', an, old), nil)
	b.do(&storepb.Command{Op: &storepb.Command_DeleteMailbox{DeleteMailbox: &storepb.DeleteMailbox{Account: an, Mailbox: old}}})
	if got := b.knows(an, "xo"); got != "x" {
		t.Errorf("without the mailbox are known %q", got)
	}
	expect("into another mailbox", b.bring('o', an, 0), nil)
	expect("and once more", b.bring('o', an, 0), store.ErrExists)

	b.do(&storepb.Command{Op: &storepb.Command_ForgetImports{ForgetImports: &storepb.ForgetImports{Account: an}}})
	expect("after all was forgotten", b.bring('x', an, 0), nil)
	expect("for the other account it was not", b.bring('x', binh, 0), store.ErrExists)
	b.do(&storepb.Command{Op: &storepb.Command_RemoveAccount{RemoveAccount: &storepb.RemoveAccount{Account: binh}}})
}

// What the quota refused may come later.
func TestRefusedImportIsNotRemembered(t *testing.T) {
	b := newBench(t, "")
	an := b.account("an@example.test")
	b.do(&storepb.Command{Op: &storepb.Command_PutSetting{PutSetting: &storepb.PutSetting{Name: store.SettingQuotaMessages, Value: "1"}}})
	if err := b.bring('x', an, 0); err != nil {
		t.Fatal(err)
	}
	if err := b.bring('y', an, 0); !errors.Is(err, store.ErrOverQuota) {
		t.Errorf("over quota: %v", err)
	}
	b.do(&storepb.Command{Op: &storepb.Command_PutSetting{PutSetting: &storepb.PutSetting{Name: store.SettingQuotaMessages, Value: "9"}}})
	if err := b.bring('y', an, 0); err != nil {
		t.Errorf("with room: %v", err)
	}
}

func TestImportsAreForgottenAfterTwoQuarters(t *testing.T) {
	b := newBench(t, "")
	an := b.account("an@example.test")
	days := func(n int) {
		for range n {
			b.do(&storepb.Command{Op: &storepb.Command_Tick{Tick: &storepb.Tick{Ms: 24 * hourMs}}})
		}
	}
	for _, step := range []struct {
		days  int
		known string
	}{{90, "x"}, {91, "x"}, {1, ""}} {
		if step.days == 90 {
			if err := b.bring('x', an, 0); err != nil {
				t.Fatal(err)
			}
		}
		if days(step.days); b.knows(an, "x") != step.known {
			t.Errorf("after %d days more, known are %q, want %q", step.days, b.knows(an, "x"), step.known)
		}
	}
}

func TestImportIsForOneMailbox(t *testing.T) {
	b := newBench(t, "")
	an, binh := b.account("an@example.test"), b.account("binh@example.test")
	for what, change := range map[string]func(*storepb.AddMessage){
		"a short key":  func(m *storepb.AddMessage) { m.ImportKey = []byte("short") },
		"two accounts": func(m *storepb.AddMessage) { m.Targets = append(m.Targets, &storepb.Target{Account: binh}) },
		"resent":       func(m *storepb.AddMessage) { m.ResendKey = make([]byte, store.ResendKeyBytes) },
	} {
		c := add(b.body("from elsewhere"), an)
		c.GetAddMessage().ImportKey = make([]byte, importKeyBytes)
		change(c.GetAddMessage())
		if _, err := b.try(c); !errors.Is(err, store.ErrInvalid) {
			t.Errorf("%s: %v", what, err)
		}
	}
	// A cluster that is being upgraded must not take it as a message like any other: it would come twice.
	c := add(b.body("from elsewhere"), an)
	c.GetAddMessage().ImportKey = make([]byte, importKeyBytes)
	if _, ok := Plain(c.GetAddMessage()); ok || Needs(c) != 5 {
		t.Error("an import is written in an old format")
	}
}

func TestImportedUIDLIsStoredWithTheEmail(t *testing.T) {
	b := newBench(t, "")
	c := add(b.body("imported"), b.account("an@example.test"))
	c.GetAddMessage().Pop3Uidl = "two\r\nlines"
	if _, err := b.try(c); !errors.Is(err, store.ErrInvalid) {
		t.Errorf("an invalid UIDL: %v", err)
	}
	c = add(b.body("imported"), c.GetAddMessage().Targets[0].Account)
	c.GetAddMessage().Pop3Uidl = "UID7-1600"
	res, err := b.try(c)
	if err != nil || Needs(c) != store.FormatGuards {
		t.Fatalf("error %v, format %d", err, Needs(c))
	}
	v := b.View()
	defer v.Close()
	if e, err := v.Email(store.EmailID(res.Placed[0].Email)); e.GetPop3Uidl() != "UID7-1600" {
		t.Errorf("stored %v, %v", e, err)
	}
}
