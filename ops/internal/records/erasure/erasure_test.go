package erasure

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/state/statetest"
	"github.com/quorumail/quorumail/store/storepb"
)

const an, binh, customer = "an@example.test", "binh@example.test", "customer@far.test"

// site has an archive with five messages. statetest verifies its chain when the test ends.
type site struct {
	*Service
	*statetest.Alone
	t        *testing.T
	an, binh uint64
}

var notes = record.Strings("jmap-identity", 0) // a kind of record that outlasts a removal

func newSite(t *testing.T) *site {
	s := &site{Alone: statetest.New(t), t: t}
	s.Service = &Service{Store: s.Alone, Now: func() time.Time { return s.Alone.Now }, RemoveAccount: s.removeAccount}
	s.an, s.binh = s.AddAccount(an), s.AddAccount(binh)
	s.Do(&storepb.Command{Op: &storepb.Command_PutSetting{PutSetting: &storepb.PutSetting{Name: store.SettingArchive, Value: "true"}}})
	must(record.Commit(t.Context(), s.Alone, notes.Put(store.AccountID(s.an), "k", "v")))
	send := func(id, from string, sender uint64, to []string, accounts []uint64, queued ...*storepb.QueueEntry) {
		s.Send(statetest.Queued{ID: id, From: from, Accounts: accounts, To: queued, Origin: &storepb.Origin{Listener: "mx", Account: sender, Recipients: to}})
	}
	send("in", "Customer+shop@far.test", 0, []string{an}, []uint64{s.an})
	send("both", "other@far.test", 0, []string{an, binh}, []uint64{s.an, s.binh})
	send("out", an, s.an, []string{customer}, nil, statetest.RemoteEntries(customer)...)
	send("virus", "other@far.test", 0, []string{an}, nil, &storepb.QueueEntry{Queue: uint32(store.QueueIn), Address: an, Held: true, Quarantined: true})
	send("unrelated", binh, s.binh, []string{"other@far.test"}, nil, statetest.RemoteEntries("other@far.test")...)
	return s
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func (s *site) removeAccount(ctx context.Context, address string) error {
	v := s.View()
	defer v.Close()
	op := &storepb.RemoveAccount{Account: must(v.AccountByAddress(address)).Id}
	_, err := s.Propose(ctx, func(c *storepb.Command) { c.Op = &storepb.Command_RemoveAccount{RemoveAccount: op} })
	return err
}

func (s *site) hold(account uint64) (release func()) {
	s.Do(&storepb.Command{Op: &storepb.Command_PutLegalHold{PutLegalHold: &storepb.PutLegalHold{Hold: &storepb.LegalHold{Name: "case", Accounts: []uint64{account}}, Create: true}}})
	return func() {
		s.Do(&storepb.Command{Op: &storepb.Command_ReleaseLegalHold{ReleaseLegalHold: &storepb.ReleaseLegalHold{Name: "case"}}})
	}
}

func counts(items []admin.ErasureItem) (text string) {
	for _, it := range items {
		if it.Kind != kindIndex {
			text += fmt.Sprintf("%s:%d ", it.Kind, it.Count)
		}
	}
	return text
}

// want previews an erasure and then runs it. Both must report the same.
func (s *site) want(r admin.ErasureRequest, erased, kept string) {
	s.t.Helper()
	for _, preview := range []bool{true, false} {
		report := must(s.erase(s.t.Context(), r, preview))
		if counts(report.Erased) != erased || counts(report.Kept) != kept || report.Done == preview {
			s.t.Errorf("preview %v: erased %q and kept %q, want %q and %q", preview, counts(report.Erased), counts(report.Kept), erased, kept)
		}
	}
}

func (s *site) wantOnlyBinhsData() {
	s.t.Helper()
	v := s.View()
	defer v.Close()
	got := fmt.Sprint(must(v.ArchiveHead()).Messages, must(v.Cluster()).Queue.Remote, must(v.Cluster()).Queue.In, must(v.Usage(store.AccountID(s.binh))).Messages,
		len(must(v.RemovedAccounts())), must(notes.Get(v, store.AccountID(s.an), "k")).Exists())
	if want := "1 1 0 1 0 false"; got != want {
		s.t.Errorf("archived, outgoing, incoming, binh's messages, removed accounts, an's record: %s, want %s", got, want)
	}
}

const allOfAn = "account:1 messages:2 queued:1 quarantined:1 archive:4 "

func TestEraseAccount(t *testing.T) {
	s := newSite(t)
	s.want(admin.ErasureRequest{Address: an}, allOfAn, "")
	s.wantOnlyBinhsData()
	s.want(admin.ErasureRequest{Address: an}, "", "")
}

func TestEraseExternalPerson(t *testing.T) {
	newSite(t).want(admin.ErasureRequest{Address: customer}, "queued:1 archive:2 ", "")
}

func TestHeldAccountKeepsEverything(t *testing.T) {
	s := newSite(t)
	release := s.hold(s.an)
	s.want(admin.ErasureRequest{Address: an}, "", allOfAn)
	s.want(admin.ErasureRequest{Address: customer}, "", "queued:1 archive:2 ")
	release()
	s.want(admin.ErasureRequest{Address: an}, allOfAn, "")
}

func TestAnothersHoldKeepsTheirCorrespondence(t *testing.T) {
	s := newSite(t)
	release := s.hold(s.binh)
	s.want(admin.ErasureRequest{Address: an}, "account:1 messages:2 queued:1 quarantined:1 archive:3 ", "archive:1 ")
	release()
	s.want(admin.ErasureRequest{Address: an}, "archive:1 ", "")
	s.wantOnlyBinhsData()
}

// The queue bounces the mail of a removed account at once.
func TestNoQueuedMailCanBounceWhenTheAccountIsRemoved(t *testing.T) {
	s := newSite(t)
	waiting := func(id, from string, sender uint64) {
		s.Send(statetest.Queued{ID: id, From: from, Origin: &storepb.Origin{Listener: store.ListenerList, Account: sender},
			To: []*storepb.QueueEntry{{Queue: uint32(store.QueueLocal), Address: an, Account: s.an}}})
	}
	wantNoneDue := func() {
		v := s.View()
		defer v.Close()
		must(0, v.QueueEntries(0, 0, func(e *storepb.QueueEntry) bool {
			if e.Account == s.an && !e.Held {
				t.Errorf("this entry can bounce: %v", e)
			}
			return true
		}))
	}
	waiting("kept", binh, s.binh)
	waiting("erased", customer, 0)
	release := s.hold(s.binh)
	s.RemoveAccount = func(ctx context.Context, address string) error {
		wantNoneDue()
		waiting("late", customer, 0)
		return s.removeAccount(ctx, address)
	}
	report := must(s.erase(t.Context(), admin.ErasureRequest{Address: an}, false))
	if erased, kept := counts(report.Erased), counts(report.Kept); !strings.Contains(erased, "queued:3 ") || kept != "queued:1 archive:1 " {
		t.Errorf("erased %q and kept %q", erased, kept)
	}
	wantNoneDue()
	release()
	s.want(admin.ErasureRequest{Address: an}, "queued:1 archive:1 ", "")
}

func TestRecalledCopiesAreErased(t *testing.T) {
	s := newSite(t)
	op := &storepb.RecallMessages{Recall: 1, KeepMs: 60_000}
	for _, m := range s.Send(statetest.Queued{ID: "phishing", Accounts: []uint64{s.an, s.binh}, Origin: &storepb.Origin{Listener: store.ListenerList}}).Placed {
		op.Copies = append(op.Copies, &storepb.RecallRef{Account: m.Account, Place: uint32(state.InMailbox), Container: m.Mailbox, Number: m.Uid})
	}
	s.Do(&storepb.Command{Op: &storepb.Command_RecallMessages{RecallMessages: op}})
	const all = "account:1 messages:2 recalled:1 queued:1 quarantined:1 archive:4 "
	release := s.hold(s.an)
	s.want(admin.ErasureRequest{Address: an}, "", all)
	release()
	s.want(admin.ErasureRequest{Address: an}, all, "")
	v := s.View()
	defer v.Close()
	var left []uint64
	must(0, v.AllRecalledCopies(func(c *storepb.RecalledCopy) bool { left = append(left, c.Ref.Account); return true }))
	if len(left) != 1 || left[0] != s.binh {
		t.Errorf("recalled copies are left for the accounts %v", left)
	}
}

// failing is a store that takes only some commands.
type failing struct {
	*statetest.Alone
	left int
}

func (f *failing) Propose(ctx context.Context, fill func(*storepb.Command)) (*storepb.Result, error) {
	if f.left--; f.left < 0 {
		return nil, store.ErrUnavailable
	}
	return f.Alone.Propose(ctx, fill)
}

func TestInterruptedErasureCanBeRepeated(t *testing.T) {
	for commands := 0; ; commands++ {
		s := newSite(t)
		s.Store = &failing{s.Alone, commands}
		if _, err := s.erase(t.Context(), admin.ErasureRequest{Address: an}, false); err == nil {
			if commands < 5 {
				t.Errorf("the erasure took only %d commands", commands)
			}
			return
		}
		s.Store = s.Alone
		must(s.erase(t.Context(), admin.ErasureRequest{Address: an}, false))
		s.wantOnlyBinhsData()
	}
}

func TestEarlierHolderOfTheAddressIsAnotherPerson(t *testing.T) {
	s := newSite(t)
	must(0, s.removeAccount(t.Context(), an))
	s.Alone.Now = s.Alone.Now.Add(time.Hour)
	successor := s.AddAccount(an)
	for _, r := range []admin.ErasureRequest{{Address: an}, {Address: customer, Also: []string{binh}}, {Address: "no address"},
		{Address: "binh+shop@example.test"}, {Address: customer, Also: []string{"binh+@example.test"}}} {
		if _, err := s.erase(t.Context(), r, false); !errors.Is(err, store.ErrInvalid) {
			t.Errorf("%+v: got the error %v", r, err)
		}
	}
	s.want(admin.ErasureRequest{Address: an, ID: successor}, "account:1 ", "")
	s.want(admin.ErasureRequest{Address: an, ID: s.an}, "account:1 deleted-items:2 queued:1 quarantined:1 archive:4 ", "")
}

func TestAddressDoesNotClaimAnotherAccountsMail(t *testing.T) {
	s := newSite(t)
	// As if binh had had the address when the message came.
	s.Send(statetest.Queued{ID: "earlier", From: "other@far.test", Accounts: []uint64{s.binh}, Origin: &storepb.Origin{Listener: "mx", Recipients: []string{an}}})
	s.want(admin.ErasureRequest{Address: an}, allOfAn, "")
}

func TestDetailSeparatorIsTheSites(t *testing.T) {
	s := newSite(t)
	s.Do(&storepb.Command{Op: &storepb.Command_PutSetting{PutSetting: &storepb.PutSetting{Name: store.SettingPlusSeparator, Value: "-"}}})
	for i, from := range []string{"an-a@example.test", "an-b@example.test", "an+c@example.test", "customer-care@far.test"} {
		s.Send(statetest.Queued{ID: fmt.Sprint("detail", i), From: from, Accounts: []uint64{s.binh}, Origin: &storepb.Origin{Listener: "mx", Recipients: []string{binh}}})
	}
	s.want(admin.ErasureRequest{Address: customer}, "queued:1 archive:2 ", "")
	s.want(admin.ErasureRequest{Address: an}, "account:1 messages:2 quarantined:1 archive:4 ", "")
}

func TestReportNamesWhatRemains(t *testing.T) {
	s := newSite(t)
	s.Do(&storepb.Command{Op: &storepb.Command_PutAlias{PutAlias: &storepb.PutAlias{Create: true,
		Alias: &storepb.Alias{Address: "news@example.test", Targets: []string{an, customer}, Group: true}}}})
	for want, r := range map[string]admin.ErasureRequest{
		"recalls memberships":                   {Address: customer},
		"recalls identity-provider":             {Address: an},
		"recalls identity-provider memberships": {Address: an, Also: []string{customer}},
	} {
		var got []string
		for _, it := range must(s.erase(t.Context(), r, true)).Remains {
			if it.Kind == "recalls" || it.Kind == "identity-provider" || it.Kind == "memberships" {
				got = append(got, it.Kind)
			}
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%+v: %v remain, want %s", r, got, want)
		}
	}
}
