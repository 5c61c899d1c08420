package mail_test

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorumail/quorumail/protocol/jmap/mail"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/replica"
	"github.com/quorumail/quorumail/store/textindex"
)

func searched(t testing.TB) *user {
	u := newUser(t)
	u.put(1, "Message-ID: <1@x>|From: Đức <duc@x.test>|To: z@x.test|Date: 3 Jan 2020 00:00 +0000|Subject: Hóa đơn <tháng> 5||Xin gửi hóa đơn & báo giá.|")
	u.put(5, "In-Reply-To: <1@x>|From: an@x.test|To: duc@x.test|Cc: Hà <ha@x.test>|Date: 1 Jan 2020 00:00 +0000|Subject: Re: Hóa đơn <tháng> 5|"+
		"Content-Type: text/html; charset=utf-8||<table>Giá cao, báo lại</table>|")
	u.put(1, "From: Bình <z@x.test>|Bcc: boss@x.test|X-Tag: hidden|Subject: Lunch|Content-Type: multipart/mixed; boundary=b||--b||"+
		strings.Repeat("trước đó ", 200)+"bán phở "+strings.Repeat("sau đó ", 200)+"|--b|Content-Type: application/pdf; name=menu.pdf||x|--b--|")
	u.update("E1", `{"keywords": {"$flagged": true, "work": true}}`)
	u.update("E3", `{"keywords/$flagged": true, "mailboxIds/M2": true}`)
	return u
}

var filters = map[string]string{
	`"inMailbox": "M1"`: "E3 E1", `"inMailbox": "x"`: "", `"inMailboxOtherThan": ["M1"]`: "E3 E2", `"inMailbox": null`: "E3 E2 E1",
	`"before": "2026-01-01T00:02:00Z"`: "E1", `"after": "2026-01-01T00:02:00Z"`: "E3 E2", `"after": "2026-01-01T00:02:00.5Z"`: "E3",
	`"minSize": 1000`: "E3", `"maxSize": 1000`: "E2 E1", `"hasKeyword": "Work"`: "E1", `"notKeyword": "$flagged"`: "E2",
	`"allInThreadHaveKeyword": "$flagged"`: "E3", `"someInThreadHaveKeyword": "work"`: "E2 E1", `"noneInThreadHaveKeyword": "work"`: "E3",
	`"hasAttachment": true`: "E3", `"hasAttachment": false`: "E2 E1",
	`"from": "binh"`: "E3", `"to": "duc@"`: "E2", `"cc": "Hà"`: "E2", `"bcc": "boss"`: "E3", `"subject": "don HOA"`: "E2 E1",
	`"body": "bao gia"`: "E2 E1", `"body": "\"bao gia\""`: "E1", `"body": "'báo lại' cao"`: "E2", `"body": "bạn"`: "", `"body": "table"`: "",
	`"text": "duc cao"`: "E2", `"text": "menu"`: "E3", `"text": "hidden"`: "", `"text": " "`: "E3 E2 E1",
	`"subject": "unch"`: "", `"subject": "lun"`: "E3", `"subject": "\"lun\""`: "", `"from": "inh"`: "", `"text": "ao"`: "", `"header": ["Subject", "unch"]`: "E3",
	`"to": "\"duc@x.test\""`: "E2", `"cc": "\"a@x.test\""`: "", `"attachmentName": "pdf"`: "E3", `"attachmentName": "lunch"`: "",
	`"header": ["X-Tag"]`: "E3", `"header": ["Cc"]`: "E2", `"header": ["Message-ID", "1@x"]`: "E1", `"header": ["X-Tag", "other"]`: "",
	`"operator": "OR", "conditions": [{"text": "pho"}, {"inMailbox": "M5"}]`:  "E3 E2",
	`"operator": "NOT", "conditions": [{"text": "pho"}, {"inMailbox": "M5"}]`: "E1",
}

// RFC 8621 §4.4.1. The second time, answers are remembered ones.
func TestEmailFilters(t *testing.T) {
	u := searched(t)
	for filter, want := range filters {
		for range 2 {
			if got := u.Call("Email/query", `{"filter": {`+filter+`}}`).Texts("ids"); strings.Join(got, " ") != want {
				t.Errorf("%s finds %v, want %s", filter, got, want)
			}
		}
	}
	for _, filter := range []string{`"before": "today"`, `"minSize": -1`, `"hasKeyword": "a b"`, `"header": []`, `"text": 1`, `"hasAttachment": 1`} {
		u.Fails("invalidArguments", "Email/query", `{"filter": {`+filter+`}}`)
	}
	u.Fails("unsupportedFilter", "Email/query", `{"filter": {"colour": "red"}}`)
	u.Fails("unsupportedFilter", "Email/query", `{"filter": {"text": $1}}`, strings.Repeat("a ", 65))
}

type indexedMail struct{ *replica.Replica }

func (m indexedMail) View() textindex.View { return m.Replica.View() }

func (m indexedMail) OpenBody(ctx context.Context, id store.BodyID) (textindex.Body, error) {
	return m.Replica.OpenBody(ctx, id)
}

// withTexts is the same user at a server whose index of texts knows the inbox up to a UID.
func (u *user) withTexts(t testing.TB, upTo store.UID) *user {
	texts, err := textindex.Open(textindex.Config{Dir: t.TempDir(), Mail: indexedMail{u.rig.Store}, Share: 1, Rest: 10 * time.Millisecond, Extractor: &plainDocuments{}})
	if err != nil {
		t.Fatal(err)
	}
	var running sync.WaitGroup
	running.Go(func() { _ = texts.Run(t.Context()) })
	t.Cleanup(func() { running.Wait(); _ = texts.Close() })
	for found := (textindex.Found{}); found.Below <= upTo; time.Sleep(20 * time.Millisecond) { // polls
		if found, err = texts.Find(t.Context(), 1, 1, textindex.Query{Pattern: mime.NewPattern("x")}); err != nil {
			t.Fatal(err)
		}
	}
	return &user{Client: u.rig.Serve(mail.Module(mail.Config{Store: u.rig.Store, Texts: texts})).Client(an), rig: u.rig}
}

func TestDefaultOrderIgnoresDiacritics(t *testing.T) {
	u := newUser(t)
	em, duc, an := u.put(1, "From: Em <x@x.test>||"), u.put(1, "From: Đức <x@x.test>||"), u.put(1, "From: Ân <x@x.test>||")
	u.Call("Email/query", `{"sort": [{"property": "from"}]}`).Is("ids", `[$1, $2, $3]`, an, duc, em)
}

func TestIndexOfTextsFindsTheSame(t *testing.T) {
	u := searched(t)
	for i := range 300 {
		u.put(1, fmt.Sprintf("Subject: %s||%s|", []string{"hóa đơn", "Đức"}[i%2], []string{"báo giá", "giá cao, báo sau", "bạn"}[i%3]))
	}
	fast := u.withTexts(t, 256)
	for filter := range filters {
		args := `{"filter": {` + filter + `}}`
		fast.Call("Email/query", args).Is("ids", `$1`, u.Call("Email/query", args).At("ids"))
	}
}

// RFC 8621 §4.4.2, §4.4.3; RFC 8620 §5.5.
func TestEmailOrderAndWindow(t *testing.T) {
	u := searched(t)
	for sort, want := range map[string]string{
		`"receivedAt"`: "E1 E2 E3", `"size", "isAscending": false`: "E3 E2 E1", `"sentAt"`: "E2 E1 E3", `"to"`: "E3 E2 E1",
		`"from"`: "E2 E3 E1", `"from", "collation": "i;octet"`: "E3 E2 E1", `"from", "collation": "i;ascii-casemap"`: "E2 E3 E1",
		`"subject"}, {"property": "sentAt"`: "E2 E1 E3", `"hasKeyword", "keyword": "work"`: "E2 E3 E1",
		`"someInThreadHaveKeyword", "keyword": "work"`: "E3 E1 E2", `"allInThreadHaveKeyword", "keyword": "$flagged"`: "E1 E2 E3",
	} {
		u.Call("Email/query", `{"sort": [{"property": `+sort+`}]}`).Is("ids", `$1`, strings.Fields(want))
	}
	for window, want := range map[string]string{`"collapseThreads": true`: "E3 E2", `"collapseThreads": true, "filter": {"inMailbox": "M1"}`: "E3 E1",
		`"position": 1, "limit": 1`: "E2", `"position": -1, "limit": 1`: "E1", `"position": 9`: "", `"anchor": "E1", "anchorOffset": -1, "limit": 1`: "E2"} {
		u.Call("Email/query", "{"+window+"}").Is("ids", `$1`, strings.Fields(want))
	}
	u.Call("Email/query", `{"limit": 0, "calculateTotal": true, "collapseThreads": true}`).Is("total", `2`)
	u.Fails("anchorNotFound", "Email/query", `{"anchor": "E1", "collapseThreads": true}`)
	u.Fails("unsupportedSort", "Email/query", `{"sort": [{"property": "preview"}]}`)
	u.Fails("invalidArguments", "Email/query", `{"sort": [{"property": "hasKeyword"}]}`)
}

// RFC 8621 §4.5.
func TestEmailQueryChanges(t *testing.T) {
	u := searched(t)
	before := u.Call("Email/query", `{"collapseThreads": true}`).At("queryState")
	u.Call("Email/set", `{"destroy": ["E2"], "update": {"E3": {"keywords/$seen": true}}}`)
	u.put(1, "Subject: new||")
	u.Call("Email/queryChanges", `{"sinceQueryState": $1, "collapseThreads": true, "calculateTotal": true}`, before).Is("removed", `["E1", "E2"]`).
		Is("added", `[{"id": "E4", "index": 0}, {"id": "E1", "index": 2}]`).Is("total", `3`)
	u.Fails("tooManyChanges", "Email/queryChanges", `{"sinceQueryState": $1, "maxChanges": 1}`, before)
}

// RFC 8621 §5.
func TestSearchSnippets(t *testing.T) {
	u := searched(t)
	u.Call("SearchSnippet/get", `{"filter": {"text": "\"hoa don\" gia"}, "emailIds": ["E1", "E3", "E9"]}`).Is("notFound", `["E9"]`).
		Is("list/*/subject", `["<mark>Hóa đơn</mark> &lt;tháng&gt; 5", null]`).
		Is("list/*/preview", `["Xin gửi <mark>hóa đơn</mark> &amp; báo <mark>giá</mark>.", null]`)
	far := u.Call("SearchSnippet/get", `{"emailIds": ["E3"], "filter": {"operator": "AND", "conditions": [{"body": "pho lunch"},
		{"operator": "NOT", "conditions": [{"text": "sau"}]}]}}`).Is("list/0/subject", `null`).Is("notFound", `null`).Text("list/0/preview")
	if len(far) > 255 || !strings.Contains(far, "đó bán <mark>phở</mark> sau") {
		t.Errorf("%d bytes: %s", len(far), far)
	}
	u.Fails("requestTooLarge", "SearchSnippet/get", `{"emailIds": $1}`, make([]string, 1001))
	u.Fails("unsupportedFilter", "SearchSnippet/get", `{"filter": {"colour": 1}, "emailIds": []}`)
}
