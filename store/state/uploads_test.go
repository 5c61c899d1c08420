package state

import (
	"errors"
	"testing"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

func upload(ref *storepb.BodyRef, account uint64) *storepb.Command {
	return &storepb.Command{Op: &storepb.Command_AddMessage{AddMessage: &storepb.AddMessage{Body: ref, UploadedBy: account}}}
}

func TestUploadIsItsOwnersForADay(t *testing.T) {
	b := newBench(t, "")
	an, binh := b.account("an@example.test"), b.account("binh@example.test")
	email := b.do(upload(b.body("a file"), an)).Id
	expect := func(want bool) {
		t.Helper()
		b.do(&storepb.Command{Op: &storepb.Command_Sweep{Sweep: &storepb.Sweep{Emails: []uint64{email}}}})
		v := b.View()
		defer v.Close()
		own, _ := v.Uploaded(store.AccountID(an), store.EmailID(email))
		others, _ := v.Uploaded(store.AccountID(binh), store.EmailID(email))
		if _, err := v.Email(store.EmailID(email)); own != want || others || (err == nil) != want {
			t.Fatalf("its owner has it: %v, another: %v, the state: %v", own, others, err)
		}
		if err := b.Check(); err != nil {
			t.Fatal(err)
		}
	}
	for range 24 {
		expect(true)
		for range 60 {
			b.do(&storepb.Command{Op: &storepb.Command_Tick{Tick: &storepb.Tick{Ms: 60_000}}})
		}
	}
	expect(false)
}

func TestUploadsOfADayAreBounded(t *testing.T) {
	b := newBench(t, "")
	an, binh := b.account("an@example.test"), b.account("binh@example.test")
	large := func() *storepb.BodyRef {
		ref := b.beside("a", "b")
		ref.RawBytes = MaxUploadedBytes / 16
		return ref
	}
	for range 16 {
		b.do(upload(large(), an))
	}
	for account, want := range map[uint64]error{an: store.ErrOverQuota, binh: nil, 99: store.ErrNotFound} {
		if _, err := b.try(upload(large(), account)); !errors.Is(err, want) {
			t.Errorf("account %d: %v, want %v", account, err, want)
		}
	}
}
