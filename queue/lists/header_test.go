package lists

import (
	"io"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/internal/compose/composetest"
	"github.com/quorumail/quorumail/internal/plaintext"
	"github.com/quorumail/quorumail/protocol/mime"
)

func TestRewrittenAuthorsAreValid(t *testing.T) {
	var all []string
	for _, name := range composetest.Texts() {
		l := List{Address: "team@bücher.example"}
		l.Name = name
		author := mime.ParseHeader([]byte("From: " + plaintext.Quote(oneLine(name)) + " <an@far.test>\r\n"))
		raw, _ := io.ReadAll(l.listCopy(strings.NewReader(l.authorFields(author)+"Date: Sat, 05 Dec 2026 10:00:00 +0700\r\n\r\n"), ""))
		all = append(all, string(raw))
	}
	for _, m := range composetest.Check(t, all...) {
		if !strings.HasSuffix(m.Header["reply-to"], "<an@far.test>") {
			t.Errorf("replies go to %q", m.Header["reply-to"])
		}
	}
}
