package mail_test

import (
	"context"
	"io"
	"sync/atomic"
	"testing"

	"github.com/quorumail/quorumail/protocol/jmap/mail"
	"github.com/quorumail/quorumail/store/textindex"
)

// plainDocuments takes the bytes of a document for its text.
type plainDocuments struct{ busy atomic.Bool }

func (d *plainDocuments) Extract(_ context.Context, documents []io.Reader) (texts []string, _ error) {
	if d.busy.Load() {
		return nil, context.DeadlineExceeded
	}
	for _, document := range documents {
		text, _ := io.ReadAll(document)
		texts = append(texts, string(text))
	}
	return texts, nil
}

const withContract = "Subject: Lease|Content-Type: multipart/mixed; boundary=b||--b||Xem nhé|--b|Content-Type: application/octet-stream; name=a.pdf||Hợp đồng thuê kho|--b--|"

func TestSearchFindsTextInIndexedDocuments(t *testing.T) {
	u := newUser(t)
	id := u.put(1, withContract)
	u = u.withTexts(t, 1)
	u.rig.HideBody(1)
	u.Call("Email/query", `{"filter": {"text": "lease thue \"hop dong\""}}`).Is("ids", `[$1]`, id)
	u.Call("Email/query", `{"filter": {"body": "kho"}}`).Is("ids", `[$1]`, id)
	u.Call("Email/query", `{"filter": {"text": "\"dong hop\""}}`).Is("ids", `[]`)
}

func TestSearchFindsTextInDocumentsBeforeTheIndexDoes(t *testing.T) {
	u, extractor := newUser(t), &plainDocuments{}
	id := u.put(1, withContract)
	texts, err := textindex.Open(textindex.Config{Dir: t.TempDir(), Mail: indexedMail{u.rig.Store}, Extractor: extractor})
	if err != nil {
		t.Fatal(err)
	}
	defer texts.Close()
	client := u.rig.Serve(mail.Module(mail.Config{Store: u.rig.Store, Texts: texts})).Client(an)
	extractor.busy.Store(true)
	client.Call("Email/query", `{"filter": {"text": "kho"}}`).Is("ids", `[]`)
	extractor.busy.Store(false) // the first answer must not be remembered
	client.Call("Email/query", `{"filter": {"text": "kho"}}`).Is("ids", `[$1]`, id)
}

func TestSnippetMarksOnlyWhatTheSearchFinds(t *testing.T) {
	u := newUser(t)
	id := u.put(1, "Subject: Tài khoản, hoàng, hóa đơn||x|")
	for text, want := range map[string]string{"hoa": "Tài khoản, <mark>hoà</mark>ng, <mark>hóa</mark> đơn", `"hoa"`: "Tài khoản, hoàng, <mark>hóa</mark> đơn"} {
		u.Call("SearchSnippet/get", `{"filter": {"text": $1}, "emailIds": [$2]}`, text, id).Is("list/0/subject", `$1`, want)
	}
}
