package mail_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// RFC 8621 §2, §2.1.
func TestMailboxCounts(t *testing.T) {
	u := newUser(t)
	u.put(1, "Message-ID: <a@x>||")
	u.put(2, "In-Reply-To: <a@x>||")
	u.put(1, "In-Reply-To: <a@x>||")
	u.update("E1", `{"keywords/$seen": true}`)
	u.update("E3", `{"keywords/$draft": true}`)
	get := `{"ids": ["M1", "M2", "M6", "M99"]}`
	before := u.Call("Mailbox/get", get).Is("notFound", `["M99"]`).Is("list/*/role", `["inbox", "archive", "trash"]`).Is("list/*/totalEmails", `[2, 1, 0]`).
		Is("list/*/unreadEmails", `[0, 1, 0]`).Is("list/*/totalThreads", `[1, 1, 0]`).Is("list/*/unreadThreads", `[1, 1, 0]`).At("state")
	u.update("E2", `{"mailboxIds": {"M6": true}}`)
	u.Call("Mailbox/get", get).Is("list/*/unreadThreads", `[0, 0, 1]`)
	first := u.Call("Mailbox/changes", `{"sinceState": $1, "maxChanges": 2}`, before).Is("updated", `["M1", "M2"]`).Is("hasMoreChanges", `true`).
		Is("updatedProperties", `["totalEmails", "unreadEmails", "totalThreads", "unreadThreads"]`)
	u.Call("Mailbox/changes", `{"sinceState": $1}`, first.At("newState")).Is("updated", `["M6"]`).Is("newState", `$1`, u.state("Mailbox"))
	u.Call("Mailbox/get", `{"ids": ["M1"], "properties": ["colour"]}`).Is("list", `[{"id": "M1"}]`)
}

func TestRejectedMailboxLeavesTheCountsAlone(t *testing.T) {
	u := newUser(t)
	u.put(1, "Message-ID: <a@x>||")
	u.put(6, "In-Reply-To: <a@x>||")
	u.update("E1", `{"keywords/$seen": true}`)
	u.Call("Mailbox/set", `{"create": {"k": {"name": ""}}}`).Is("notCreated/k/type", `"invalidProperties"`)
	u.Call("Mailbox/get", `{"ids": ["M1", "M6"]}`).Is("list/*/unreadThreads", `[0, 1]`)
}

// RFC 8621 §2.5.
func TestMailboxSet(t *testing.T) {
	u := newUser(t)
	before := u.state("Mailbox")
	u.Call("Mailbox/set", `{"ifInState": $1, "create": {"a": {"name": "Vie\u0302\u0323t", "parentId": "#b"}, "b": {"name": "Khách", "sortOrder": 3}}}`, before).
		Is("created/a/name", `"Việt"`).Is("created/a/parentId", `"M7"`).Is("created/b/isSubscribed", `true`).Is("oldState", `$1`, before)
	u.Fails("stateMismatch", "Mailbox/set", `{"ifInState": $1}`, before)
	u.Call("Mailbox/set", `{"update": {"M2": {"role": "junk", "isSubscribed": false}, "M4": {"role": null}, "M7": {"name": "Bạn", "parentId": "M1"}}}`).
		Is("updated", `{"M2": null, "M4": null, "M7": null}`)
	u.Call("Mailbox/get", `{"ids": ["M2", "M7", "M8"]}`).Is("list/*/role", `["junk", null, null]`).Is("list/*/parentId", `[null, "M1", "M7"]`).
		Is("list/*/isSubscribed", `[false, true, true]`).Is("list/*/sortOrder", `[0, 3, 0]`)
	u.Call("Mailbox/changes", `{"sinceState": $1}`, before).Is("created", `["M7", "M8"]`).Is("updatedProperties", `null`)

	u.put(8, "Subject: only here||")
	u.update(u.put(8, "Subject: also elsewhere||"), `{"mailboxIds/M1": true}`)
	for id, want := range map[string]string{"M1": "forbidden", "M7": "mailboxHasChild", "M8": "mailboxHasEmail", "M99": "notFound"} {
		u.Call("Mailbox/set", `{"destroy": [$1]}`, id).Is("notDestroyed/"+id+"/type", `$1`, want)
	}
	u.Call("Mailbox/set", `{"destroy": ["M7", "M8"], "onDestroyRemoveEmails": true}`).Is("destroyed", `["M8", "M7"]`).
		Is("oldState", `null`) // the counts of M1 may be others, which the answer does not tell
	u.Call("Email/get", `{"properties": ["mailboxIds"]}`).Is("list", `[{"id": "E2", "mailboxIds": {"M1": true}}]`)
}

func TestMailboxSetRefuses(t *testing.T) {
	u := newUser(t)
	before := u.state("Mailbox")
	for property, values := range map[string][]string{"name": {`""`, `null`, `"a/b"`, `"a\n"`, `1`, `"` + strings.Repeat("ệ", 200) + `"`},
		"parentId": {`"M99"`, `"#none"`, `""`}, "role": {`"inbox"`, `"sent"`, `"boss"`}, "sortOrder": {`-1`, `1.5`, `2147483648`},
		"isSubscribed": {`"yes"`}, "totalEmails": {`7`}, "id": {`"M9"`}, "colour": {`1`}} {
		for _, value := range values {
			u.Call("Mailbox/set", fmt.Sprintf(`{"create": {"a": {"name": "x", $1: %s}}, "update": {"M2": {$1: %[1]s}}}`, value), property).
				Is("notCreated/a/properties", `[$1]`, property).Is("notUpdated/M2/properties", `[$1]`, property)
		}
	}
	u.Call("Mailbox/set", `{"create": {"a": {"name": "inbox"}}, "update": {"M1": {"name": "x"}, "M2": {"parentId": "M2"}, "M3": {"name/x": 1}, "M9": {}}}`).
		Is("notCreated/a/existingId", `"M1"`).Is("notUpdated/M1/type", `"forbidden"`).Is("notUpdated/M2/properties", `["parentId"]`).
		Is("notUpdated/M3/type", `"invalidPatch"`).Is("notUpdated/M9/type", `"notFound"`).Is("newState", `$1`, before)
	u.Call("Mailbox/set", `{"update": {"M1": $1}}`, u.Call("Mailbox/get", `{}`).At("list/0")).Is("updated", `{"M1": null}`)
}

// RFC 8621 §2.3, §2.4.
func TestMailboxQuery(t *testing.T) {
	u := newUser(t)
	u.Call("Mailbox/set", `{"create": {"a": {"name": "Hóa đơn", "isSubscribed": false}, "b": {"name": "2026", "parentId": "#a"}, "c": {"name": "b", "sortOrder": 1}}}`)
	const tree = `"filter": {"role": null}, "sort": [{"property": "name"}], "sortAsTree": true`
	for args, want := range map[string]string{
		`"filter": {"name": "hoa don"}`: "M7", `"filter": {"parentId": "M7"}`: "M8", `"filter": {"role": "sent"}`: "M5",
		`"filter": {"parentId": null, "hasAnyRole": false}`: "M7 M9", tree: "M9 M7 M8",
		`"filter": {"role": null}, "sort": [{"property": "name"}]`:              "M8 M9 M7",
		`"filter": {"role": null, "isSubscribed": true}, "filterAsTree": true`:  "M9",
		`"sort": [{"property": "sortOrder", "isAscending": false}], "limit": 2`: "M9 M1",
	} {
		u.Call("Mailbox/query", "{"+args+"}").Is("ids", `$1`, strings.Fields(want))
	}
	before := u.state("Mailbox")
	u.put(9, "Subject: changes counts alone||")
	u.Call("Mailbox/set", `{"update": {"M7": {"name": "A"}}}`)
	u.Call("Mailbox/queryChanges", `{"sinceQueryState": $1, `+tree+`}`, before).Is("removed", `["M7", "M8"]`).
		Is("added", `[{"id": "M7", "index": 0}, {"id": "M8", "index": 1}]`)
	u.Fails("unsupportedSort", "Mailbox/query", `{"sort": [{"property": "size"}]}`)
	u.Fails("unsupportedFilter", "Mailbox/query", `{"filter": {"size": 1}}`)
	u.Fails("invalidArguments", "Mailbox/query", `{"filter": {"name": 1}}`)
}

func TestMailboxesThatOnlyIMAPCanMake(t *testing.T) {
	u := newUser(t)
	u.rig.Do(&storepb.Command{Op: &storepb.Command_CreateMailbox{CreateMailbox: &storepb.CreateMailbox{Account: 1, Name: "Sent/a/b", SpecialUse: `\Sent`}}})
	for _, c := range []struct {
		deleted uint64
		want    string
	}{{7, `"name": "a/b", "parentId": "M5", "role": null`}, {5, `"name": "Sent/a/b", "parentId": null, "role": "sent"`}} {
		before := u.state("Mailbox")
		u.rig.Do(&storepb.Command{Op: &storepb.Command_DeleteMailbox{DeleteMailbox: &storepb.DeleteMailbox{Account: 1, Mailbox: c.deleted}}})
		u.Call("Mailbox/get", `{"ids": ["M8"], "properties": ["name", "parentId", "role"]}`).Is("list/0", `{"id": "M8", `+c.want+`}`)
		if updated := u.Call("Mailbox/changes", `{"sinceState": $1}`, before).At("updated"); !strings.Contains(updated.String(), "M8") {
			t.Errorf("updated: %v", updated)
		}
	}
}

func TestCopiesBetweenManyMailboxesTakeSeveralCommands(t *testing.T) {
	u := newUser(t)
	create, into := map[string]any{}, map[string]bool{}
	for m := range store.MailboxID(100) {
		create[m.String()], into["#"+m.String()] = map[string]string{"name": m.String()}, true
	}
	u.put(1, "Subject: one||")
	u.put(2, "Subject: two||")
	u.Calls(`[["Mailbox/set", {"create": $1}, "a"], ["Email/set", {"update": {"E1": {"mailboxIds": $2}, "E2": {"mailboxIds": $2}}}, "b"]]`, create, into).
		Is("1/1/updated", `{"E1": null, "E2": null}`)
}
