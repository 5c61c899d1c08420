package textindex

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	mt "github.com/quorumail/quorumail/internal/mimetest"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/store"
)

// plainDocuments takes the bytes of a document for its text.
type plainDocuments struct{ err error }

func (d *plainDocuments) Extract(_ context.Context, documents []io.Reader) (texts []string, _ error) {
	for _, document := range documents {
		text, _ := io.ReadAll(document)
		texts = append(texts, string(text))
	}
	return texts, d.err
}

func withDocuments(t *testing.T, mail Mail, extractor Extractor) *Index {
	x := opened(t, t.TempDir(), mail, nil)
	x.attachments.extractor = extractor
	return x
}

func TestAttachedDocumentsAreSearched(t *testing.T) {
	mail := newFakeMail()
	x := withDocuments(t, mail, &plainDocuments{})
	var numbers strings.Builder // more words than the index lists
	for i := range maxMessageBytes / wordBytes {
		fmt.Fprint(&numbers, i, " ")
	}
	contract := mail.add(1, []byte(mt.Mixed(mt.Part("text/plain", "xem nhé"), mt.Part("application/pdf", "Hợp đồng thuê kho"))))
	wrapped := mail.add(1, []byte(mt.Winmail("", mt.TNEF(mt.File("a.DOCX", "đồng ý hợp tác")))))
	mail.add(1, []byte(mt.Part("image/png", "hợp đồng")))
	for range mergeFactor { // the blocks are merged
		build(t, x)
		mail.add(1, []byte("\r\nother"))
	}
	large := mail.add(1, []byte(mt.Part("application/vnd.ms-excel", numbers.String()+"tổng cộng")))
	build(t, x)

	check := func(q Query, want ...store.UID) {
		t.Helper()
		if found, err := x.Find(t.Context(), account, 1, q); err != nil || !slices.Equal(found.Has, want) || len(found.May) > 0 || found.Below <= large {
			t.Errorf("%q: %+v, %v; want %v", q.Pattern.Plain(), found, err, want)
		}
	}
	for text, want := range map[string][]store.UID{"hop": {contract, wrapped}, "hợp đồng": {contract}, "huê": nil, "tong": {large}, "xem": nil} {
		check(Query{Pattern: mime.NewAnchoredPattern(text, mime.WordStart), Attachments: true}, want...)
	}
	check(Query{Pattern: mime.NewPattern("thuê"), Headers: true, Attachments: true}, contract)
	check(Query{Pattern: mime.NewPattern("thuê"), Headers: true}) // as IMAP asks
}

func TestFailedExtractionIsRepeated(t *testing.T) {
	mail, extractor := newFakeMail(), &plainDocuments{err: context.DeadlineExceeded}
	x, q := withDocuments(t, mail, extractor), Query{Pattern: mime.NewPattern("kho"), Attachments: true}
	want := []store.UID{mail.add(1, []byte(mt.Part("application/pdf", "thuê kho")))}
	w := &worker{Index: x, db: x.db, reader: newReader(x)}
	if err := w.addBlock(t.Context(), job{account: account, mailbox: 1, uidNext: want[0] + 1}); err != nil {
		t.Fatal(err)
	}
	if found, err := x.Find(t.Context(), account, 1, q); err != nil || !slices.Equal(found.May, want) {
		t.Fatalf("after the failure: %+v, %v", found, err)
	}
	extractor.err = nil
	build(t, x)
	if found, err := x.Find(t.Context(), account, 1, q); err != nil || !slices.Equal(found.Has, want) {
		t.Errorf("after another attempt: %+v, %v", found, err)
	}
}
