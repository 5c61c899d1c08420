package mail_test

import (
	"strings"
	"testing"

	"github.com/quorumail/quorumail/protocol/jmap/jmaptest"
	"github.com/quorumail/quorumail/protocol/jmap/mail"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

const an = "an@example.test"

// user is the first account of a rig. Its mailboxes are M1 Inbox, M2 Archive, M3 Drafts, M4 Junk, M5 Sent and M6 Trash; emails count from E1.
type user struct {
	*jmaptest.Client
	rig     *jmaptest.Rig
	minutes int64
}

func newUser(t testing.TB) *user { return serve(jmaptest.New(t)) }

func serve(r *jmaptest.Rig) *user {
	return &user{Client: r.Serve(mail.Module(mail.Config{Store: r.Store})).Client(an), rig: r}
}

// put places a message whose lines end with "|". The first is received at 2026-01-01T00:01:00Z, each other a minute later.
func (u *user) put(mailbox uint64, message string) string {
	u.minutes++
	p := u.rig.Place(&storepb.Target{Account: 1, Mailbox: mailbox, InternalDateUnix: 1767225600 + 60*u.minutes}, strings.ReplaceAll(message, "|", "\r\n"))
	return store.EmailID(p.Email).String()
}

func (u *user) get(id, property string) jmaptest.Value {
	return u.Call("Email/get", `{"ids": [$1], "properties": [$2]}`, id, property).At("list/0/" + property)
}

func (u *user) update(id, patch string) {
	u.Call("Email/set", `{"update": {$1: `+patch+`}}`, id).Is("updated", `{$1: null}`, id)
}

func (u *user) state(kind string) string { return u.Call(kind+"/get", `{"ids": []}`).Text("state") }

// flag does what IMAP's STORE FLAGS does.
func (u *user) flag(mailbox uint64, uid store.UID, flags store.Flags, keywords ...string) {
	u.rig.Do(&storepb.Command{Op: &storepb.Command_StoreFlags{StoreFlags: &storepb.StoreFlags{Account: 1, Mailbox: mailbox, Mode: state.FlagsReplace,
		Uids: store.PackUIDs(store.UIDSet{{First: uid, Last: uid}}), Flags: uint32(flags), Keywords: keywords}}})
}

func (u *user) wait(days int) {
	for range days {
		u.rig.Do(&storepb.Command{Op: &storepb.Command_Tick{Tick: &storepb.Tick{Ms: 24 * 3600 * 1000}}})
	}
}
