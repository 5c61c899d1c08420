package state

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/kv"
	"github.com/quorumail/quorumail/store/storepb"
)

const lookupAndRead = uint32(store.RightLookup | store.RightRead)

func (b *bench) wantRights(reader, owner, mailbox uint64, want string) {
	b.t.Helper()
	if got := b.may(reader, owner, mailbox); got != want {
		b.t.Errorf("account %d may %q in mailbox %d, want %q", reader, got, mailbox, want)
	}
	listed := ""
	b.read(func(v *View) error {
		list, err := v.SharedWith(store.AccountID(reader))
		if i := slices.IndexFunc(list, func(m store.SharedMailbox) bool { return uint64(m.Mailbox) == mailbox }); i >= 0 {
			listed = list[i].Rights.String()
		}
		return err
	})
	if listed != want {
		b.t.Errorf("mailbox %d is listed with %q for account %d, want %q", mailbox, listed, reader, want)
	}
}

func (b *bench) read(f func(*View) error) {
	b.t.Helper()
	v := b.View()
	defer v.Close()
	if err := f(v); err != nil {
		b.t.Fatal(err)
	}
}

func (b *bench) folder(account uint64, name string) uint64 {
	b.t.Helper()
	return b.do(create(account, name)).Id
}

func (b *bench) editAccount(id uint64, edit func(*storepb.PutAccount)) {
	b.t.Helper()
	op := &storepb.PutAccount{}
	b.read(func(v *View) (err error) { op.Account, err = v.Account(store.AccountID(id)); return err })
	edit(op)
	b.do(&storepb.Command{Op: &storepb.Command_PutAccount{PutAccount: op}})
}

func (b *bench) renameTo(id uint64, address string) {
	b.t.Helper()
	b.editAccount(id, func(op *storepb.PutAccount) { op.Rename, op.Account.Address = true, address })
}

func (b *bench) grantAsAdmin(account, mailbox uint64, who string, siteWide bool) {
	b.t.Helper()
	c := setRights(account, mailbox, who, lookupAndRead, false)
	c.GetSetRights().ByAdmin, c.GetSetRights().SiteWide = true, siteWide
	b.do(c)
}

func aliasRemovalOf(address string) *storepb.Command {
	return &storepb.Command{Op: &storepb.Command_RemoveAlias{RemoveAlias: &storepb.RemoveAlias{Address: address}}}
}

func atFormat8(c *storepb.Command) *storepb.Command {
	c.Version = 8
	return c
}

func TestAnyoneStaysInTheOwnersDomain(t *testing.T) {
	b := newBench(t, "")
	an, near, far := b.account("an@example.test"), b.account("near@example.test"), b.account("far@other.test")
	box := b.folder(an, "x")
	b.share(an, box, Anyone, "lr")
	b.wantRights(near, an, box, "lr")
	b.wantRights(far, an, box, "")

	b.grantAsAdmin(an, box, Anyone, true)
	b.share(an, box, Anyone, "lrw")
	b.wantRights(near, an, box, "lrw")
	b.wantRights(far, an, box, "lr") // a user cannot widen it
	below := b.folder(an, "x/y")
	b.wantRights(near, an, below, "lrw")
	b.wantRights(far, an, below, "") // or multiply it

	b.drop(an, "x/y")
	below = b.do(remakeOf(an, 1)).Id
	b.wantRights(far, an, below, "")

	b.renameTo(an, "an@other.test")
	b.wantRights(near, an, below, "")
	b.wantRights(far, an, below, "lrw")

	b.editAccount(an, func(op *storepb.PutAccount) { op.Account.Shared = "News" })
	b.wantRights(near, an, b.folder(an, "x/z"), "lr") // a shared account's tree stays site-wide
}

func TestAnyoneOfFormat8StaysSiteWide(t *testing.T) {
	b := newBench(t, "")
	an, far := b.account("an@example.test"), b.account("far@other.test")
	box := b.folder(an, "x")
	b.do(atFormat8(setRights(an, box, Anyone, lookupAndRead, false)))
	b.share(an, box, Anyone, "lrw")
	b.wantRights(far, an, box, "lr")
	b.share(an, box, Anyone, "")
	b.wantRights(far, an, box, "")
}

func TestShareWakesOnlyItsGrantees(t *testing.T) {
	b := newBench(t, "")
	an, near, member, far := b.account("an@example.test"), b.account("near@example.test"), b.account("member@other.test"), b.account("far@other.test")
	b.group("team@other.test", "member@other.test")
	box := b.folder(an, "x")
	var changed []MailboxRef
	b.OnApplied(func(a Applied) { changed = a.Changed })
	for _, c := range []struct {
		who      string
		negative bool
		want     []uint64
	}{
		{who: Anyone, want: []uint64{near}},
		{who: "team@other.test", want: []uint64{member}},
		{who: "near@example.test", want: []uint64{near}},
		{who: Anyone, negative: true, want: []uint64{near, member}},
	} {
		b.do(setRights(an, box, c.who, lookupAndRead, c.negative))
		for _, reader := range []uint64{near, member, far} {
			b.read(func(v *View) error {
				refs, err := v.ShareWatches(store.AccountID(reader))
				if woken := slices.ContainsFunc(refs, func(r MailboxRef) bool { return slices.Contains(changed, r) }); woken != slices.Contains(c.want, reader) {
					t.Errorf("%+v: account %d woken: %t", c, reader, woken)
				}
				return err
			})
		}
	}
}

func TestGuestsShareOneEvaluationOfTheSameMoment(t *testing.T) {
	b := newBench(t, "")
	an, binh, chi := b.account("an@example.test"), b.account("binh@example.test"), b.account("chi@example.test")
	box := b.folder(an, "x")
	b.share(an, box, Anyone, "lr")
	access := func(v *View, reader uint64) *GuestAccess {
		a, err := v.GuestAccess(store.AccountID(reader), store.AccountID(an))
		if err != nil {
			t.Fatal(err)
		}
		return a
	}
	before := b.View()
	defer before.Close()
	first := access(before, binh)
	b.folder(chi, "unrelated")
	b.read(func(v *View) error {
		if access(v, chi) != first {
			t.Error("the ACLs were evaluated again")
		}
		return nil
	})
	b.share(an, box, Anyone, "")
	for range 2 {
		b.wantRights(binh, an, box, "")
		if got := access(before, binh); got.Digest != first.Digest {
			t.Errorf("an older view shows %+v", got)
		}
	}
}

// fillGrantee gives a grantee maxGrants entries in one owner's mailboxes, which need not exist.
func (b *bench) fillGrantee(kind, who string, owner uint64) {
	b.t.Helper()
	write := func(f func(w kv.Batch, k []byte) error) {
		w := b.db.NewBatch()
		defer w.Close()
		for i := range uint64(maxGrants) {
			if err := f(w, grantKey(kind, who, owner, 1<<32+i)); err != nil {
				b.t.Fatal(err)
			}
		}
		if err := w.Commit(false); err != nil {
			b.t.Fatal(err)
		}
	}
	write(func(w kv.Batch, k []byte) error { return w.Set(k, nil) })
	b.t.Cleanup(func() { write(func(w kv.Batch, k []byte) error { return w.Delete(k) }) })
}

func TestOneOwnerCannotUseUpAGranteesLimit(t *testing.T) {
	b := newBench(t, "")
	an, flooder := b.account("an@example.test"), b.account("flooder@example.test")
	b.account("binh@example.test")
	b.fillGrantee(whoAnyone, Anyone, flooder)
	b.fillGrantee(whoAccount, "binh@example.test", flooder)
	b.share(an, b.inbox(an).Id, Anyone, "lr")
	b.share(an, b.inbox(an).Id, "binh@example.test", "lr")
	if _, err := b.try(setRights(flooder, b.inbox(flooder).Id, "binh@example.test", 1, false)); !errors.Is(err, store.ErrTooLarge) {
		t.Errorf("one more entry of the flooder: %v", err)
	}
}

func TestSubfolderInheritsNoGrantWithoutItsDenial(t *testing.T) {
	b := newBench(t, "")
	an, binh := b.account("an@example.test"), b.account("binh@example.test")
	box := b.folder(an, "x")
	b.share(an, box, Anyone, "lr")
	b.do(setRights(an, box, "binh@example.test", lookupAndRead, true))
	b.fillGrantee(whoAccount, "binh@example.test", an)
	b.wantRights(binh, an, b.folder(an, "x/y"), "")
}

func TestUsersSharesPauseWhileTheOwnerIsSuspended(t *testing.T) {
	b := newBench(t, "")
	an, thief, boss := b.account("an@example.test"), b.account("thief@other.test"), b.account("boss@example.test")
	box := b.inbox(an).Id
	b.share(an, box, "thief@other.test", "lr")
	b.grantAsAdmin(an, box, "boss@example.test", false)
	b.share(an, box, "boss@example.test", "lrw")
	b.wantRights(thief, an, box, "lr")
	b.editAccount(an, func(op *storepb.PutAccount) { op.Account.Suspended = true })
	b.wantRights(thief, an, box, "")
	b.wantRights(boss, an, box, "lr")
	b.editAccount(an, func(op *storepb.PutAccount) { op.Account.Suspended = false })
	b.wantRights(thief, an, box, "lr")
}

func TestACLEntriesFollowARemovedAccount(t *testing.T) {
	b := newBench(t, "")
	an, binh := b.account("an@example.test"), b.account("binh@example.test")
	denied, granted, deleted := b.folder(an, "denied"), b.folder(an, "granted"), b.folder(an, "deleted")
	for _, box := range []uint64{denied, deleted} {
		b.share(an, box, Anyone, "lr")
		b.do(setRights(an, box, "binh@example.test", lookupAndRead, true))
	}
	b.share(an, granted, "binh@example.test", "lr")
	b.drop(an, "deleted")
	b.do(removalOf(binh))
	successor := b.account("binh@example.test")
	below, deleted := b.folder(an, "denied/below"), b.do(remakeOf(an, 1)).Id
	b.do(returnOf(binh, "binh.old@example.test"))
	for _, box := range []uint64{denied, below, deleted} {
		b.wantRights(binh, an, box, "")
		b.wantRights(successor, an, box, "lr")
	}
	b.wantRights(binh, an, granted, "lr")
	b.wantRights(successor, an, granted, "")
}

func TestDenialOutlivesItsGroup(t *testing.T) {
	b := newBench(t, "")
	an, intern := b.account("an@example.test"), b.account("intern@example.test")
	b.group("interns@example.test", "intern@example.test")
	box := b.folder(an, "x")
	b.share(an, box, Anyone, "lr")
	b.do(setRights(an, box, "interns@example.test", lookupAndRead, true))
	b.do(aliasRemovalOf("interns@example.test"))
	below := b.folder(an, "x/y")
	b.group("interns@example.test", "intern@example.test")
	b.wantRights(intern, an, box, "")
	b.wantRights(intern, an, below, "")

	b.do(aliasRemovalOf("interns@example.test"))
	b.do(setRights(an, box, "interns@example.test", 0, true)) // the owner can delete it
	b.wantRights(b.account("interns@example.test"), an, below, "lr")
}

// references describes everything that names an account in newReferencedAccount.
func (b *bench) references(sender uint64) (text string) {
	b.t.Helper()
	b.read(func(v *View) error {
		team, err1 := v.Alias("team@example.test")
		sales, err2 := v.Alias("sales@example.test")
		domain, err3 := v.Domain("example.test")
		account, err4 := v.Account(store.AccountID(sender))
		settings, err5 := v.Settings()
		text = fmt.Sprint(team.GetTargets(), sales.GetTargets(), []string{domain.GetCatchAll()}, account.GetMaySendAs(), []string{settings["address_book.site_readers"]})
		return errors.Join(err1, err2, err3, err4, err5)
	})
	return text
}

func (b *bench) putAlias(create bool, address string, targets ...string) {
	b.t.Helper()
	b.do(&storepb.Command{Op: &storepb.Command_PutAlias{PutAlias: &storepb.PutAlias{Create: create, Alias: &storepb.Alias{Address: address, Targets: targets}}}})
}

func (b *bench) newReferencedAccount() (an, sender uint64) {
	b.t.Helper()
	an, sender = b.account("an@example.test"), b.account("binh@example.test")
	b.group("team@example.test", "binh@example.test", "an@example.test")
	b.putAlias(true, "sales@example.test", "an+sales@example.test")
	b.do(&storepb.Command{Op: &storepb.Command_PutDomain{PutDomain: &storepb.PutDomain{Domain: &storepb.Domain{Name: "example.test", CatchAll: "an@example.test"}}}})
	b.editAccount(sender, func(op *storepb.PutAccount) { op.Account.MaySendAs = []string{"an@example.test"} })
	b.do(settingOf("address_book.site_readers", "an@example.test"))
	return an, sender
}

func TestReferencesFollowARemovedAccount(t *testing.T) {
	for _, version := range []uint32{8, store.FormatGuards} {
		b := newBench(t, "")
		an, sender := b.newReferencedAccount()
		removal := removalOf(an)
		removal.Version = version
		b.do(removal)
		b.account("an@example.test")
		if got, want := b.references(sender), "[binh@example.test] [] [] [] []"; got != want {
			t.Errorf("removed at format %d, with a successor: %s, want %s", version, got, want)
		}
		b.do(returnOf(an, "old@example.test"))
		want := "[binh@example.test old@example.test] [old+sales@example.test] [old@example.test] [old@example.test] [old@example.test]"
		if got := b.references(sender); got != want {
			t.Errorf("removed at format %d, restored: %s, want %s", version, got, want)
		}
	}
}

func TestRestoredAccountLeavesWhatWasReassigned(t *testing.T) {
	b := newBench(t, "")
	an, sender := b.newReferencedAccount()
	b.do(removalOf(an))
	b.do(aliasRemovalOf("team@example.test"))
	b.group("team@example.test", "binh@example.test")
	b.putAlias(false, "sales@example.test", "binh@example.test")
	b.do(returnOf(an, "an@example.test"))
	if got, want := b.references(sender), "[binh@example.test] [binh@example.test] [an@example.test] [an@example.test] [an@example.test]"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
}

func TestReferencesFollowARenamedAccount(t *testing.T) {
	b := newBench(t, "")
	an, sender := b.newReferencedAccount()
	b.renameTo(an, "new@example.test")
	want := "[binh@example.test new@example.test] [new+sales@example.test] [new@example.test] [new@example.test] [new@example.test]"
	if got := b.references(sender); got != want {
		t.Errorf("%s, want %s", got, want)
	}
}

// A removed account keeps its address, so it can have the same one as the account that it may send as.
func TestSendAsOfARemovedNamesakeEndsWithTheAccount(t *testing.T) {
	for version, want := range map[uint32]string{9: "[binh@example.test]", store.FormatLifecycles: "[]"} {
		b := newBench(t, "")
		an, sender := b.newReferencedAccount()
		b.do(removalOf(sender))
		b.renameTo(an, "binh@example.test")
		removal := removalOf(an)
		removal.Version = version
		b.do(removal)
		b.account("binh@example.test")
		b.do(returnOf(sender, "old@example.test"))
		b.read(func(v *View) error {
			a, err := v.Account(store.AccountID(sender))
			if got := fmt.Sprint(a.GetMaySendAs()); got != want {
				t.Errorf("at format %d it may send as %s, want %s", version, got, want)
			}
			return err
		})
	}
}

func TestSendAsOfItsOwnAddressEndsWhenAnAccountMoves(t *testing.T) {
	for version, want := range map[uint32]string{9: "[an@example.test x@example.test]", store.FormatLifecycles: "[x@example.test]"} {
		for _, undelete := range []bool{false, true} {
			b := newBench(t, "")
			an, list := b.account("an@example.test"), []string{"an@example.test", "x@example.test"}
			b.editAccount(an, func(op *storepb.PutAccount) { op.Account.MaySendAs = list })
			renamed := &storepb.Account{Id: an, Address: "new@example.test", MaySendAs: list}
			move := &storepb.Command{Op: &storepb.Command_PutAccount{PutAccount: &storepb.PutAccount{Rename: true, Account: renamed}}}
			if undelete {
				removal := removalOf(an)
				removal.Version = version
				b.do(removal)
				move = returnOf(an, renamed.Address)
			}
			move.Version = version
			b.do(move)
			b.read(func(v *View) error {
				a, err := v.AccountByAddress(renamed.Address)
				if got := fmt.Sprint(a.GetMaySendAs()); got != want {
					t.Errorf("format %d, undelete %t: it may send as %s, want %s", version, undelete, got, want)
				}
				return err
			})
		}
	}
}
