package textindex

import (
	"context"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/internal/doctext"
	mt "github.com/quorumail/quorumail/internal/mimetest"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/store"
)

func TestCopiedMessagesAreReadOnce(t *testing.T) {
	mail, r := newFakeMail(), rand.New(rand.NewPCG(1, 2))
	x := withDocuments(t, mail, &plainDocuments{})
	const n = 40
	mail.add(1, []byte(mt.Part("application/pdf", "thuê kho")))
	for range n - 1 {
		mail.add(1, madeUp(r))
	}
	for i := range store.UID(n) { // in reverse, so that other words are new to the block
		uid := mail.add(2, small)
		mail.entries[2][uid] = mail.entries[1][n-i]
	}
	if build(t, x); mail.opened.Load() != n {
		t.Errorf("%d reads of %d messages", mail.opened.Load(), n)
	}
	for mailbox := range mail.boxes {
		for _, text := range []string{"bán", "ban", "đen", "x7", "binh7@"} {
			for _, q := range []Query{{}, {Headers: true}, {Field: "subject"}} {
				if q.Pattern = mime.NewPattern(text); checkFind(t, x, mail, mailbox, q, text) != n {
					t.Errorf("%q: the index does not decide about all messages", text)
				}
			}
		}
		if found, err := x.Find(t.Context(), account, store.MailboxID(mailbox), Query{Pattern: mime.NewPattern("thue kho"), Attachments: true}); err != nil || len(found.Has) != 1 {
			t.Errorf("the document: %+v, %v", found, err)
		}
	}
}

// countedDocuments trims blanks, and applies the limit for one message.
type countedDocuments struct{ n int }

func (d *countedDocuments) Extract(ctx context.Context, documents []io.Reader) ([]string, error) {
	d.n += len(documents)
	texts, err := new(plainDocuments).Extract(ctx, documents)
	for i, text := range texts {
		text = strings.TrimSpace(text)
		texts[i] = text[:min(len(text), doctext.MaxTextBytes-textBytes(texts[:i]))]
	}
	return texts, err
}

func TestForwardedDocumentsAreExtractedOnce(t *testing.T) {
	mail, extractor := newFakeMail(), &countedDocuments{}
	x := withDocuments(t, mail, extractor)
	pdf := func(text string) string { return "Content-Type: application/pdf\r\n\r\n" + text }
	for _, tt := range []struct {
		name, message string
		extracted     int
		found         bool
	}{
		{"new", pdf("kho"), 1, true},
		{"beside another, in base64", mt.Mixed(pdf("other"), "Content-Transfer-Encoding: base64\r\n"+pdf("a2hv")), 1, true},
		{"without text", pdf("  "), 1, false},
		{"without text again", pdf("  "), 0, false},
		{"cut by the limit", mt.Mixed(pdf(strings.Repeat("x", doctext.MaxTextBytes-2)), pdf("the kho")), 2, false},
		{"alone after it was cut", pdf("the kho"), 1, true},
		{"large", pdf(strings.Repeat(" ", keptDocumentBytes) + "khe"), 1, false},
		{"large, with another end", pdf(strings.Repeat(" ", keptDocumentBytes) + "kho"), 1, true},
	} {
		extractor.n = 0
		uid := mail.add(1, []byte(tt.message))
		sum := mail.sums[uid-1]
		texts, err := x.AttachmentTexts(t.Context(), store.BodyID{byte(uid)}, sum.Structure, strings.NewReader(tt.message))
		if found := slices.ContainsFunc(texts, mime.NewPattern("kho").InFolded); err != nil || found != tt.found || extractor.n != tt.extracted {
			t.Errorf("%s: found %v after %d extractions, %v", tt.name, found, extractor.n, err)
		}
	}
}

func TestTextLeavesTheCaches(t *testing.T) {
	for _, end := range []func(*rig){func(r *rig) { r.pass(recentTime) }, func(r *rig) { r.mail.drop(1) }} {
		simulate(t, func(r *rig) {
			a := r.x.attachments
			a.extractor = &plainDocuments{}
			r.mail.add(1, []byte(mt.Part("application/pdf", "kho")))
			r.run()
			for _, want := range []bool{true, false} {
				r.pass(2 * time.Second)
				if got := [...]bool{r.x.byBody.filled(), a.byMessage.filled(), a.byContent.filled()}; got != [...]bool{want, want, want} {
					r.Errorf("cached: %v, want %v", got, want)
				}
				end(r)
			}
		})
	}
}

func (r *recent[K, V]) filled() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.entries != nil
}
