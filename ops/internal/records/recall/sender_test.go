package recall

import (
	"slices"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/undelete"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

func ownMessage(subject string) string {
	return "Subject: " + subject + "\r\nMessage-ID: <m@own.test>\r\n\r\n"
}

// recallsOwn recalls a message of the account an.
func (s *site) recallsOwn(text string, want ...outcome) {
	s.t.Helper()
	if got, err := s.recallSubmitted(s.ctx, an, "an@own.test", mime.ParseHeader([]byte(text))); err != nil || !slices.Equal(got, want) {
		s.t.Fatalf("got %+v, want %+v: %v", got, want, err)
	}
}

func (s *site) putGroup(address string, members ...string) {
	s.Do(&storepb.Command{Op: &storepb.Command_PutAlias{PutAlias: &storepb.PutAlias{Create: true, Alias: &storepb.Alias{Address: address, Targets: members, Group: true}}}})
}

func TestSenderRecallsOnlyTheSelectedMessage(t *testing.T) {
	s := newSite(t)
	s.deliver(ownMessage("Plan, corrected"), an, []uint64{binh, chi})
	s.deliver(ownMessage("Plan"), an, []uint64{chi})
	s.recallsOwn(ownMessage("Plan"), outcome{Address: "chi@other.test", Recalled: 1})
	s.holds(0, 1, 1)
	s.deliver(ownMessage("[Tag] Lunch"), an, []uint64{binh})
	s.recallsOwn(ownMessage("Lunch"), outcome{Address: "binh@own.test", Recalled: 1})
	s.holds(0, 1, 1)
	if _, err := s.recallSubmitted(s.ctx, an, "an@own.test", nil); err == nil || !strings.Contains(err.Error(), "no Message-ID") {
		t.Errorf("a message without a Message-ID: %v", err)
	}
}

func TestSenderRecallCoversDeletedCopies(t *testing.T) {
	s := newSite(t)
	s.deliver(ownMessage("Plan"), an, []uint64{binh, chi})
	s.Do(&storepb.Command{Op: &storepb.Command_CopyMessages{CopyMessages: &storepb.CopyMessages{Account: binh, Mailbox: s.box(binh, "INBOX").Id, Uids: allUIDs,
		DestMailbox: s.box(binh, "Archive").Id}}})
	for _, account := range []uint64{binh, chi} {
		s.markRead(account)
		s.Do(&storepb.Command{Op: &storepb.Command_Expunge{Expunge: &storepb.Expunge{Account: account, Mailbox: s.box(account, "INBOX").Id, All: true}}})
	}
	s.recallsOwn(ownMessage("Plan"), outcome{Address: "binh@own.test", Recalled: 1}, outcome{Address: "chi@other.test", Gone: 1})
	for address, want := range map[string]int{"binh@own.test": 0, "chi@other.test": 1} {
		if p, err := undelete.New(s.Alone).Preview(s.ctx, admin.UndeleteRequest{Address: address}); err != nil || p.Messages != want || p.Recalled != 1-want {
			t.Errorf("undelete would restore %+v for %s, want %d: %v", p, address, want, err)
		}
	}
}

func TestSenderRecallAfterTheDirectoryHasChanged(t *testing.T) {
	s := newSite(t)
	s.putGroup("team@own.test", "binh@own.test")
	for _, want := range []outcome{{Address: "team@own.test", Recalled: 2}, {Address: "removed@own.test", Recalled: 2}} {
		s.named = []string{want.Address, "x@remote.test"}
		s.deliver(ownMessage(want.Address), an, []uint64{binh, chi})
		s.recallsOwn(ownMessage(want.Address), outcome{Address: "x@remote.test", External: 1}, want)
		s.holds(0, 0, 0)
	}
}

func TestSenderRecallStopsHeldMailToAGroupWithAnExternalMember(t *testing.T) {
	s := newSite(t)
	s.putGroup("team@own.test", "binh@own.test", "x@remote.test")
	s.deliver(ownMessage("Plan"), an, nil, &storepb.QueueEntry{Queue: uint32(store.QueueIn), Address: "team@own.test", Held: true})
	s.recallsOwn(ownMessage("Plan"), outcome{Address: "team@own.test", Recalled: 2})
	if e, err := s.view().QueueEntry(1, 1); err == nil {
		t.Errorf("the queue entry is left: %v", e)
	}
}
