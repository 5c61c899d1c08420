package state

import (
	"errors"
	"fmt"
	"testing"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

func sizedMemo(account uint64, kind string, size int) *storepb.MemoChange {
	return &storepb.MemoChange{Account: account, Kind: kind, Value: make([]byte, size)}
}

func (b *bench) wantUsage(when string, account uint64, mailBytes, recordBytes int64) {
	b.t.Helper()
	v := b.View()
	defer v.Close()
	if u, err := v.Usage(store.AccountID(account)); err != nil || u.Bytes != mailBytes+recordBytes || u.RecordBytes != recordBytes {
		b.t.Errorf("%s: the usage is %v (%v), want %d bytes of mail and %d of records", when, u, err, mailBytes, recordBytes)
	}
	if err := b.Check(); err != nil {
		b.t.Errorf("%s: %v", when, err)
	}
}

func TestUsageFollowsChargedMemos(t *testing.T) {
	b := newBench(t, "")
	an, binh := b.account("an@example.test"), b.account("binh@example.test")
	b.do(add(b.body("hello"), an))
	card := &storepb.MemoChange{Account: an, Kind: VCardMemo, Key: []byte("key"), Value: []byte("card")}
	b.do(memos(sizedMemo(an, CalendarMemo, 1000), sizedMemo(binh, CalendarMemo, 10), card,
		sizedMemo(an, CalendarTrashMemo, 500), sizedMemo(an, CalendarOutboxMemo, 500), sizedMemo(an, "other", 500)))
	b.wantUsage("created", an, 5, 1007+2*memoOverheadBytes)
	b.wantUsage("created", binh, 0, 10+memoOverheadBytes)

	b.do(memos(sizedMemo(an, CalendarMemo, 100)))
	b.wantUsage("replaced", an, 5, 107+2*memoOverheadBytes)

	if _, err := b.try(memos(sizedMemo(an, CalendarMemo, 900), sizedMemo(99, CalendarMemo, 1))); !errors.Is(err, store.ErrNotFound) {
		t.Errorf("an unknown account: %v", err)
	}
	b.wantUsage("refused", an, 5, 107+2*memoOverheadBytes)

	card.Remove = true
	for range 2 {
		b.do(memos(card))
		b.wantUsage("removed", an, 5, 100+memoOverheadBytes)
	}
}

func TestChargedMemosLeaveLessRoomForMailAndAreNeverRefused(t *testing.T) {
	b := newBench(t, "")
	an := b.account("an@example.test")
	b.editAccount(an, func(op *storepb.PutAccount) { op.Account.QuotaBytes = 10_000 })
	b.do(add(b.body("hello"), an))
	b.do(memos(sizedMemo(an, CalendarMemo, 20_000)))
	inbox := b.inbox(an).Id
	b.wantOverQuota("a copy", copyOf(an, inbox, inbox, 1, false))
	b.do(memos(sizedMemo(an, CalendarMemo, 0)))
	b.do(copyOf(an, inbox, inbox, 1, false))
}

func TestChargedMemosNeedAnAccountAndCannotExpire(t *testing.T) {
	b := newBench(t, "")
	an := b.account("an@example.test")
	for name, c := range map[string]*storepb.MemoChange{
		"of the site":             sizedMemo(0, CalendarMemo, 1),
		"expiring":                {Account: an, Kind: VCardMemo, KeepMs: 1},
		"large, of an older kind": sizedMemo(an, "other", MaxMemoBytes+1),
	} {
		if _, err := b.try(memos(c)); !errors.Is(err, store.ErrInvalid) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestChargedMemosReturnWithTheirAccount(t *testing.T) {
	b := newBench(t, "")
	an := b.account("an@example.test")
	lasts := map[string]bool{CalendarMemo: true, VCardMemo: true, CalendarTrashMemo: true, CalendarOutboxMemo: false}
	for kind := range lasts {
		b.do(memos(sizedMemo(an, kind, 100)))
	}
	for range 2 {
		b.do(removalOf(an))
		b.wantUsage("removed", an, 0, 0)
		b.do(returnOf(an, "an@example.test"))
		b.wantUsage("restored", an, 0, 2*(100+memoOverheadBytes))
	}
	for kind, want := range lasts {
		if got := b.memo(an, kind) != nil; got != want {
			t.Errorf("%s: restored is %v, want %v", kind, got, want)
		}
	}
	b.do(removalOf(an))
	if b.passDays(16); len(b.table(tabMemo)) > 0 {
		t.Errorf("%d memos outlast the undelete window", len(b.table(tabMemo)))
	}
}

func TestOnlyCheckWritesNothing(t *testing.T) {
	b := newBench(t, "")
	an := b.account("an@example.test")
	revision := b.do(memos(sizedMemo(an, CalendarMemo, 10))).Id
	check := func(kind string, revision uint64) *storepb.MemoChange {
		return &storepb.MemoChange{Account: an, Kind: kind, Value: []byte("unused"), IfRevision: &revision, OnlyCheck: true}
	}
	for _, stale := range []*storepb.MemoChange{check(CalendarMemo, 0), check(CalendarMemo, revision+1), check(VCardMemo, revision)} {
		if _, err := b.try(memos(sizedMemo(an, "other", 1), stale)); !errors.Is(err, store.ErrConflict) || b.memo(an, "other") != nil {
			t.Errorf("%v: %v, want a conflict and no change", stale, err)
		}
	}
	b.do(memos(sizedMemo(an, "other", 1), check(CalendarMemo, revision), check(VCardMemo, 0)))
	if m := b.memo(an, CalendarMemo); m.Revision != revision || len(m.Value) != 10 || b.memo(an, VCardMemo) != nil || b.memo(an, "other") == nil {
		t.Errorf("the checked memos are %v and %v, the written one is %v", m, b.memo(an, VCardMemo), b.memo(an, "other"))
	}
	b.wantUsage("checked", an, 0, 10+memoOverheadBytes)
}

// The replica refuses to propose a command that needs a newer format than the cluster has.
func TestCalendarMemosNeedTheirFormat(t *testing.T) {
	for _, change := range []*storepb.MemoChange{{Kind: CalendarMemo}, {Kind: VCardMemo}, {Kind: CalendarTrashMemo}, {Kind: CalendarOutboxMemo}, {Kind: "other", OnlyCheck: true}} {
		withMessage := add(&storepb.BodyRef{}, 1)
		withMessage.GetAddMessage().Memos = []*storepb.MemoChange{change}
		if alone, with := Needs(memos(change)), Needs(withMessage); alone != store.FormatCalendars || with != store.FormatCalendars {
			t.Errorf("%v needs format %d, and with a message %d", change, alone, with)
		}
	}
	if packed, plain := Needs(memoCommand(&storepb.ChangeMemos{Packed: []byte{1}})), Needs(memos(sizedMemo(1, "other", 1))); packed != store.FormatCalendars || plain >= packed {
		t.Errorf("packed changes need format %d, and plain ones %d", packed, plain)
	}
}

func TestExpirySkipsCalendars(t *testing.T) {
	b := newBench(t, "")
	var changes []*storepb.MemoChange
	for _, account := range []uint64{b.account("an@example.test"), b.account("binh@example.test")} {
		for i := range memosPerTick + 1 {
			changes = append(changes, &storepb.MemoChange{Account: account, Kind: CalendarMemo, Key: fmt.Append(nil, i)})
		}
		changes = append(changes, sizedMemo(account, VCardMemo, 1))
		for _, kind := range []string{"before", CalendarTrashMemo, "last"} {
			changes = append(changes, &storepb.MemoChange{Account: account, Kind: kind, KeepMs: 1000})
		}
	}
	b.do(memos(changes...))
	if b.passDays(1); len(b.table(tabMemo)) != len(changes)-6 {
		t.Errorf("one tick left %d of %d memos, of which 6 had expired", len(b.table(tabMemo)), len(changes))
	}
}
