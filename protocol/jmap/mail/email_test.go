package mail_test

import (
	"fmt"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// RFC 8621 §4.2, §4.6.
func TestCreateAndGet(t *testing.T) {
	u := newUser(t)
	made := u.Call("Email/set", `{"create": {"a": {"mailboxIds": {"M3": true, "M2": true}, "keywords": {"$Draft": true}, "subject": "Chào",
		"receivedAt": "2020-01-02T03:04:05Z", "textBody": [{"partId": "t"}], "bodyValues": {"t": {"value": "Xin chào"}},
		"attachments": [{"blobId": $1, "type": "application/pdf"}]}}, "update": {"#a": {"keywords/x": true}}}`, u.Upload("application/pdf", "a file")).At("created/a")
	got := u.Call("Email/get", `{"ids": [$1, "E1", "x"]}`, made.At("id")).Is("notFound", `["E1", "x"]`).At("list/0").Is("subject", `"Chào"`).
		Is("preview", `"Xin chào"`).Is("keywords", `{"$draft": true, "x": true}`).Is("mailboxIds", `{"M2": true, "M3": true}`).
		Is("receivedAt", `"2020-01-02T03:04:05Z"`).Is("threadId", `$1`, made.At("threadId")).Is("size", `$1`, made.At("size"))
	if file, _ := u.Download(got.Text("attachments/0/blobId")); file != "a file" {
		t.Errorf("the attachment is %q", file)
	}
	other := u.rig.Client("binh@example.test")
	other.Call("Email/get", `{"ids": [$1]}`, made.At("id")).Is("list", `[]`)
	if _, status := other.Download(made.Text("blobId")); status != http.StatusNotFound {
		t.Errorf("another user's download: %d", status)
	}
	u.update(made.Text("id"), got.String()) // RFC 8620 §5.3: the whole record is a patch
	u.Call("Email/get", `{"properties": ["header:From:asDate"]}`).Is("list", `[{"id": "E2", "header:From:asDate": null}]`)
}

func many(prefix string, n int) string {
	var members []string
	for i := range n {
		members = append(members, fmt.Sprintf(`"%s%d": true`, prefix, i))
	}
	return "{" + strings.Join(members, ",") + "}"
}

func TestEmailSetRefuses(t *testing.T) {
	u := newUser(t)
	u.put(1, "Subject: a||")
	before := u.state("Email")
	for want, list := range map[string][]string{
		"invalidProperties": {`"mailboxIds": {}`, `"mailboxIds": {"M99": true}`, `"mailboxIds": {"M1": false}`, `"mailboxIds": ["M1"]`, `"keywords": {"a": {}}`,
			`"keywords": {"a b": true}`, `"keywords": {"\\Deleted": true}`, `"receivedAt": "today"`, `"size": 1`, `"subject": 1`, `"colour": 1`},
		"tooManyKeywords":  {`"keywords": ` + many("k", 65)},
		"tooManyMailboxes": {`"mailboxIds": ` + many("M", 101)},
	} {
		for _, property := range list {
			u.Call("Email/set", `{"create": {"a": {"mailboxIds": {"M1": true}, `+property+`}}, "update": {"E1": {`+property+`}}}`).
				Is("notCreated/a/type", `$1`, want).Is("notUpdated/E1/type", `$1`, want).Is("newState", `$1`, before)
		}
	}
	u.Call("Email/set", `{"create": {"a": {"mailboxIds": {"M1": true}, "attachments": [{"blobId": "B9"}, {"blobId": "B1-7"}]}},
		"update": {"E1": {"keywords": {}, "keywords/a": true}, "E8": {}}, "destroy": ["E9"]}`).Is("notCreated/a/notFound", `["B1-7", "B9"]`).
		Is("notUpdated/E1/type", `"invalidPatch"`).Is("notUpdated/E8/type", `"notFound"`).Is("notDestroyed/E9/type", `"notFound"`)
	u.Call("Email/set", `{"update": {"E1": {}}, "destroy": ["E1"]}`).Is("notUpdated/E1/type", `"willDestroy"`).Is("oldState", `$1`, before)
	u.Fails("stateMismatch", "Email/set", `{"ifInState": $1}`, before)
	part := fmt.Sprintf(`{"blobId": %q}`, u.Upload("", strings.Repeat("\x00", 10<<20)))
	u.Call("Email/set", `{"create": {"a": {"mailboxIds": {"M1": true}, "attachments": [`+strings.Repeat(part+",", 3)+part+`]}}}`).Is("notCreated/a/type", `"tooLarge"`)
}

func TestFullAccountStillMovesAndDeletes(t *testing.T) {
	u := newUser(t)
	for range 3 {
		u.put(1, "Subject: a||")
	}
	u.rig.Do(&storepb.Command{Op: &storepb.Command_PutAccount{PutAccount: &storepb.PutAccount{Account: &storepb.Account{Id: 1, Address: an, QuotaMessages: 1}}}})
	u.Call("Email/set", `{"create": {"a": {"mailboxIds": {"M1": true}}}, "destroy": ["E3"],
		"update": {"E1": {"mailboxIds": {"M2": true, "M3": true}, "keywords/a": true}, "E2": {"mailboxIds": {"M6": true}}}}`).
		Is("notCreated/a/type", `"overQuota"`).Is("notUpdated/E1/type", `"overQuota"`)
	u.Call("Email/get", `{}`).Is("list/*/mailboxIds", `[{"M1": true}, {"M6": true}]`).Is("list/0/keywords", `{}`)
}

func TestCopiesWithDifferentFlags(t *testing.T) {
	u := newUser(t)
	u.update(u.put(1, "Subject: a||"), `{"mailboxIds/M2": true, "mailboxIds/M3": true}`)
	u.flag(1, 1, store.FlagSeen, "$Seen")
	u.flag(2, 1, store.FlagFlagged, "Work")
	u.flag(3, 1, store.FlagDeleted|store.FlagAnswered)
	u.get("E1", "mailboxIds").Is("", `{"M1": true, "M2": true}`)
	u.get("E1", "keywords").Is("", `{"$flagged": true, "work": true}`)
	u.update("E1", `{"mailboxIds/M2": null}`)
	u.get("E1", "keywords").Is("", `{"$flagged": true, "work": true}`)
}

func TestJunkButtonIsOneCommandThatTeaches(t *testing.T) {
	u := newUser(t)
	for range 30 {
		u.put(1, "Subject: a||")
	}
	for _, mailbox := range []string{"M4", "M1"} {
		updates, spam := map[string]any{}, mailbox == "M4"
		for _, id := range u.Call("Email/query", `{}`).Texts("ids") {
			updates[id] = map[string]any{"mailboxIds": map[string]bool{mailbox: true}, "keywords/$seen": true}
		}
		before := u.rig.Machine.Position().Index
		u.Call("Email/set", `{"update": $1}`, updates).Is("notUpdated", `null`)
		if n := u.rig.Machine.Position().Index - before; n > 2 { // a tick may come between
			t.Errorf("%d commands", n)
		}
		v, want := u.rig.Store.View(), state.Lesson(1, 7, spam)
		if got, err := v.Memo(0, want.Kind, want.Key); err != nil || string(got.GetValue()) != string(want.Value) {
			t.Errorf("after a move to %s the lesson is %v, %v", mailbox, got, err)
		}
		v.Close()
	}
}

func TestOfTwoRivalsOneWins(t *testing.T) {
	u := newUser(t)
	race := func(outcome, args string, values ...any) {
		var both sync.WaitGroup
		var won atomic.Int32
		for _, m := range []string{"M1", "M2"} {
			both.Go(func() {
				if u.Calls(`[["Email/set", `+strings.ReplaceAll(args, "M?", m)+`, "c"]]`, values...).At("0/1/"+outcome).Any != nil {
					won.Add(1)
				}
			})
		}
		if both.Wait(); won.Load() != 1 {
			t.Fatalf("%s: %d won", args, won.Load())
		}
	}
	for range 30 {
		id := u.put(1, "Subject: a||")
		u.update(id, `{"mailboxIds/M2": true}`)
		race("updated", `{"update": {$1: {"mailboxIds/M?": null}}}`, id)
		u.get(id, "subject").Is("", `"a"`)
		race("created", `{"ifInState": $1, "create": {"a": {"mailboxIds": {"M?": true}}}}`, u.state("Email"))
	}
}

// RFC 8621 §4.8, §4.9.
func TestImportAndParse(t *testing.T) {
	u := newUser(t)
	const file = "Received: by x; 2 Jan 2020 10:00:00 +0700\nSubject: outer\nContent-Type: multipart/mixed; boundary=b\n\n" +
		"--b\nContent-Type: message/rfc822\n\nSubject: inner\n\ntext\n--b--\n"
	blob, picture := u.Upload("message/rfc822", "\uFEFFFrom an Thu Jan  2 10:00:00 2020\n"+file), u.Upload("image/png", "\x89PNG")
	made := u.Call("Email/import", `{"emails": {"a": {"blobId": $1, "mailboxIds": {"M2": true}}, "b": {"blobId": $2, "mailboxIds": {"M2": true}},
		"c": {"blobId": "B99", "mailboxIds": {"M2": true}}, "d": {"blobId": $1}}}`, blob, picture).Is("notCreated/b/type", `"invalidEmail"`).
		Is("notCreated/c/properties", `["blobId"]`).Is("notCreated/d/properties", `["mailboxIds"]`).At("created/a")
	u.get(made.Text("id"), "receivedAt").Is("", `"2020-01-02T03:00:00Z"`)
	if got, _ := u.Download(made.Text("blobId")); got != strings.ReplaceAll(file, "\n", "\r\n") {
		t.Errorf("imported: %q", got)
	}
	u.Fails("stateMismatch", "Email/import", `{"ifInState": "x", "emails": {}}`)

	attached := u.get(made.Text("id"), "attachments").Text("0/blobId")
	inner := u.Call("Email/parse", `{"blobIds": [$1, $2, "B99"], "properties": ["id", "size", "subject", "textBody"]}`, attached, picture).
		Is("notParsable", `[$1]`, picture).Is("notFound", `["B99"]`).At("parsed/"+attached).Is("subject", `"inner"`).Is("size", `22`)
	if got, _ := u.Download(inner.Text("textBody/0/blobId")); got != "text" {
		t.Errorf("the text of the attached message: %q", got)
	}
}
