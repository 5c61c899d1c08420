package mail_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/protocol/jmap/jmaptest"
	"github.com/quorumail/quorumail/store"
)

// hideBodies makes the bodies of the emails of searched unavailable.
func (u *user) hideBodies() {
	for email := range store.EmailID(3) {
		u.rig.HideBody(email + 1)
	}
}

func TestWebmailListsAndSearchesWithoutBodies(t *testing.T) {
	u := searched(t).withTexts(t, 2)
	u.hideBodies()
	u.Call("Email/get", `{"properties": ["threadId", "mailboxIds", "keywords", "from", "hasAttachment", "to", "subject", "receivedAt", "preview"]}`).
		Is("list/*/hasAttachment", `[false, false, true]`).Is("list/0/preview", `"Xin gửi hóa đơn & báo giá."`)
	for text, want := range map[string]string{"hoa don": "E1", "gui": "E1", "pho": "E3", "menu": "E3", "absent": ""} {
		u.Call("Email/query", `{"filter": {"inMailbox": "M1", "text": $1}}`, text).Is("ids", `$1`, append([]string{}, strings.Fields(want)...))
	}
	// The word of E3 is beyond its stored preview.
	u.Call("SearchSnippet/get", `{"filter": {"text": "gui pho"}, "emailIds": ["E1", "E3"]}`).
		Is("list/*/preview", `["Xin <mark>gửi</mark> hóa đơn &amp; báo giá.", null]`)
}

func TestUnavailableBodyIsATemporaryError(t *testing.T) {
	u := searched(t)
	blob, part := u.get("E3", "blobId").Text(""), u.get("E3", "attachments").Text("0/blobId")
	u.hideBodies()
	for _, c := range []struct{ method, args string }{
		{"Email/get", `{"ids": ["E3"], "fetchTextBodyValues": true}`},
		{"Email/get", `{"ids": ["E3"], "properties": ["header:X-Tag"]}`},
		{"Email/query", `{"filter": {"body": "pho"}}`},
		{"Email/query", `{"filter": {"operator": "NOT", "conditions": [{"text": "pho"}]}}`},
		{"Email/parse", `{"blobIds": [$1]}`},
		{"Email/import", `{"emails": {"a": {"blobId": $1, "mailboxIds": {"M1": true}}}}`},
		{"Email/set", `{"create": {"a": {"mailboxIds": {"M1": true}, "attachments": [{"blobId": $2, "type": "application/pdf"}]}}}`},
	} {
		args := strings.Replace(c.args, "{", `{"accountId": $3, `, 1)
		u.Calls(`[["`+c.method+`", `+args+`, "a"]]`, blob, part, u.AccountID).Is("0/1/type", `"serverUnavailable"`).Is("0/1/cause", `"bodyUnavailable"`)
	}
	for _, id := range []string{blob, part} {
		answer, body := u.Do("GET", u.URL("downloadUrl", "blobId", id, "name", "a", "type", "text/plain"), "", nil)
		if answer.StatusCode != http.StatusServiceUnavailable || strings.Contains(answer.Header.Get("Cache-Control"), "max-age") {
			t.Errorf("download: status %d with %v", answer.StatusCode, answer.Header)
		}
		jmaptest.Parse(t, body).Is("cause", `"bodyUnavailable"`)
	}
	u.rig.EndOutage()
	u.Call("Email/query", `{"filter": {"body": "pho"}}`).Is("ids", `["E3"]`) // no wrong verdict was cached
}
