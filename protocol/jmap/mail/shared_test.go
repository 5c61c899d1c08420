package mail_test

import (
	"net/http"
	"testing"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// share gives a second user rights, and returns him at work in the first one's account. His own is A2, with the inbox M7.
func (u *user) share(mailbox uint64, rights store.Rights) *user {
	const binh = "binh@example.test"
	u.rig.Account(binh)
	u.rig.Do(&storepb.Command{Op: &storepb.Command_SetRights{SetRights: &storepb.SetRights{Account: 1, Mailbox: mailbox, Who: binh, Rights: uint32(rights)}}})
	guest := &user{Client: u.rig.Client(binh)}
	guest.AccountID = u.AccountID
	return guest
}

const readOnly = store.RightLookup | store.RightRead

func TestGuestSeesOnlyWhatIsShared(t *testing.T) {
	u := searched(t)
	u.share(5, store.RightLookup)
	g := u.share(1, readOnly)
	g.Session.Is("accounts/A1/isReadOnly", `true`).Is("accounts/A1/name", `$1`, an)
	g.Call("Mailbox/get", `{}`).Is("list/*/id", `["M1", "M5"]`).Is("list/*/totalEmails", `[2, 0]`).Is("list/*/myRights/mayReadItems", `[true, false]`)
	g.Call("Email/get", `{}`).Is("list/*/id", `["E1", "E3"]`).Is("list/1/mailboxIds", `{"M1": true}`)
	g.Call("Thread/get", `{"ids": [$1]}`, u.get("E1", "threadId")).Is("list/0/emailIds", `["E1"]`)
	for blob, want := range map[string]int{"B1": http.StatusOK, "B2": http.StatusNotFound} {
		if _, status := g.Download(blob); status != want {
			t.Errorf("%s: %d, want %d", blob, status, want)
		}
	}
	before := g.state("Email")
	u.update("E1", `{"mailboxIds": {"M2": true}}`)
	u.put(2, "Subject: private||")
	g.Call("Email/changes", `{"sinceState": $1}`, before).Is("destroyed", `["E1"]`).Is("created", `[]`)
	u.share(1, 0)
	g.Fails("cannotCalculateChanges", "Email/changes", `{"sinceState": $1}`, before)
	g.Call("Email/query", `{}`).Is("ids", `[]`)
	u.share(5, 0)
	g.Fails("accountNotFound", "Email/query", `{}`)
}

func TestGuestDoesWhatHisRightsAllow(t *testing.T) {
	u := searched(t)
	u.share(1, readOnly).Fails("accountReadOnly", "Email/set", `{"destroy": ["E1"]}`)
	u.share(6, store.AllRights)
	g := u.share(1, readOnly|store.RightSeen)
	g.update("E1", `{"keywords/$seen": true}`)
	g.get("E1", "keywords").Is("$seen", `true`)
	u.get("E1", "keywords").Is("$seen", `null`)
	for patch, want := range map[string]string{`"keywords/a": true`: "forbidden", `"mailboxIds": {"M6": true}`: "forbidden", `"mailboxIds/M2": true`: "invalidProperties"} {
		g.Call("Email/set", `{"update": {"E1": {`+patch+`}}}`).Is("notUpdated/E1/type", `$1`, want)
	}
	g.Call("Email/set", `{"create": {"a": {"mailboxIds": {"M1": true}}}, "destroy": ["E1"]}`).Is("notCreated/a/type", `"forbidden"`).Is("notDestroyed/E1/type", `"forbidden"`)
	g.Call("Mailbox/set", `{"create": {"a": {"name": "a"}, "b": {"name": "b", "parentId": "M1"}, "c": {"name": "c", "parentId": "M6"}},
		"update": {"M6": {"role": null}}, "destroy": ["M2"]}`).Is("notCreated/a/type", `"forbidden"`).Is("notCreated/b/type", `"forbidden"`).
		Is("created/c/myRights/mayDelete", `true`).Is("notUpdated/M6/type", `"forbidden"`).Is("notDestroyed/M2/type", `"notFound"`)
	u.share(1, store.AllRights).Call("Email/set", `{"destroy": ["E3"]}`)
	u.get("E3", "mailboxIds").Is("", `{"M2": true}`)
}

// RFC 8621 §4.7.
func TestEmailCopy(t *testing.T) {
	u := searched(t)
	g := u.share(1, store.AllRights)
	g.AccountID = "A2"
	id := g.Calls(`[["Email/copy", {"fromAccountId": "A1", "onSuccessDestroyOriginal": true, "create": {"a": {"id": "E1", "mailboxIds": {"M7": true}},
		"b": {"id": "E2", "mailboxIds": {"M7": true}}, "c": {"id": "E3", "mailboxIds": {"M1": true}}}}, "c"]]`).
		Is("0/1/notCreated/b/type", `"notFound"`).Is("0/1/notCreated/c/properties", `["mailboxIds"]`).Is("1/1/destroyed", `["E1"]`).Text("0/1/created/a/id")
	g.Call("Email/get", `{"ids": [$1]}`, id).At("list/0").Is("keywords/work", `true`).Is("receivedAt", `"2026-01-01T00:01:00Z"`).Is("from/0/name", `"Đức"`)
	g.Fails("fromAccountNotFound", "Email/copy", `{"fromAccountId": "A9", "create": {}}`)
	g.Fails("invalidArguments", "Email/copy", `{"fromAccountId": "A2", "create": {}}`)
	g.Fails("stateMismatch", "Email/copy", `{"fromAccountId": "A1", "ifFromInState": "x", "create": {}}`)
}
