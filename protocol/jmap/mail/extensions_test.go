package mail_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
	"github.com/quorumail/quorumail/protocol/jmap/jmaptest"
	"github.com/quorumail/quorumail/protocol/jmap/mail"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/storepb"
)

// extended is newUser with the methods of Modules, and one message in the inbox.
func extended(t *testing.T, cfg mail.Config) *user {
	r := jmaptest.New(t)
	cfg.Store = r.Store
	u := &user{Client: r.Serve(mail.Modules(cfg)...).Client(an), rig: r}
	u.put(1, "Subject: order||")
	return u
}

func TestMoveBetweenAccountsCanBeRepeatedAndUndone(t *testing.T) {
	const take = `{"ids": ["E1"], "fromMailboxId": "M1", "toAccountId": "A2", "toMailboxId": "M7"}`
	const giveBack = `{"ids": ["E1"], "fromMailboxId": "M7", "toAccountId": "A1", "toMailboxId": "M1"}`
	u := extended(t, mail.Config{})
	u.share(1, readOnly).Fails("forbidden", "Email/move", take)
	guest, own := u.share(1, store.AllRights&^store.RightInsert), u.rig.Client("binh@example.test")
	own.AccountID = "A2"
	want := func(inShared, inOwn uint32) {
		t.Helper()
		v := u.rig.Store.View()
		defer v.Close()
		shared, _ := v.Mailbox(1, 1)
		inbox, _ := v.Mailbox(2, 7)
		if shared.Messages != inShared || inbox.Messages != inOwn {
			t.Errorf("%d shared and %d own messages, want %d and %d", shared.Messages, inbox.Messages, inShared, inOwn)
		}
	}
	guest.Call("Email/move", take)
	guest.Call("Email/move", take)
	want(0, 1)
	own.Fails("forbidden", "Email/move", giveBack)
	u.share(1, store.AllRights)
	own.Call("Email/move", giveBack)
	want(1, 0)
	u.rig.Do(&storepb.Command{Op: &storepb.Command_PutAccount{PutAccount: &storepb.PutAccount{Account: &storepb.Account{Id: 2, QuotaBytes: 1}}}})
	guest.Fails("overQuota", "Email/move", take)
	want(1, 0)
}

func TestAnswersNameTheirAuthor(t *testing.T) {
	u := extended(t, mail.Config{})
	private := u.put(2, "Subject: private||")
	guest := u.share(1, readOnly)
	guest.Fails("notFound", "EmailAnswer/set", `{"emailId": $1, "answered": true}`, private)
	guest.Call("EmailAnswer/set", `{"emailId": "E1", "answered": true}`)
	guest.Call("EmailAnswer/set", `{"emailId": "E1", "answered": true}`)
	u.Call("EmailAnswer/get", `{"ids": ["E1"]}`).Is("list/*/email", `["binh@example.test"]`).Is("list/0/isUser", `false`)
	guest.Call("EmailAnswer/set", `{"emailId": "E1", "answered": false}`)
	u.Call("EmailAnswer/get", `{"ids": ["E1"]}`).Is("list", `[]`)
}

func TestOldestAnswersMakeRoomForNewOnes(t *testing.T) {
	const limit, part = 10_000, 2500
	u := extended(t, mail.Config{})
	guest := u.share(1, readOnly)
	stored := record.Strings("email-answer", 0)
	for first := 0; first < limit; first += part {
		var changes []record.Change
		for i := range part {
			changes = append(changes, stored.Put(1, fmt.Sprint("gone ", first/part, " ", i), "{}"))
		}
		if _, err := record.Commit(t.Context(), u.rig.Store, changes...); err != nil {
			t.Fatal(err)
		}
	}
	guest.Call("EmailAnswer/set", `{"emailId": "E1", "answered": true}`)
	u.Call("EmailAnswer/get", `{"ids": ["E1"]}`).Is("list/*/email", `["binh@example.test"]`)
	v := u.rig.Store.View()
	defer v.Close()
	for prefix, want := range map[string]int{"": limit, "gone 0 ": part - 1} {
		if rows, err := stored.List(v, 1, prefix); err != nil || len(rows) != want {
			t.Errorf("%d records begin with %q, %v; want %d", len(rows), prefix, err, want)
		}
	}
}

func TestSharingPassesItsGuards(t *testing.T) {
	const grant = `{"mailboxId": "M1", "who": $1, "rights": $2}`
	refusal, announced := error(jmap.Fail("passwordRequired", "")), 0
	u := extended(t, mail.Config{Sharing: &mail.ShareGuards{Allow: func(context.Context, *jmapd.Call) error { return refusal },
		Announce: func(context.Context, store.AccountID, *storepb.SetRights) error { announced++; return nil }}})
	u.rig.Account("binh@example.test")
	u.Fails("passwordRequired", "MailboxShare/set", grant, "binh@example.test", "lrs")
	refusal = nil
	u.Call("MailboxShare/set", grant, "Binh@example.test", "lrs")
	u.Call("MailboxShare/get", `{"mailboxId": "M1"}`).Is("list", `[{"who": "binh@example.test", "rights": "lrs", "denied": ""}]`)
	if announced != 1 {
		t.Errorf("the owner was notified %d times", announced)
	}
	for _, who := range []string{"nobody@example.test", an, "binh"} {
		u.Fails("unknownGrantee", "MailboxShare/set", grant, who, "lrs")
	}
	guest := u.share(1, store.AllRights&^store.RightAdminister)
	guest.Fails("forbidden", "MailboxShare/set", grant, "anyone", "lrs")
	guest.Fails("forbidden", "MailboxShare/get", `{"mailboxId": "M1"}`)
	guest.Fails("notFound", "MailboxShare/get", `{"mailboxId": "M2"}`)
}

func TestPushTellsThatTheLastShareHasEnded(t *testing.T) {
	u := newUser(t)
	u.share(1, readOnly)
	news, err := u.rig.Server.Follow(t.Context(), jmapd.User{Account: 2}, nil, "")
	if err != nil {
		t.Fatal(err)
	}
	defer news.Close()
	u.share(1, 0)
	if change, err := news.Next(t.Context(), time.Minute); err != nil || change == nil || change.Changed["A2"]["Mailbox"] == "" {
		t.Errorf("pushed %v, %v", change, err)
	}
}
