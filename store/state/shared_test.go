package state

import (
	"bytes"
	"errors"
	"fmt"
	"testing"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

func rights(t *testing.T, letters string) store.Rights {
	t.Helper()
	r, ok := store.ParseRights(letters)
	if !ok {
		t.Fatalf("%q are no rights", letters)
	}
	return r
}

func (b *bench) share(account, mailbox uint64, who, letters string) {
	b.t.Helper()
	b.do(setRights(account, mailbox, who, uint32(rights(b.t, letters)), false))
}

func setRights(account, mailbox uint64, who string, rights uint32, negative bool) *storepb.Command {
	return &storepb.Command{Op: &storepb.Command_SetRights{SetRights: &storepb.SetRights{Account: account, Mailbox: mailbox, Who: who, Rights: rights, Negative: negative}}}
}

func (b *bench) group(address string, targets ...string) {
	b.t.Helper()
	b.do(&storepb.Command{Op: &storepb.Command_PutAlias{PutAlias: &storepb.PutAlias{Create: true, Alias: &storepb.Alias{Address: address, Targets: targets, Group: true}}}})
}

func (b *bench) may(reader, owner, mailbox uint64) string {
	b.t.Helper()
	v := b.View()
	defer v.Close()
	r, err := v.Rights(store.AccountID(reader), store.AccountID(owner), store.MailboxID(mailbox))
	if err != nil {
		b.t.Fatal(err)
	}
	return r.String()
}

// sharedWith is what an account finds of others, "mailbox:rights".
func (b *bench) sharedWith(reader uint64) string {
	b.t.Helper()
	v := b.View()
	defer v.Close()
	list, err := v.SharedWith(store.AccountID(reader))
	if err != nil {
		b.t.Fatal(err)
	}
	out := ""
	for _, s := range list {
		out += fmt.Sprintf("%d:%s ", s.Mailbox, s.Rights)
	}
	return out
}

// RFC 4314 §2: rights are those of all identifiers that fit, less the negative ones.
func TestRightsAddUp(t *testing.T) {
	b := newBench(t, "")
	an, binh, chi := b.account("an@example.test"), b.account("binh@example.test"), b.account("chi@example.test")
	b.group("inner@example.test", "binh@example.test")
	b.group("team@example.test", "inner@example.test", "chi@example.test")
	box := b.inbox(an).Id
	b.share(an, box, Anyone, "l")
	b.share(an, box, "team@example.test", "rs")
	b.share(an, box, "binh@example.test", "w")
	b.do(setRights(an, box, "chi@example.test", uint32(store.RightSeen), true))
	for reader, want := range map[uint64]string{an: "lrswipkxtea", binh: "lrsw", chi: "lr"} {
		if got := b.may(reader, an, box); got != want {
			t.Errorf("account %d may %s, want %s", reader, got, want)
		}
	}
	if got, want := b.sharedWith(binh), fmt.Sprintf("%d:lrsw ", box); got != want {
		t.Errorf("binh finds %q, want %q", got, want)
	}
	if got := b.sharedWith(an); got != "" {
		t.Errorf("the owner finds its own mailbox among others': %q", got)
	}
	for who, want := range map[string]error{"an@example.test": store.ErrInvalid, "nobody@example.test": store.ErrNotFound, "": store.ErrNotFound, "all": store.ErrNotFound} {
		if _, err := b.try(setRights(an, box, who, 1, false)); !errors.Is(err, want) {
			t.Errorf("rights for %q: %v, want %v", who, err, want)
		}
	}
}

// Who comes later under the address of an account or a group that is gone has none of its rights.
func TestRightsEndWithWhomTheyWereGivenTo(t *testing.T) {
	b := newBench(t, "")
	an, binh, chi := b.account("an@example.test"), b.account("binh@example.test"), b.account("chi@example.test")
	b.group("team@example.test", "chi@example.test")
	box := b.do(create(an, "Projects")).Id
	b.share(an, box, "binh@example.test", "lr")
	b.share(an, box, "team@example.test", "lr")
	b.do(&storepb.Command{Op: &storepb.Command_RemoveAccount{RemoveAccount: &storepb.RemoveAccount{Account: binh}}})
	b.do(&storepb.Command{Op: &storepb.Command_RemoveAlias{RemoveAlias: &storepb.RemoveAlias{Address: "team@example.test"}}})
	b.group("team@example.test", "chi@example.test")
	for _, reader := range []uint64{b.account("binh@example.test"), chi} {
		if got := b.may(reader, an, box) + b.sharedWith(reader); got != "" {
			t.Errorf("account %d may %q", reader, got)
		}
	}
	b.share(an, box, "chi@example.test", "lr")
	b.do(&storepb.Command{Op: &storepb.Command_DeleteMailbox{DeleteMailbox: &storepb.DeleteMailbox{Account: an, Mailbox: box}}})
	if got := b.sharedWith(chi); got != "" {
		t.Errorf("chi still finds %q", got)
	}
	b.share(an, b.inbox(an).Id, "chi@example.test", "lr")
	b.do(&storepb.Command{Op: &storepb.Command_RemoveAccount{RemoveAccount: &storepb.RemoveAccount{Account: an}}})
	if got := b.sharedWith(chi); got != "" {
		t.Errorf("chi still finds %q of an account that is gone", got)
	}
}

func create(account uint64, name string) *storepb.Command {
	return &storepb.Command{Op: &storepb.Command_CreateMailbox{CreateMailbox: &storepb.CreateMailbox{Account: account, Name: name}}}
}

// RFC 4314 §4, CREATE: a new mailbox inherits the rights of the one above it. That of an account that is nobody's is its INBOX.
func TestNewMailboxesInheritRights(t *testing.T) {
	b := newBench(t, "")
	an, binh := b.account("an@example.test"), b.account("binh@example.test")
	b.share(an, b.inbox(an).Id, "binh@example.test", "lr")
	box := b.do(create(an, "Projects")).Id
	if got := b.may(binh, an, box); got != "" {
		t.Errorf("what a person makes beside the INBOX is shared: %s", got)
	}
	b.share(an, box, "binh@example.test", "lrk")
	if got := b.may(binh, an, b.do(create(an, "Projects/2026")).Id); got != "lrk" {
		t.Errorf("below: %q", got)
	}
	sales := b.do(&storepb.Command{Op: &storepb.Command_PutAccount{PutAccount: &storepb.PutAccount{Create: true, Account: &storepb.Account{Address: "sales@example.test", Shared: "Sales"}}}}).Id
	b.share(sales, b.inbox(sales).Id, "binh@example.test", "lrk")
	if got := b.may(binh, sales, b.do(create(sales, "Done")).Id); got != "lrk" {
		t.Errorf("of the office: %q", got)
	}
}

func TestSharedNamesAreOneAccounts(t *testing.T) {
	b := newBench(t, "")
	an := b.account("an@example.test")
	put := func(id uint64, address, shared string) (*storepb.Result, error) {
		return b.try(&storepb.Command{Op: &storepb.Command_PutAccount{PutAccount: &storepb.PutAccount{Create: id == 0, Account: &storepb.Account{Id: id, Address: address, Shared: shared}}}})
	}
	res, err := put(0, "sales@example.test", "Kinh doanh")
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"a/b", "\x01"} {
		if _, err := put(an, "", name); !errors.Is(err, store.ErrInvalid) {
			t.Errorf("%q: %v", name, err)
		}
	}
	if _, err := put(an, "", "Kinh doanh"); !errors.Is(err, store.ErrExists) {
		t.Errorf("a name that is taken: %v", err)
	}
	if _, err := put(res.Id, "", "Sales"); err != nil {
		t.Errorf("another name: %v", err)
	}
	if _, err := put(an, "", "Kinh doanh"); err != nil {
		t.Errorf("a name that became free: %v", err)
	}
	b.do(&storepb.Command{Op: &storepb.Command_RemoveAccount{RemoveAccount: &storepb.RemoveAccount{Account: an}}})
	v := b.View()
	defer v.Close()
	if _, err := v.AccountByShared("Kinh doanh"); !errors.Is(err, store.ErrNotFound) {
		t.Errorf("the name outlived its account: %v", err)
	}
	if a, err := v.AccountByShared("Sales"); err != nil || a.Id != res.Id {
		t.Errorf("Sales is %v, %v", a, err)
	}
}

func flagAs(account, mailbox, reader uint64, letters string, t *testing.T, mode uint32, flags store.Flags, keywords ...string) *storepb.Command {
	return &storepb.Command{Op: &storepb.Command_StoreFlags{StoreFlags: &storepb.StoreFlags{Account: account, Mailbox: mailbox, Uids: store.PackUIDs(store.UIDSet{{First: 1, Last: 2000}}),
		Mode: mode, Flags: uint32(flags), Keywords: keywords, Reader: reader, Rights: uint32(rights(t, letters))}}}
}

func (b *bench) unseen(reader, owner, mailbox uint64) uint32 {
	b.t.Helper()
	v := b.View()
	defer v.Close()
	n, err := v.UnseenBy(store.AccountID(reader), store.AccountID(owner), store.MailboxID(mailbox))
	if err != nil {
		b.t.Fatal(err)
	}
	return n
}

func TestEachReaderHasSeenOfHisOwn(t *testing.T) {
	b := newBench(t, "")
	an, binh, chi := b.account("an@example.test"), b.account("binh@example.test"), b.account("chi@example.test")
	mb := b.crowd(an, 1500)
	res := b.do(flagAs(an, mb.Id, binh, "lrs", t, FlagsAdd, store.FlagSeen|store.FlagFlagged, "work"))
	if res.Modseq != mb.HighestModseq+1 {
		t.Errorf("what binh has seen is mod-sequence %d after %d: his other sessions learn nothing", res.Modseq, mb.HighestModseq)
	}
	now := b.inbox(an)
	if now.Unseen != 1500 || b.unseen(binh, an, mb.Id) != 0 || b.unseen(chi, an, mb.Id) != 1500 {
		t.Errorf("unseen: by an %d, binh %d, chi %d", now.Unseen, b.unseen(binh, an, mb.Id), b.unseen(chi, an, mb.Id))
	}
	v := b.View()
	e, err := v.Entry(store.AccountID(an), store.MailboxID(mb.Id), 7)
	v.Close()
	if err != nil || e.Flags != 0 || len(e.Keywords) > 0 {
		t.Errorf("who may only mark as seen has set %v (%v)", e, err)
	}
	if again := b.do(flagAs(an, mb.Id, binh, "lrs", t, FlagsAdd, store.FlagSeen)); again.Modseq != res.Modseq {
		t.Error("what changed nothing has a mod-sequence")
	}
	// FLAGS () of somebody who may not change \Seen leaves it.
	b.do(flagAs(an, mb.Id, binh, "lrw", t, FlagsReplace, store.FlagAnswered, "work"))
	if b.unseen(binh, an, mb.Id) != 0 {
		t.Error("\\Seen was taken away without the right to it")
	}
	// What is copied and moved within the owner's mailboxes is as new to everybody as it was.
	box := b.do(create(an, "Done")).Id
	b.do(&storepb.Command{Op: &storepb.Command_CopyMessages{CopyMessages: &storepb.CopyMessages{Account: an, Mailbox: mb.Id, Uids: store.PackUIDs(store.UIDSet{{First: 1, Last: 10}}),
		DestMailbox: box, Move: true, Reader: chi, Rights: uint32(store.RightInsert | store.RightWrite)}}})
	if n, m := b.unseen(binh, an, box), b.unseen(chi, an, box); n != 0 || m != 10 {
		t.Errorf("of 10 moved messages %d are new to binh, who had read them, and %d to chi", n, m)
	}
	b.do(&storepb.Command{Op: &storepb.Command_RemoveAccount{RemoveAccount: &storepb.RemoveAccount{Account: binh}}}) // Check says whether all went along
}

// The rows of what was read in a mailbox with a long past have no bound, so a command must not write something for each.
func TestWhatWasSeenGoesInFewBytes(t *testing.T) {
	const commit, rows = 10 << 10, 5000
	for _, ends := range []string{"mailbox", "reader"} {
		b := newBenchOf(t, Config{commitBytes: commit})
		an, binh, chi := b.account("an@example.test"), b.account("binh@example.test"), b.account("chi@example.test")
		inbox, box := b.crowd(an, 1).Id, b.do(create(an, "Old")).Id
		b.do(copyOf(an, inbox, box, 1, false))
		for _, mb := range []uint64{inbox, box} {
			b.do(flagAs(an, mb, binh, "lrs", t, FlagsAdd, store.FlagSeen))
			b.do(flagAs(an, mb, chi, "lrs", t, FlagsAdd, store.FlagSeen))
		}
		past := b.db.NewBatch()
		for row := range uint32(rows) {
			if err := past.Set(seenKey(binh, an, box, row+1), new(seenBits)[:]); err != nil {
				t.Fatal(err)
			}
		}
		if err := errors.Join(past.Commit(false), past.Close()); err != nil {
			t.Fatal(err)
		}
		end := &storepb.Command{Op: &storepb.Command_DeleteMailbox{DeleteMailbox: &storepb.DeleteMailbox{Account: an, Mailbox: box}}}
		if ends == "reader" {
			end.Op = &storepb.Command_RemoveAccount{RemoveAccount: &storepb.RemoveAccount{Account: binh}}
		}
		commits := 0
		b.OnApplied(func(Applied) { commits++ })
		b.index += 2
		if err := b.Apply([]Entry{{Index: b.index - 1, Term: 1, Command: b.command(end)}, {Index: b.index, Term: 1, Command: b.command(create(an, "New"))}}); err != nil {
			t.Fatal(err)
		}
		if commits != 1 {
			t.Errorf("the end of the %s wrote more than %d bytes", ends, commit)
		}
		if b.unseen(chi, an, inbox) != 0 { // Check says whether the rest went
			t.Errorf("with the %s went what another one had read elsewhere", ends)
		}
	}
}

// A copy for another account shares the message's bytes, counts for the destination's quota, and is as read as the original to who made it.
func TestCopiesBetweenAccounts(t *testing.T) {
	b := newBench(t, "")
	an, binh := b.account("an@example.test"), b.account("binh@example.test")
	mb := b.crowd(an, 10)
	b.do(flagAs(an, mb.Id, binh, "lrs", t, FlagsAdd, store.FlagSeen))
	b.do(&storepb.Command{Op: &storepb.Command_StoreFlags{StoreFlags: &storepb.StoreFlags{Account: an, Mailbox: mb.Id, Uids: store.PackUIDs(store.UIDSet{{First: 3, Last: 3}}), Mode: FlagsAdd, Flags: uint32(store.FlagFlagged)}}})
	to := b.inbox(binh).Id
	op := func(move bool, reader uint64) *storepb.Command {
		return &storepb.Command{Op: &storepb.Command_CopyMessages{CopyMessages: &storepb.CopyMessages{Account: an, Mailbox: mb.Id, Uids: store.PackUIDs(store.UIDSet{{First: 1, Last: 5}}),
			DestMailbox: to, DestAccount: binh, Reader: reader, Move: move}}}
	}
	res := b.do(op(false, binh))
	if len(res.Placed) != 5 || res.Placed[0].Account != binh {
		t.Fatalf("placed %v", res.Placed)
	}
	v := b.View()
	defer v.Close()
	e, err := v.Entry(store.AccountID(binh), store.MailboxID(to), 3)
	if err != nil || store.Flags(e.Flags) != store.FlagSeen|store.FlagFlagged {
		t.Errorf("the copy has %v (%v)", e, err)
	}
	if got := b.inbox(binh); got.Unseen != 0 || got.Messages != 5 {
		t.Errorf("binh's INBOX: %v", got)
	}
	quota := &storepb.Account{Id: binh, QuotaMessages: 7}
	b.do(&storepb.Command{Op: &storepb.Command_PutAccount{PutAccount: &storepb.PutAccount{Account: quota}}})
	if _, err := b.try(op(true, an)); !errors.Is(err, store.ErrOverQuota) {
		t.Errorf("a move over the destination's quota: %v", err)
	}
	quota.QuotaMessages = 10
	b.do(&storepb.Command{Op: &storepb.Command_PutAccount{PutAccount: &storepb.PutAccount{Account: quota}}})
	b.do(op(true, an))
	if from, to := b.inbox(an), b.inbox(binh); from.Messages != 5 || to.Messages != 10 || to.Unseen != 5 {
		t.Errorf("after the move: %v and %v", from, to)
	}
}

func TestAnnotationsAreBounded(t *testing.T) {
	b := newBench(t, "")
	an := b.account("an@example.test")
	box := b.do(create(an, "Projects")).Id
	set := func(mailbox uint64, list ...*storepb.Annotation) error {
		_, err := b.try(&storepb.Command{Op: &storepb.Command_SetMetadata{SetMetadata: &storepb.SetMetadata{Account: an, Mailbox: mailbox, Annotations: list}}})
		return err
	}
	var many []*storepb.Annotation
	for i := range store.MaxAnnotations {
		many = append(many, &storepb.Annotation{Name: fmt.Sprintf("/private/vendor/x/%d", i), Value: []byte("v")})
	}
	if err := set(box, many...); err != nil {
		t.Fatal(err)
	}
	one := &storepb.Annotation{Name: "/shared/comment", Value: []byte("v")}
	if err := set(box, one); !errors.Is(err, store.ErrTooLarge) {
		t.Errorf("one more: %v", err)
	}
	if err := set(box, one, &storepb.Annotation{Name: many[0].Name, Remove: true}); err != nil {
		t.Errorf("one instead of another: %v", err)
	}
	for _, a := range []*storepb.Annotation{{Name: "/comment"}, {Name: "/private/a//b"}, {Name: "/private/a*"}, {Name: "/shared/"}, {Name: "/shared/A"},
		{Name: "/shared/a", Value: bytes.Repeat([]byte("x"), store.MaxAnnotationBytes+1)}} {
		if err := set(0, a); !errors.Is(err, store.ErrInvalid) {
			t.Errorf("%q: %v", a.Name, err)
		}
	}
	if err := set(0, one); err != nil {
		t.Errorf("of the server: %v", err)
	}
	b.do(&storepb.Command{Op: &storepb.Command_DeleteMailbox{DeleteMailbox: &storepb.DeleteMailbox{Account: an, Mailbox: box}}})
	v := b.View()
	defer v.Close()
	if list, err := v.Metadata(store.AccountID(an), store.MailboxID(box)); err != nil || len(list) > 0 {
		t.Errorf("annotations outlived their mailbox: %v, %v", list, err)
	}
}
