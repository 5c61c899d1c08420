package mail_test

import (
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
)

// RFC 8620 §5.2.
func TestEmailChanges(t *testing.T) {
	u := newUser(t)
	for range 3 {
		u.put(1, "Subject: old||")
	}
	before := u.state("Email")
	u.Call("Email/set", `{"update": {"E1": {"mailboxIds": {"M2": true}}, "E2": {"mailboxIds": {"M2": true}}}}`)
	u.flag(1, 3, store.FlagDeleted)
	u.update(u.put(1, "Subject: new||"), `{"keywords/a": true}`)
	u.Call("Email/set", `{"destroy": [$1]}`, u.put(1, "Subject: came and went||"))
	u.Call("Email/changes", `{"sinceState": $1}`, before).Is("created", `["E4"]`).Is("updated", `["E1", "E2"]`).Is("destroyed", `["E3"]`).
		Is("hasMoreChanges", `false`).Is("newState", `$1`, u.state("Email"))
	first := u.Call("Email/changes", `{"sinceState": $1, "maxChanges": 1}`, before).Is("updated", `["E1"]`).Is("hasMoreChanges", `true`)
	u.Call("Email/changes", `{"sinceState": $1, "maxChanges": 1}`, first.At("newState")).Is("updated", `["E2"]`)
}

func TestStatesLastThirtyDays(t *testing.T) {
	u := newUser(t)
	before := u.state("Email")
	u.put(1, "Subject: a||")
	later := u.state("Email")
	u.wait(30)
	u.put(1, "Subject: b||")
	u.Call("Email/changes", `{"sinceState": $1}`, before).Is("created", `["E1", "E2"]`)
	u.wait(2)
	u.put(1, "Subject: c||")
	u.Call("Email/changes", `{"sinceState": $1}`, later).Is("created", `["E2", "E3"]`)
	others := u.rig.Client("binh@example.test").Call("Mailbox/get", `{}`).Text("state")
	for _, state := range []string{before, others, "rubbish", later + "000", later + "_1_1", later + "_999_1"} {
		for _, kind := range []string{"Email", "Thread", "Mailbox"} {
			u.Fails("cannotCalculateChanges", kind+"/changes", `{"sinceState": $1}`, state)
		}
		u.Fails("cannotCalculateChanges", "Email/queryChanges", `{"sinceQueryState": $1}`, state)
		u.Fails("cannotCalculateChanges", "Mailbox/queryChanges", `{"sinceQueryState": $1}`, state)
	}
}

// The present state of a type is good even if its last change is forgotten.
func TestStateOfAQuietTypeStaysGood(t *testing.T) {
	u := newUser(t)
	u.update(u.put(1, "Subject: a||"), `{"keywords/a": true}`)
	u.Call("Mailbox/set", `{"update": {"M2": {"name": "a"}}}`)
	u.wait(40)
	u.Call("Mailbox/set", `{"update": {"M2": {"name": "b"}}}`)
	emails, threads := u.state("Email"), u.state("Thread")
	u.Call("Email/changes", `{"sinceState": $1}`, emails).Is("newState", `$1`, emails)
	u.put(1, "Subject: b||")
	u.Call("Email/changes", `{"sinceState": $1}`, emails).Is("created", `["E2"]`)
	u.Call("Thread/changes", `{"sinceState": $1}`, threads).Is("created", `["T2"]`)
}

// A cluster that begins anew, from a backup or from its last node, may lack events that clients have seen.
func TestNewClusterEndsAllStates(t *testing.T) {
	u := newUser(t)
	u.put(1, "Subject: a||")
	before := u.state("Email")
	m := u.rig.Machine
	if err := errors.Join(m.Persist(), m.GoOnAlone(state.Survivor{ClusterID: "another", Server: m.Position().Servers[0]})); err != nil {
		t.Fatal(err)
	}
	u.Fails("cannotCalculateChanges", "Email/changes", `{"sinceState": $1}`, before)
	u.get("E1", "subject").Is("", `"a"`)
}

// RFC 8621 §1.5.
func TestPushNamesWhatChanged(t *testing.T) {
	u := newUser(t)
	news, err := u.rig.Server.Follow(t.Context(), jmapd.User{Account: 1}, nil, "")
	if err != nil {
		t.Fatal(err)
	}
	defer news.Close()
	expect := func(want string) {
		t.Helper()
		change, err := news.Next(t.Context(), time.Hour)
		if err != nil || !slices.Equal(slices.Sorted(maps.Keys(change.Changed["A1"])), strings.Fields(want)) || change.Changed["A1"]["Mailbox"] != u.state("Mailbox") {
			t.Errorf("%v, %v; want %s", change, err, want)
		}
	}
	u.put(1, "Subject: a||")
	expect("Email EmailDelivery Mailbox Thread")
	u.flag(1, 1, store.FlagSeen)
	expect("Email Mailbox")
	u.Call("Mailbox/set", `{"update": {"M1": {"sortOrder": 1}}}`)
	expect("Mailbox")
}
