package mail_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/quorumail/quorumail/protocol/jmap/jmaptest"
	"github.com/quorumail/quorumail/protocol/jmap/mail"
	"github.com/quorumail/quorumail/protocol/jmap/snooze"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/storepb"
)

// morning is later than the messages of user.put.
var morning = time.Date(2026, 2, 1, 8, 0, 0, 0, time.UTC)

// snoozer is a user with the vendor methods. The Snoozed folder is M7 once it exists.
type snoozer struct {
	*user
	t *testing.T
}

func newSnoozer(t *testing.T, r *jmaptest.Rig) snoozer {
	return snoozer{&user{Client: r.Serve(mail.Modules(mail.Config{Store: r.Store})...).Client(an), rig: r}, t}
}

func (u snoozer) snooze(until time.Time, ids ...string) {
	u.t.Helper()
	u.Call("Snooze/add", `{"emailIds": $1, "until": $2}`, ids, until)
}

func (u snoozer) wake(now time.Time) { u.t.Helper(); u.wakeWith(u.rig.Store, now) }

func (u snoozer) wakeWith(s record.Store, now time.Time) {
	u.t.Helper()
	if err := (snooze.Waker{Store: s}).ReturnDue(u.t.Context(), now); err != nil {
		u.t.Fatal(err)
	}
}

func (u snoozer) isIn(id, mailbox string) {
	u.t.Helper()
	u.get(id, "mailboxIds").Is("", `{$1: true}`, mailbox)
}

func (u snoozer) indexHas(want int) {
	u.t.Helper()
	v := u.rig.Store.View()
	defer v.Close()
	if rows, err := record.Strings("jmap-snooze-due", 0).List(v, record.Site, ""); err != nil || len(rows) != want {
		u.t.Fatalf("the index has %d entries, want %d; error: %v", len(rows), want, err)
	}
}

func (u snoozer) putAccount(account *storepb.Account) {
	account.Id, account.Address = 1, an
	u.rig.Do(&storepb.Command{Op: &storepb.Command_PutAccount{PutAccount: &storepb.PutAccount{Account: account}}})
}

func TestSnoozedConversationReturnsUnreadAtTheTop(t *testing.T) {
	u := newSnoozer(t, jmaptest.New(t))
	first := u.put(1, "Subject: a|Message-ID: <1@x>||1")
	reply := u.put(1, "Subject: Re: a|Message-ID: <2@x>|References: <1@x>||2")
	later, other := u.put(1, "Subject: b||3"), u.put(1, "Subject: c||4")
	u.update(first, `{"keywords/$seen": true}`)
	u.update(reply, `{"keywords/$seen": true}`)
	u.snooze(morning, first, reply)
	u.snooze(morning, first, reply, "Effff") // repeated, and with an email that is gone
	u.snooze(morning.Add(time.Hour), later)
	u.Call("Mailbox/get", `{"ids": ["M7"]}`).Is("list/0/role", `"snoozed"`).Is("list/0/totalEmails", "3").Is("list/0/isSubscribed", "true")
	u.indexHas(1)

	u.wake(morning.Add(-time.Second))
	u.isIn(first, "M7")
	u.putAccount(&storepb.Account{QuotaBytes: 1})
	u.wake(morning)
	u.isIn(first, "M1")
	u.isIn(later, "M7")
	u.get(first, "keywords").Is("", `{"$seen": true}`)
	u.get(reply, "keywords").Is("", `{}`)
	u.get(reply, "receivedAt").Is("", `"2026-01-01T00:02:00Z"`)
	u.Call("Snooze/list", `{}`).Is("pending", `{$1: "2026-02-01T09:00:00Z"}`, later).Is("returned", `{$1: "2026-02-01T08:00:00Z"}`, reply)

	u.minutes += 60 * 24 * 40
	newer := u.put(1, "Subject: d||5")
	const query = `{"filter": {"inMailbox": "M1"}, "sort": [{"property": "returnedAt", "isAscending": $1}%s]}`
	for _, second := range []string{"", `, {"property": "size"}`} {
		u.Call("Email/query", fmt.Sprintf(query, second), false).Is("ids", "$1", []string{newer, reply, other, first})
		u.Call("Email/query", fmt.Sprintf(query, second), true).Is("ids", "$1", []string{first, other, reply, newer})
	}
	u.wake(morning.Add(time.Hour))
	u.isIn(later, "M1")
	u.indexHas(0)
}

func TestSnoozeLeavesMovedAndDeletedEmails(t *testing.T) {
	u := newSnoozer(t, jmaptest.New(t))
	moved, deleted, flagged, undone := u.put(1, "Subject: a||"), u.put(1, "Subject: b||"), u.put(1, "Subject: c||"), u.put(1, "Subject: d||")
	u.snooze(morning, moved, deleted, flagged, undone)
	u.update(moved, `{"mailboxIds": {"M2": true}}`)
	u.Call("Email/set", `{"destroy": [$1]}`, deleted)
	u.flag(7, 3, store.FlagDeleted)
	u.update(undone, `{"mailboxIds": {"M6": true}}`)
	u.update(undone, `{"mailboxIds": {"M7": true}}`)
	u.wake(morning)
	u.isIn(moved, "M2")
	u.Call("Email/query", `{"filter": {"inMailbox": "M1"}}`).Is("ids", "[$1]", undone)

	u.snooze(morning, undone)
	u.Call("Mailbox/set", `{"destroy": ["M7"], "onDestroyRemoveEmails": true}`).Is("destroyed", `["M7"]`)
	u.wake(morning)
	u.Call("Snooze/list", `{}`).Is("pending", `{}`)
	u.indexHas(0)
}

// stalledLeader runs a function between the planning of a command and its proposal.
type stalledLeader struct {
	record.Store
	meanwhile func()
}

func (s *stalledLeader) Propose(ctx context.Context, fill func(*storepb.Command)) (*storepb.Result, error) {
	if f := s.meanwhile; f != nil {
		s.meanwhile = nil
		f()
	}
	return s.Store.Propose(ctx, fill)
}

func TestStalledLeaderReturnsNothingTwiceOrEarly(t *testing.T) {
	u := newSnoozer(t, jmaptest.New(t))
	id := u.put(1, "Subject: a||")
	u.snooze(morning, id)
	u.wakeWith(&stalledLeader{u.rig.Store, func() { u.snooze(morning.Add(time.Hour), id) }}, morning)
	u.isIn(id, "M7")
	u.indexHas(1)

	u.wakeWith(&stalledLeader{u.rig.Store, func() {
		u.wake(morning.Add(time.Hour))
		u.update(id, `{"keywords/$seen": true}`)
	}}, morning.Add(time.Hour))
	u.isIn(id, "M1")
	u.get(id, "keywords").Is("", `{"$seen": true}`)
	u.indexHas(0)
}

func TestSnoozeWaitsForAnInactiveAccount(t *testing.T) {
	u := newSnoozer(t, jmaptest.New(t))
	id := u.put(1, "Subject: a||")
	u.snooze(morning, id)
	u.putAccount(&storepb.Account{Suspended: true})
	u.wake(morning)
	u.wake(morning.Add(time.Hour))
	u.indexHas(1)
	u.putAccount(&storepb.Account{})
	u.isIn(id, "M7")
	u.wake(morning.Add(2 * time.Hour))
	u.isIn(id, "M1")
	u.indexHas(0)

	u.snooze(morning, id)
	u.rig.Do(&storepb.Command{Op: &storepb.Command_RemoveAccount{RemoveAccount: &storepb.RemoveAccount{Account: 1}}})
	u.wake(morning)
	u.wait(400)
	u.wake(morning.Add(time.Hour))
	u.indexHas(0)
}

func TestSnoozeAdoptsAFolderOfItsName(t *testing.T) {
	u := newSnoozer(t, jmaptest.New(t))
	folder := u.Call("Mailbox/set", `{"create": {"k": {"name": "Snoozed"}}}`).Text("created/k/id")
	id := u.put(1, "Subject: a||")
	u.snooze(morning, id)
	u.isIn(id, folder)
}

func TestSnoozeLimits(t *testing.T) {
	u := newSnoozer(t, jmaptest.New(t))
	id := u.put(1, "Subject: a||")
	u.Fails("invalidArguments", "Snooze/add", `{"emailIds": [$1]}`, id)
	u.Fails("invalidArguments", "Snooze/add", `{"emailIds": [$1], "until": "9999-01-01T00:00:00Z"}`, id)
	u.Fails("tooManySnoozed", "Snooze/add", `{"emailIds": $1, "until": $2}`, make([]string, snooze.MaxPending+1), morning)

	old := newSnoozer(t, jmaptest.NewAt(t, "", store.FormatSnooze-1))
	old.Fails("upgradeUnfinished", "Snooze/add", `{"emailIds": [$1], "until": $2}`, old.put(1, "Subject: a||"), morning)
}

func TestKeywordListHasKeywordsInUse(t *testing.T) {
	u := newSnoozer(t, jmaptest.New(t))
	u.put(1, "Subject: a||")
	u.Call("Keyword/list", `{}`).Is("list", `[]`)
	u.flag(1, 1, store.FlagSeen, "Work", "$label1")
	u.Call("Keyword/list", `{}`).Is("list", `["$label1", "work"]`)
	u.flag(1, 1, 0, "Work")
	u.Call("Keyword/list", `{}`).Is("list", `["work"]`)
}
