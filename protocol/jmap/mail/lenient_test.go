package mail_test

import (
	"strings"
	"testing"
)

func TestGetSkipsUnknownPropertiesAndReadsAnyHeaderForm(t *testing.T) {
	u := newUser(t)
	id := u.put(1, "From: Hoa <hoa@y.org>|List-Unsubscribe: <mailto:off@y.org>|Return-Path: <b@y.org>|Subject: Hi||Text|")
	u.Call("Email/get", `{"ids": [$1], "extra": true, "bodyProperties": ["type", "imageSize"], "properties": ["smimeStatus", "header:X:asColour",
		"textBody", "header:List-Unsubscribe:asText", "header:list-unsubscribe:asUrls", "header:From:asText:all", "header:Return-Path:asAddresses"]}`, id).
		Is("list", `[{"id": $1, "textBody": [{"type": "text/plain"}], "header:List-Unsubscribe:asText": "<mailto:off@y.org>",
			"header:list-unsubscribe:asUrls": ["mailto:off@y.org"], "header:From:asText:all": ["Hoa <hoa@y.org>"],
			"header:Return-Path:asAddresses": [{"name": null, "email": "b@y.org"}]}]`, id)
	u.Call("Mailbox/get", `{"ids": ["M1"], "properties": ["role", "namespace", "rights"]}`).Is("list", `[{"id": "M1", "role": "inbox"}]`)
	u.Call("Thread/get", `{"properties": ["emailIds", "snippet"]}`).Is("list/0/emailIds", `[$1]`, id)
}

func TestQueryIgnoresOnlyFieldsThatCannotNarrowIt(t *testing.T) {
	u := newUser(t)
	first, second, archived := u.put(1, "Subject: a||"), u.put(1, "Subject: b||"), u.put(2, "Subject: a||")
	for filter, want := range map[string][]string{
		`{"inMailbox": "M1", "operator": null, "conditions": null, "label": null, "tags": [], "note": ""}`: {first, second},
		`{"operator": "not", "conditions": [{"inMailbox": "M1"}], "extra": 1}`:                             {archived},
		`{"operator": "OR", "conditions": [{"subject": "a"}], "inMailbox": "M1"}`:                          {first},
	} {
		u.Call("Email/query", `{"filter": `+filter+`, "sort": [{"property": "receivedAt", "position": 0, "anchorOffset": 0, "calculateTotal": false}]}`).
			Is("ids", "$1", want)
	}
	u.Fails("unsupportedFilter", "Email/query", `{"filter": {"inMailbox": "M1", "isPinned": false}}`)
	u.Call("Mailbox/query", `{"filter": {"role": "sent", "parentId": null, "name": null, "hasAnyRole": null, "isSubscribed": null}}`).Is("ids", `["M5"]`)
	u.Call("Mailbox/query", `{"filter": {"role": null}}`).Is("ids", `[]`)
}

func TestFalseRemovesAKeywordOrMailbox(t *testing.T) {
	u := newUser(t)
	id := u.put(1, "Subject: a||")
	u.update(id, `{"keywords": {"$seen": true, "$flagged": true, "$draft": false}}`)
	u.update(id, `{"keywords/$seen": false, "mailboxIds/M1": false, "mailboxIds/M2": true}`)
	u.get(id, "keywords").Is("", `{"$flagged": true}`)
	u.get(id, "mailboxIds").Is("", `{"M2": true}`)
	u.Call("Email/set", `{"update": {$1: {"mailboxIds/M2": false}}}`, id).Is("notUpdated/"+id+"/properties", `["mailboxIds"]`)
}

func TestDraftMayCopyPartsAndSetStructuredFieldsAsText(t *testing.T) {
	u := newUser(t)
	created := u.Call("Email/set", `{"create": {"k": {"mailboxIds": {"M3": true}, "header:Return-Path:asText": "an@example.test",
		"inReplyTo": ["<1@y.org>"], "bodyValues": {"2": {"value": "Chào"}}, "htmlBody": [{"partId": "2", "charset": "latin1", "size": 4}],
		"attachments": [{"partId": "2", "blobId": $1, "size": 4, "type": "application/pdf"}]},
		"encoded": {"mailboxIds": {"M3": true}, "header:To:asText": "Hòa <hoa@y.org>"}}}`, u.Upload("application/pdf", "%PDF"))
	created.Is("notCreated/encoded/properties", `["header:To:asText"]`)
	raw, _ := u.Download(created.Text("created/k/blobId"))
	for _, want := range []string{"Return-Path: an@example.test\r\n", "In-Reply-To: <1@y.org>\r\n", "charset=utf-8"} {
		if !strings.Contains(raw, want) {
			t.Errorf("no %q in\n%s", want, raw)
		}
	}
	if file, _ := u.Download(u.get(created.Text("created/k/id"), "attachments").Text("0/blobId")); file != "%PDF" {
		t.Errorf("the attachment is %q", file)
	}
}

func TestNewMailboxMayRepeatInitialValues(t *testing.T) {
	u := newUser(t)
	rights := u.Call("Mailbox/get", `{"ids": ["M2"]}`).At("list/0/myRights")
	u.Call("Mailbox/set", `{"create": {"k": {"id": null, "name": "New", "colour": null, "totalEmails": 0, "myRights": $1}}}`, rights).
		Is("notCreated", "null")
}

// RFC 8620 §5.3.
func TestErrorsListAllInvalidProperties(t *testing.T) {
	u := newUser(t)
	id := u.put(1, "Subject: a||")
	u.Call("Mailbox/set", `{"create": {"k": {"colour": 1, "totalThreads": 7, "isSubscribed": 1, "parentId": "M99", "role": "sent", "name": "a/b"}},
		"update": {"M2": {"unreadEmails": 3, "id": "M9", "parentId": "M2", "name": "", "sortOrder": -1}}}`).
		Is("notCreated/k/properties", `["colour", "totalThreads", "isSubscribed", "parentId", "role", "name"]`).
		Is("notUpdated/M2/properties", `["id", "unreadEmails", "sortOrder", "parentId", "name"]`)
	u.Call("Email/set", `{"create": {"k": {"size": 1, "to": "x", "keywords": {"a b": true}, "receivedAt": "today"}},
		"update": {$1: {"colour": 1, "shade": 2, "size": 1, "subject": "b", "keywords/a b": true, "mailboxIds/M99": true}}}`, id).
		Is("notCreated/k/properties", `["size", "to", "keywords", "mailboxIds", "receivedAt"]`).
		Is("notUpdated/"+id+"/properties", `["colour", "shade", "size", "subject", "keywords", "mailboxIds"]`)
	u.Call("Email/import", `{"emails": {"missing": {"colour": 1, "keywords": 1}, "found": {"blobId": $1, "colour": 1}}}`, u.get(id, "blobId")).
		Is("notCreated/missing/properties", `["colour", "blobId", "keywords", "mailboxIds"]`).
		Is("notCreated/found/properties", `["colour", "mailboxIds"]`)
}
