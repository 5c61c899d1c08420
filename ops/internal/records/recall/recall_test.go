package recall

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/undelete"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/state/statetest"
	"github.com/quorumail/quorumail/store/storepb"
)

// The accounts of a site.
const (
	an = iota + 1
	binh
	chi // in another domain
)

const phishing = "From: IT <Help@Evil.test>\r\nSubject: =?utf-8?q?M=E1=BA=ADt_kh=E1=BA=A9u?=\r\nMessage-ID: <p@evil.test>\r\n\r\n"

type site struct {
	*statetest.Alone
	*Service
	t      *testing.T
	ctx    context.Context
	bodies map[store.BodyID]string
	named  []string // the recipients that deliver records, instead of the addresses of the accounts
}

func newSite(t *testing.T) *site {
	s := &site{Alone: statetest.New(t), t: t, bodies: map[store.BodyID]string{}}
	for _, address := range []string{"an@own.test", "binh@own.test", "chi@other.test"} {
		s.AddAccount(address)
	}
	s.Service = New(Config{Store: s.Alone, Now: func() time.Time { return s.Now },
		OpenBody: func(_ context.Context, id store.BodyID) (io.ReadCloser, error) {
			return io.NopCloser(strings.NewReader(s.bodies[id])), nil
		}})
	s.server = &admin.Server{}
	s.as(admin.Scope{Site: true})
	return s
}

func (s *site) as(scope admin.Scope) {
	s.ctx = admin.WithCaller(s.t.Context(), admin.Caller{Name: "root", Scope: scope})
}

func (s *site) view() *state.View {
	v := s.View()
	s.t.Cleanup(v.Close)
	return v
}

// deliver accepts a message from an account, or from outside, for the INBOX of accounts and for queue entries.
func (s *site) deliver(text string, from uint64, to []uint64, queued ...*storepb.QueueEntry) {
	summarizer := mime.NewSummarizer()
	if _, err := io.WriteString(summarizer, text); err != nil {
		s.t.Fatal(err)
	}
	id := fmt.Sprint("q", len(s.bodies))
	op := &storepb.AddMessage{Body: &storepb.BodyRef{Id: fmt.Appendf(nil, "%40s", id), RawBytes: 100, Epoch: 1}, Summary: summarizer.Summary().Marshal(), QueueId: id, Queued: queued,
		Origin: &storepb.Origin{Listener: "mx", Account: from, MessageId: mime.ParseHeader([]byte(text)).Get("Message-ID")}}
	s.bodies[store.BodyID(op.Body.Id)] = text
	for _, server := range []string{statetest.ServerA, statetest.ServerB} {
		op.Body.Quorum = append(op.Body.Quorum, &storepb.Ack{Server: server, DataIncarnation: []byte(server)})
	}
	for _, account := range to {
		a, _ := s.view().Account(store.AccountID(account))
		op.Targets, op.Origin.Recipients = append(op.Targets, &storepb.Target{Account: account}), append(op.Origin.Recipients, a.Address)
	}
	for _, e := range queued {
		op.Origin.Recipients = append(op.Origin.Recipients, e.Address)
	}
	if s.named != nil {
		op.Origin.Recipients = s.named
	}
	s.Do(&storepb.Command{Op: &storepb.Command_AddMessage{AddMessage: op}})
}

func (s *site) box(account uint64, name string) *storepb.Mailbox {
	mb, err := s.view().MailboxByName(store.AccountID(account), name)
	if err != nil {
		s.t.Fatal(err)
	}
	return mb
}

var allUIDs = store.PackUIDs(store.UIDSet{{First: 1, Last: 999}})

func (s *site) markRead(account uint64) {
	s.Do(&storepb.Command{Op: &storepb.Command_StoreFlags{StoreFlags: &storepb.StoreFlags{Account: account, Mailbox: s.box(account, "INBOX").Id, Uids: allUIDs,
		Mode: state.FlagsAdd, Flags: uint32(store.FlagSeen)}}})
}

func (s *site) moveTo(account uint64, name string) {
	s.Do(&storepb.Command{Op: &storepb.Command_CopyMessages{CopyMessages: &storepb.CopyMessages{Account: account, Mailbox: s.box(account, "INBOX").Id, Uids: allUIDs,
		DestMailbox: s.box(account, name).Id, Move: true}}})
}

// holds compares the number of messages of each account.
func (s *site) holds(want ...int64) {
	s.t.Helper()
	var got []int64
	for account := range want {
		u, _ := s.view().Usage(store.AccountID(account + 1))
		got = append(got, u.GetMessages())
	}
	if !slices.Equal(got, want) {
		s.t.Fatalf("the accounts have %v messages, want %v", got, want)
	}
}

func (s *site) recall(r admin.RecallRequest) admin.RecallPlan {
	s.t.Helper()
	p, err := s.run(s.ctx, r)
	if err != nil {
		s.t.Fatal(err)
	}
	return p
}

func (s *site) undoes(id uint64, want int) {
	s.t.Helper()
	if done, err := s.undo(s.ctx, admin.RecallUndoRequest{ID: id}); err != nil || done.Restored != want {
		s.t.Fatalf("the undo restored %+v, want %d: %v", done, want, err)
	}
}

func TestCriteria(t *testing.T) {
	s := newSite(t)
	s.deliver(phishing, 0, []uint64{an})
	s.deliver("X-Pad: "+strings.Repeat("x\r\n ", 100_000)+"x\r\n"+phishing, 0, []uint64{an})
	s.deliver("From: help@good.test\r\nSubject: Mất khẩu\r\n\r\n", 0, []uint64{an})
	s.deliver("From: a@one.test\r\nFrom: b@two.test\r\nSubject: one\r\nSubject: two\r\nMessage-ID: <1@x>\r\nMessage-ID: <2@x> (c)\r\n\r\n", 0, []uint64{binh})
	for r, want := range map[admin.RecallRequest]int{
		{Subject: "one"}: 1, {Subject: "two"}: 1, {Sender: "b@two.test"}: 1, {MessageID: "2@x"}: 1,
		{Sender: "*@evil.test"}: 2, {Sender: "@EVIL.test"}: 2, {Sender: "@vil.test"}: 0,
		{MessageID: "p@evil.test"}: 2, {Sender: "help@EVIL.test"}: 2, {Subject: " MA\u0323\u0302T  kha\u0302\u0309u\u200b"}: 2,
		{Subject: "Mật"}: 0, {Subject: "Mật khẩu", Sender: "help@good.test"}: 0, {MessageID: "<p@evil.test>", Since: s.Now.Add(time.Second)}: 0,
	} {
		if p, err := s.preview(s.ctx, r); err != nil || p.Copies != want {
			t.Errorf("%+v matches %d copies, want %d: %v", r, p.Copies, want, err)
		}
	}
	for _, r := range []admin.RecallRequest{{}, {Since: s.Now}, {Sender: "help@evil.test", Subject: "\u200b"}, {MessageID: "<>"}, {Sender: "@"}, {Sender: "*@*.test"}} {
		if _, err := s.run(s.ctx, r); !errors.Is(err, store.ErrInvalid) {
			t.Errorf("%+v: %v", r, err)
		}
	}
	s.holds(3)
}

func TestUndoRestoresOnceWithoutAnUndeleteWindow(t *testing.T) {
	s := newSite(t)
	s.Do(&storepb.Command{Op: &storepb.Command_PutSetting{PutSetting: &storepb.PutSetting{Name: store.SettingUndeleteWindow, Value: "0s"}}})
	s.deliver(phishing, 0, []uint64{an, binh}, &storepb.QueueEntry{Queue: uint32(store.QueueIn), Address: "chi@other.test", Held: true, Quarantined: true, Reason: "virus"})
	s.markRead(an)
	s.Before = func(*storepb.Command) { s.moveTo(binh, "Archive") } // after the search
	p := s.recall(admin.RecallRequest{MessageID: "p@evil.test"})
	if e := s.Entry(1, 1); p.Copies != 2 || p.Read != 1 || p.Queued != 1 || !state.IsRecalled(e) || e.Quarantined {
		t.Fatalf("recalled %+v, and the entry is %v", p, e)
	}
	s.holds(0, 0)
	release := &storepb.QueueAdmin{Refs: []*storepb.QueueRef{{Message: 1, Number: 1}}, Action: uint32(store.ActionRelease)}
	if s.Do(&storepb.Command{Op: &storepb.Command_QueueAdmin{QueueAdmin: release}}); !s.Entry(1, 1).Held {
		t.Error("a release ended the recall's hold")
	}
	s.undoes(p.ID, 3)
	s.undoes(p.ID, 0)
	s.holds(1, 1)
	if e := s.Entry(1, 1); !e.Quarantined || e.Judged || e.Reason != "virus" || s.box(an, "INBOX").Unseen != 0 || s.box(binh, "Archive").Unseen != 1 {
		t.Errorf("the copies did not return as they were: %v", e)
	}
}

func TestUndeleteSkipsRecalledMail(t *testing.T) {
	s := newSite(t)
	s.deliver(phishing, 0, []uint64{an})
	s.Do(&storepb.Command{Op: &storepb.Command_Expunge{Expunge: &storepb.Expunge{Account: an, Mailbox: s.box(an, "INBOX").Id, All: true}}})
	restores := func(messageID string, want int) {
		t.Helper()
		if p, err := undelete.New(s.Alone).Preview(s.ctx, admin.UndeleteRequest{Address: "an@own.test", MessageID: messageID}); err != nil || p.Messages != want || p.Recalled != 1-want {
			t.Errorf("undelete would restore %+v, want %d: %v", p, want, err)
		}
	}
	p := s.recall(admin.RecallRequest{Sender: "help@evil.test"})
	restores("", 0)
	restores("p@evil.test", 1)
	s.undoes(p.ID, 1)
	restores("", 1)
	s.holds(0)
}

func TestDomainAdministrator(t *testing.T) {
	s := newSite(t)
	s.deliver(phishing, 0, []uint64{an, binh, chi}, statetest.RemoteEntries("x@remote.test")...)
	s.deliver(strings.Replace(phishing, "<p@", "<secret@", 1), 0, []uint64{chi})
	s.server.Protect = func(_ context.Context, address string) error {
		if address == "binh@own.test" {
			return store.ErrDenied
		}
		return nil
	}
	s.as(admin.Scope{Domains: []string{"own.test"}})
	own := s.recall(admin.RecallRequest{Sender: "help@evil.test"})
	if s.holds(0, 1, 2); len(own.Messages) != 1 || own.Queued != 0 || !slices.Equal(own.Protected, []string{"binh@own.test"}) {
		t.Errorf("recalled %+v", own)
	}
	s.as(admin.Scope{Site: true})
	all := s.recall(admin.RecallRequest{Sender: "help@evil.test"})
	s.as(admin.Scope{Domains: []string{"own.test"}})
	list, _ := s.list(s.ctx, admin.Empty{})
	if _, err := s.undo(s.ctx, admin.RecallUndoRequest{ID: all.ID}); !errors.Is(err, store.ErrNotFound) || len(list) != 1 || list[0].Retained != 1 {
		t.Errorf("undo of the site's recall: %v; the list is %+v", err, list)
	}
	s.undoes(own.ID, 1)
	s.holds(1, 0, 0)
}

func TestExpiry(t *testing.T) {
	s := newSite(t)
	s.deliver(phishing, 0, []uint64{an, chi}, statetest.RemoteEntries("x@remote.test")...)
	p := s.recall(admin.RecallRequest{Sender: "help@evil.test"})
	s.Do(&storepb.Command{Op: &storepb.Command_PutLegalHold{PutLegalHold: &storepb.PutLegalHold{Create: true, Hold: &storepb.LegalHold{Name: "case", Accounts: []uint64{chi}}}}})
	s.retainsAfter(29, 3)
	s.retainsAfter(1, 1)
	if _, err := s.view().QueueEntry(1, 1); !errors.Is(err, store.ErrNotFound) {
		t.Errorf("the queue entry is left: %v", err)
	}
	s.undoes(p.ID, 1)
	s.holds(0, 0, 1)
}

func (s *site) retainsAfter(days, want int) {
	s.t.Helper()
	for range days {
		s.Do(&storepb.Command{Op: &storepb.Command_Tick{Tick: &storepb.Tick{Ms: 24 * 3600 * 1000}}})
	}
	err := s.Expire(s.ctx)
	if list, _ := s.list(s.ctx, admin.Empty{}); err != nil || list[0].Retained != want {
		s.t.Fatalf("%+v, want %d retained: %v", list, want, err)
	}
}

func TestSenderRecallsOnlyUnreadCopiesOfOwnMail(t *testing.T) {
	s := newSite(t)
	const text = "From: an@own.test\r\nMessage-ID: <m@own.test>\r\n\r\n"
	s.deliver(text, an, []uint64{binh, chi}, statetest.RemoteEntries("x@remote.test")...)
	s.deliver(text, 0, []uint64{chi}) // another sender's, with the same header
	if _, err := s.recallSubmitted(s.ctx, binh, "binh@own.test", mime.ParseHeader([]byte(text))); err == nil {
		t.Error("a recipient recalled the message")
	}
	s.Before = func(*storepb.Command) { s.markRead(binh) } // after the search
	got, err := s.recallSubmitted(s.ctx, an, "an@own.test", mime.ParseHeader([]byte(text)))
	if want := []outcome{{Address: "binh@own.test", Read: 1}, {Address: "chi@other.test", Recalled: 1}, {Address: "x@remote.test", External: 1}}; err != nil || !slices.Equal(got, want) {
		t.Errorf("got %+v, want %+v: %v", got, want, err)
	}
	s.holds(0, 1, 1)
	if err := s.view().AllRecalledCopies(func(c *storepb.RecalledCopy) bool {
		t.Errorf("a copy is retained outside the quota: %v", c)
		return true
	}); err != nil {
		t.Error(err)
	}
}

func TestUndoAfterTheRecordHasExpired(t *testing.T) {
	s := newSite(t)
	s.deliver(phishing, 0, []uint64{an})
	own := admin.Scope{Domains: []string{"own.test"}}
	s.as(own)
	id := s.recall(admin.RecallRequest{MessageID: "p@evil.test"}).ID
	if _, err := record.Commit(s.ctx, s.Alone, recalls.Delete(record.Site, keyOf(id))); err != nil {
		t.Fatal(err)
	}
	if _, err := s.undo(s.ctx, admin.RecallUndoRequest{ID: id}); !errors.Is(err, store.ErrNotFound) {
		t.Errorf("a domain administrator's undo: %v", err)
	}
	s.as(admin.Scope{Site: true})
	s.undoes(id, 1)
	s.holds(1)
	if _, err := s.undo(s.ctx, admin.RecallUndoRequest{ID: id}); !errors.Is(err, store.ErrNotFound) {
		t.Errorf("an undo without copies: %v", err)
	}
}
