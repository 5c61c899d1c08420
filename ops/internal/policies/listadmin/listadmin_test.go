package listadmin

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/directory"
	"github.com/quorumail/quorumail/queue/approval"
	"github.com/quorumail/quorumail/queue/letter/lettertest"
	"github.com/quorumail/quorumail/queue/lists"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/state/statetest"
	"github.com/quorumail/quorumail/store/storepb"
)

const team, archive, an, binh = "team@example.org", "team-archive@example.org", "an@example.org", "binh@example.org"

type site struct {
	*Service
	*lettertest.Site
	t   *testing.T
	ctx context.Context
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func newSite(t *testing.T) *site {
	s := &site{Site: lettertest.New(t), t: t, ctx: admin.WithCaller(t.Context(), admin.Caller{Scope: admin.Scope{Site: true}})}
	s.Service = &Service{Store: s.Site, Directory: must(directory.New(directory.Config{Store: s.Site}))}
	s.AddAccount(an)
	s.AddAccount(binh)
	return s
}

func (s *site) view() *state.View {
	v := s.View()
	s.t.Cleanup(v.Close)
	return v
}

func withArchive(members ...string) admin.MailingListRequest {
	on := true
	return admin.MailingListRequest{Address: team, Members: members, Archive: &on}
}

func TestARefusedListLeavesNoArchive(t *testing.T) {
	s := newSite(t)
	if _, err := s.add(s.ctx, withArchive(an, "typo@example.org")); !errors.Is(err, store.ErrInvalid) {
		t.Fatalf("a mistyped member: %v", err)
	}
	if _, err := s.view().AccountByAddress(archive); !errors.Is(err, store.ErrNotFound) {
		t.Errorf("the archive's account remains: %v", err)
	}
	if got := must(s.add(s.ctx, withArchive(an, binh))); got.Archive != archive+"/Posts" || got.DirectMembers != 2 {
		t.Errorf("the corrected request created %+v", got)
	}
}

func TestANewListDoesNotAdoptOldPosts(t *testing.T) {
	s := newSite(t)
	must(s.add(s.ctx, withArchive(an)))
	l := must(s.find(s.ctx, team))
	post := &storepb.AddMessage{Targets: []*storepb.Target{{Account: uint64(l.ArchiveAccount), Mailbox: uint64(l.ArchiveFolder)}}}
	must(s.AddMessage(s.ctx, post, func(w io.Writer) error {
		_, err := io.WriteString(w, "Subject: old\r\n\r\n")
		return err
	}))
	must(s.set(s.ctx, admin.MailingListRequest{Address: team, Archive: new(bool)}))
	must(s.set(s.ctx, withArchive())) // the list's own archive
	must(0, s.Directory.RemoveAlias(s.ctx, team, true))

	_, addErr := s.add(s.ctx, withArchive(binh))
	must(s.add(s.ctx, admin.MailingListRequest{Address: team, Members: []string{binh}}))
	_, setErr := s.set(s.ctx, withArchive())
	for _, err := range []error{addErr, setErr} {
		if !errors.Is(err, store.ErrExists) || !strings.Contains(err.Error(), archive) {
			t.Errorf("got %v, want a refusal that names the account", err)
		}
	}
	for _, share := range must(s.Directory.Shares(s.ctx, archive)) {
		if share.Who == team {
			t.Errorf("the new group has the share %+v", share)
		}
	}
}

func TestAListWithWaitingPostsIsNotRemoved(t *testing.T) {
	s := newSite(t)
	must(s.add(s.ctx, admin.MailingListRequest{Address: team, Members: []string{an}}))
	s.Send(statetest.Queued{ID: "Q1", From: "x@far.test", To: statetest.RemoteEntries(team)})
	desk := approval.New(approval.Config{Store: s.Site, Letters: s.Sender()})
	request := must(desk.Await(s.ctx, approval.Question{Kind: approval.ListPost, Topic: team}, []*storepb.QueueEntry{s.Entry(1, 1)}))
	if _, err := s.remove(s.ctx, admin.MailingListRequest{Address: team}); err == nil || !strings.Contains(err.Error(), "waiting for moderation") {
		t.Fatalf("got %v, want a refusal", err)
	}
	must(0, desk.Decide(s.ctx, request.ID, approval.Decision{State: approval.Rejected, Who: "root", Via: approval.ViaExpiry}))
	must(s.remove(s.ctx, admin.MailingListRequest{Address: team}))
}

func TestAddressesAtAliasDomainsAndWithDetails(t *testing.T) {
	s := newSite(t)
	s.Do(&storepb.Command{Op: &storepb.Command_PutDomain{PutDomain: &storepb.PutDomain{Domain: &storepb.Domain{Name: "alias.org", AliasOf: "example.org"}, Create: true}}})
	expect := func(want string) {
		t.Helper()
		got := ""
		for _, m := range must(s.show(s.ctx, admin.MailingListRequest{Address: "team@alias.org"})).Members {
			got += fmt.Sprintf("%s %s %t; ", m.Address, m.Status, m.Direct)
		}
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	must(s.add(s.ctx, admin.MailingListRequest{Address: team, Members: []string{"an@alias.org", "binh+lists@example.org"}}))
	must(0, lists.SetStatus(s.ctx, s.Site, team, lists.Unsubscribed, an, binh))
	expect("an@example.org unsubscribed true; binh+lists@example.org unsubscribed true; ")
	must(s.members(s.ctx, admin.MailingListMembersRequest{Address: team, Resume: []string{"an@alias.org", "binh+lists@example.org"}}))
	expect("an@example.org subscribed true; binh+lists@example.org subscribed true; ")
	must(s.members(s.ctx, admin.MailingListMembersRequest{Address: team, Remove: []string{"an@alias.org"}}))
	expect("binh+lists@example.org subscribed true; ")
	if got := must(s.set(s.ctx, admin.MailingListRequest{Address: team, Senders: &[]string{"an@alias.org"}})).Senders; len(got) != 1 || got[0] != an {
		t.Errorf("the senders are %v", got)
	}
}

func TestADeletedArchiveReturnsOnlyOnRequest(t *testing.T) {
	s := newSite(t)
	must(s.add(s.ctx, withArchive(an)))
	account := must(s.find(s.ctx, team)).ArchiveAccount
	s.Do(&storepb.Command{Op: &storepb.Command_RemoveAccount{RemoveAccount: &storepb.RemoveAccount{Account: uint64(account)}}})
	if got := must(s.set(s.ctx, admin.MailingListRequest{Address: team, Name: new("Team")})); got.Archive != "" {
		t.Errorf("a new name created the archive %s", got.Archive)
	}
	if got := must(s.set(s.ctx, withArchive())); got.Archive == "" {
		t.Error("the archive cannot be turned on again")
	}
}
