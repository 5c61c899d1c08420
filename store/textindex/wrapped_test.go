package textindex

import (
	"errors"
	"slices"
	"testing"

	mt "github.com/quorumail/quorumail/internal/mimetest"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/store"
)

// An index of format 1 lacks these texts, so it must not answer.
func TestOldIndexIsRebuiltWithWrappedText(t *testing.T) {
	mail := newFakeMail()
	want := []store.UID{
		mail.add(1, []byte(mt.Winmail("", mt.TNEF(mt.File("a.txt", "đường"))))),
		mail.add(1, []byte(mt.Part("application/pkcs7-mime", mt.Signed("\r\nÐường", 3)))),
		mail.add(1, []byte(mt.Mixed(mt.Part("message/delivery-status", "Diagnostic-Code: đường")))),
	}
	for range maxMessages - len(want) {
		mail.add(1, []byte("Subject: other\r\n\r\n"))
	}
	dir := t.TempDir()
	old := opened(t, dir, mail, nil)
	build(t, old)
	batch := old.db.NewBatch()
	if err := errors.Join(batch.Set(keyFormat, []byte{1}), batch.Commit(false)); err != nil {
		t.Fatal(err)
	}
	batch.Close()
	if err := old.Close(); err != nil {
		t.Fatal(err)
	}

	x, q := opened(t, dir, mail, nil), Query{Pattern: mime.NewPattern("đường")}
	if found, err := x.Find(t.Context(), account, 1, q); err != nil || found.Below > want[0] {
		t.Fatalf("before the rebuild: %+v, %v", found, err)
	}
	build(t, x)
	if found, err := x.Find(t.Context(), account, 1, q); err != nil || !slices.Equal(found.Has, want) {
		t.Errorf("after the rebuild: %+v, %v", found, err)
	}
}
