package state

import (
	"errors"
	"slices"
	"testing"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

func settingOf(name, value string) *storepb.Command {
	return &storepb.Command{Op: &storepb.Command_PutSetting{PutSetting: &storepb.PutSetting{Name: name, Value: value}}}
}

func undeleteWindow(value string) *storepb.Command {
	return settingOf(store.SettingUndeleteWindow, value)
}

func partOf(deletion uint64, uids ...uint32) *storepb.DeletionPart {
	return &storepb.DeletionPart{Deletion: deletion, Uids: uids}
}

func purgeOf(account uint64, parts ...*storepb.DeletionPart) *storepb.Command {
	return &storepb.Command{Op: &storepb.Command_PurgeDeleted{PurgeDeleted: &storepb.PurgeDeleted{Account: account, Parts: parts}}}
}

func undeleteOf(account, mailbox uint64, parts ...*storepb.DeletionPart) *storepb.Command {
	return &storepb.Command{Op: &storepb.Command_UndeleteMessages{UndeleteMessages: &storepb.UndeleteMessages{Account: account, Mailbox: mailbox, Parts: parts}}}
}

func removalOf(account uint64) *storepb.Command {
	return &storepb.Command{Op: &storepb.Command_RemoveAccount{RemoveAccount: &storepb.RemoveAccount{Account: account}}}
}

func returnOf(account uint64, address string) *storepb.Command {
	return &storepb.Command{Op: &storepb.Command_UndeleteAccount{UndeleteAccount: &storepb.UndeleteAccount{Account: account, Address: address}}}
}

func remakeOf(account, deletion uint64) *storepb.Command {
	return &storepb.Command{Op: &storepb.Command_UndeleteMailbox{UndeleteMailbox: &storepb.UndeleteMailbox{Account: account, Deletion: deletion}}}
}

// part guesses messages of one of so many deletions.
func (s *story) part(deletions int) *storepb.DeletionPart {
	p := partOf(uint64(1 + s.r.IntN(deletions)))
	for uid := range uint32(40) {
		if s.r.IntN(3) > 0 {
			p.Uids = append(p.Uids, uid)
		}
	}
	return p
}

func (s *story) undeleteOperation(a uint64) *storepb.Command {
	switch s.r.IntN(9) {
	case 0:
		return undeleteWindow([]string{"0s", "1s", "14d", "rubbish"}[s.r.IntN(4)])
	case 1:
		return settingOf(store.SettingUndeleteExtraBytes, []string{"0", "1KiB", "1GiB"}[s.r.IntN(3)])
	case 2:
		return purgeOf(a, s.part(8), s.part(8))
	case 3, 4:
		return remakeOf(a, s.part(8).Deletion)
	case 5, 6:
		return returnOf(3, s.server()+"@example.test")
	}
	return undeleteOf(a, s.box(a), s.part(4), s.part(8))
}

func (b *bench) kept(account uint64) *storepb.Kept {
	v := b.View()
	defer v.Close()
	k, err := v.Kept(store.AccountID(account))
	if err != nil {
		b.t.Fatal(err)
	}
	return k
}

func (b *bench) expungeInbox(account uint64) {
	b.do(&storepb.Command{Op: &storepb.Command_Expunge{Expunge: &storepb.Expunge{Account: account, Mailbox: b.inbox(account).Id, All: true}}})
}

func (b *bench) passDays(n int) {
	for range n {
		b.do(&storepb.Command{Op: &storepb.Command_Tick{Tick: &storepb.Tick{Ms: dayMs}}})
	}
}

func TestDeletionsExpireInBoundedSteps(t *testing.T) {
	b := newBench(t, "")
	an := b.account("an@example.test")
	n := int64(b.crowd(an, releasedPerTick+1).Messages)
	b.do(removalOf(an))
	b.passDays(12)
	for _, want := range []int64{n, n - releasedPerTick, 0} {
		if b.passDays(1); b.kept(an).Messages != want {
			t.Errorf("kept: %v, want %d messages", b.kept(an), want)
		}
	}
	if _, err := b.try(returnOf(an, "an@example.test")); !errors.Is(err, store.ErrNotFound) {
		t.Errorf("the account after the window: %v", err)
	}
}

func TestAppendAndExpungeCannotFillTheDisk(t *testing.T) {
	b := newBench(t, "")
	an := b.account("an@example.test")
	b.do(settingOf(store.SettingQuotaMessages, "10"))
	b.do(settingOf(store.SettingUndeleteExtraBytes, "110KB")) // two messages
	for range 10 {
		b.do(add(b.beside("a", "b"), an))
	}
	if b.expungeInbox(an); b.kept(an).Messages != 10 {
		t.Errorf("of a whole mailbox is kept: %v", b.kept(an))
	}
	for range 40 {
		b.do(add(b.beside("a", "b"), an))
		b.expungeInbox(an)
	}
	if k := b.kept(an); k.Messages != 12 || k.First != 30 {
		t.Errorf("kept: %v, want the newest 12", k)
	}
}

func TestAccountComesBackWithLastingMemosOnly(t *testing.T) {
	if !slices.IsSorted(lastingMemos) {
		t.Fatal("the lasting kinds are out of order")
	}
	for _, kind := range append([]string{"oidc-binding", "profile", "scim-profile", "scim-user", "second-factor-required", SuspensionMemo}, lastingMemosOfFormat8...) {
		if !slices.Contains(lastingMemos, kind) {
			t.Errorf("a restored account loses %s", kind)
		}
	}
	b := newBench(t, "")
	an := b.account("an@example.test")
	kinds := append([]string{"admin-role", "push", "second-factor-tries", "sieve-failure", "web-session", "web-token"}, lastingMemos...)
	for _, kind := range kinds {
		b.do(&storepb.Command{Op: &storepb.Command_ChangeMemos{ChangeMemos: &storepb.ChangeMemos{Changes: []*storepb.MemoChange{{Account: an, Kind: kind}}}}})
	}
	b.do(removalOf(an))
	if err := b.Check(); err != nil {
		t.Error(err)
	}
	b.do(returnOf(an, "an@example.test"))
	for _, kind := range kinds {
		if there, err := has(b.db, memoKey(an, kind, nil)); err != nil || there != slices.Contains(lastingMemos, kind) {
			t.Errorf("%s is there: %v, %v", kind, there, err)
		}
	}
	if _, err := b.eventsSince(uint64(len(standardMailboxes))); !errors.Is(err, store.ErrNotFound) {
		t.Errorf("a client that knew the account before is not made to read it anew: %v", err)
	}
}

func TestMailboxComesBackWithItsOwnRights(t *testing.T) {
	b := newBench(t, "")
	an, binh, chi, dung := b.account("an@example.test"), b.account("binh@example.test"), b.account("chi@example.test"), b.account("dung@example.test")
	top, _ := b.create(an, "Work")
	box, _ := b.create(an, "Work/Pay")
	b.share(an, top, "binh@example.test", "lr")
	b.share(an, box, "chi@example.test", "lr")
	b.share(an, box, "dung@example.test", "lr")
	b.drop(an, "Work/Pay")
	b.do(removalOf(dung))
	namesake := b.account("dung@example.test")
	box = b.do(remakeOf(an, 1)).Id
	for reader, want := range map[uint64]string{binh: "", chi: "lr", namesake: ""} {
		if got := b.may(reader, an, box); got != want {
			t.Errorf("account %d may %q, want %q", reader, got, want)
		}
	}
}
