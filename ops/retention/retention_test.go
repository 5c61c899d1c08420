package retention

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/protocol/jmap/jmaptest"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/replica"
	"github.com/quorumail/quorumail/store/storepb"
)

func TestPrecedence(t *testing.T) {
	s := newSite(t)
	s.group("a@example.test", an)
	s.group("b@example.test", an)
	s.mailbox(an, "Work/2020")
	s.mailbox(an, "Workshop")
	for _, c := range []struct {
		scope, folder string
		days          int
		want          string // the days of INBOX, Trash, Work/2020 and Workshop
	}{
		{"site", `\trash`, 30, "-1 30 -1 -1"},
		{"site", "", 900, "900 30 900 900"},
		{"site", "Work", 100, "900 30 100 900"},
		{"site", "Work/2020", 50, "900 30 50 900"},
		{"Example.Test", "inbox", 10, "10 30 50 900"},
		{"a@example.test", "", 200, "200 200 200 200"},
		{"a@example.test", `\Trash`, 7, "200 7 200 200"},
		{"b@example.test", "", 20, "200 20 200 200"},
		{"b@example.test", "Work", 0, "200 20 0 200"},
		{an, "", 0, "0 0 0 0"},
		{an, `\Trash`, 3, "0 3 0 0"},
	} {
		s.rule(c.scope, c.folder, c.days)
		days := map[string]int{"INBOX": -1, "Trash": -1, "Work/2020": -1, "Workshop": -1}
		for _, f := range must(s.preview(s.ctx, admin.RetentionRequest{Scope: an})).Folders {
			days[f.Folder] = f.Rule.Days
		}
		if got := fmt.Sprint(days["INBOX"], days["Trash"], days["Work/2020"], days["Workshop"]); got != c.want {
			t.Errorf("after the rule %v the periods are %s", c, got)
		}
	}
}

func TestDefaultsEmptyTrashAndJunkFromTheMove(t *testing.T) {
	s := newSite(t)
	must(0, InstallDefaults(s.ctx, s.state, s.state.Now))
	for _, folder := range []string{"INBOX", "Trash", "Junk"} {
		s.deliver(an, folder, 1000)
	}
	s.step()
	s.wait(29)
	s.wantMessages(an, "Trash", 1)
	s.wait(1)
	s.wantMessages(an, "Trash", 0)
	s.wantMessages(an, "Junk", 0)
	s.wantMessages(an, "INBOX", 1)
	if s.audited != 2 {
		t.Errorf("the audit log has %d deleted messages, want 2", s.audited)
	}

	// An undeleted message gets the whole period again.
	v, trash := s.state.View(), s.mailbox(an, "Trash").Id
	op := &storepb.UndeleteMessages{Account: s.ids[an], Mailbox: trash}
	must(0, v.Deletions(store.AccountID(s.ids[an]), func(d *storepb.Deletion) {
		op.Parts = append(op.Parts, &storepb.DeletionPart{Deletion: d.Number, Uids: []uint32{d.Messages[0].Uid}})
	}))
	v.Close()
	s.state.Do(&storepb.Command{Op: &storepb.Command_UndeleteMessages{UndeleteMessages: op}})
	s.wait(29)
	s.wantMessages(an, "Trash", 2)

	must(s.remove(s.ctx, admin.RetentionRequest{Scope: "site", Folder: `\Trash`}))
	must(0, InstallDefaults(s.ctx, s.state, s.state.Now))
	if rules := must(s.list(s.ctx, admin.Empty{})).Rules; len(rules) != 1 {
		t.Errorf("a removed default has returned: %v", rules)
	}
}

func TestPreviewShowsWhetherAFolderNameMatches(t *testing.T) {
	s := newSite(t)
	s.mailbox(an, "Offers")
	for _, scope := range []string{an, "example.test", "site"} {
		for folder, want := range map[string]int{"Offers": 1, "offers": 0} {
			if p := must(s.preview(s.ctx, admin.RetentionRequest{Scope: scope, Folder: folder, Forever: true})); len(p.Folders) != want {
				t.Errorf("%s, %s: the preview lists %+v", scope, folder, p.Folders)
			}
		}
	}
}

func TestPreviewAgreesWithTheJobAndMigratedMailWaits(t *testing.T) {
	s := newSite(t)
	s.deliver(an, "INBOX", 400)
	s.deliver(an, "INBOX", 10)
	s.deliver(an, "Legal", 400)
	s.deliver(binh, "INBOX", 400)
	s.wait(31)
	s.wantMessages(an, "INBOX", 2) // there are no rules
	s.deliver(an, "INBOX", 400)
	s.rule(an, "Legal", 0)
	p := must(s.preview(s.ctx, admin.RetentionRequest{Scope: "example.test", Days: 365}))
	if p.Messages != 1 || p.Postponed != 1 || p.Overridden != 1 || p.Accounts != 1 {
		t.Errorf("the preview is %+v", p)
	}
	s.step()
	s.wantMessages(an, "INBOX", 3)
	s.rule("example.test", "", 365)
	s.step()
	s.wantMessages(an, "INBOX", 2)
	s.wait(30)
	s.wantMessages(an, "INBOX", 1)
	s.wantMessages(an, "Legal", 1)
	s.wantMessages(binh, "INBOX", 1)
}

func TestRenamedFolderGetsAGracePeriod(t *testing.T) {
	s := newSite(t)
	s.rule("site", "Old", 10)
	s.deliver(an, "Work", 0)
	s.wait(40)
	s.state.Do(&storepb.Command{Op: &storepb.Command_RenameMailbox{RenameMailbox: &storepb.RenameMailbox{Account: s.ids[an], Mailbox: s.mailbox(an, "Work").Id, Name: "Old/Work"}}})
	s.wait(10)
	s.wantMessages(an, "Old/Work", 1)
	s.wait(1)
	s.wantMessages(an, "Old/Work", 0)
}

func TestMessagesFromNodesWithWrongClocks(t *testing.T) {
	for _, offset := range []time.Duration{-3000 * day, 3000 * day} {
		s := newSite(t)
		s.rule("site", `\Trash`, 5)
		s.wait(1)
		s.state.Now = s.state.Now.Add(offset)
		s.deliver(an, "Trash", 0)
		s.state.Now = s.state.Now.Add(-offset)
		s.wait(5)
		s.wantMessages(an, "Trash", 1)
		s.wait(1)
		s.wantMessages(an, "Trash", 0)
	}
}

func TestClockThatJumpsDeletesNothingUntilResumed(t *testing.T) {
	s := newSite(t)
	s.rule("site", `\Trash`, 30)
	s.deliver(an, "Trash", 0)
	s.wait(1)
	s.state.Now = s.state.Now.Add(365 * day)
	s.wait(2)
	s.wantMessages(an, "Trash", 1)
	if behind := must(s.list(s.ctx, admin.Empty{})).BehindDays; behind < 360 {
		t.Errorf("the delay is reported as %d days", behind)
	}
	must(s.resume(s.ctx, admin.Empty{}))
	s.wait(1)
	s.wantMessages(an, "Trash", 0)
}

func TestRestoredClusterIsPaused(t *testing.T) {
	s := newSite(t)
	s.rule("site", `\Trash`, 1)
	s.deliver(an, "Trash", 0)
	must(progressTable.Update(s.ctx, s.state, 0, "", func(row *record.Row[progress]) error {
		row.Value.Cluster = "the cluster of the backup"
		return nil
	}))
	s.wait(3)
	s.wantMessages(an, "Trash", 1)
	if !must(s.list(s.ctx, admin.Empty{})).Paused {
		t.Error("the pause is not reported")
	}
	must(s.resume(s.ctx, admin.Empty{}))
	s.step()
	s.wantMessages(an, "Trash", 0)
}

// queueingStore calls meanwhile as if each command had to wait for admission.
type queueingStore struct {
	record.Store
	meanwhile func()
}

func (s queueingStore) Propose(ctx context.Context, fill func(*storepb.Command)) (*storepb.Result, error) {
	c := &storepb.Command{}
	if fill(c); c.GetExpunge() != nil {
		s.meanwhile()
	}
	if err := replica.Recheck(ctx); err != nil {
		return nil, err
	}
	return s.Store.Propose(ctx, fill)
}

func TestRuleThatChangesWhileADeletionWaitsSavesTheMail(t *testing.T) {
	s := newSite(t)
	s.deliver(an, "Trash", 0)
	s.wait(2)
	s.rule("site", `\Trash`, 1)
	changed := false
	s.Store = queueingStore{s.Store, func() { s.rule("site", `\Trash`, 100); changed = true }}
	s.step()
	s.wantMessages(an, "Trash", 1)
	if !changed {
		t.Error("no deletion was proposed")
	}
}

func TestPassContinuesInTheNextStep(t *testing.T) {
	s := newSite(t)
	last := ""
	for i := range stepAccounts {
		last = fmt.Sprintf("u%d@example.test", i)
		s.ids[last] = s.state.AddAccount(last)
	}
	s.deliver(an, "Trash", 0)
	s.deliver(last, "Trash", 0)
	s.wait(2)
	s.rule("site", `\Trash`, 1)
	s.step()
	s.wantMessages(an, "Trash", 0)
	s.wantMessages(last, "Trash", 1)
	s.step()
	s.wantMessages(last, "Trash", 0)
	if pass := must(s.list(s.ctx, admin.Empty{})).LastPass; pass.Messages != 2 {
		t.Errorf("the pass is %+v", pass)
	}
}

func TestDomainAdministratorsRuleStaysInTheDomain(t *testing.T) {
	s := newSite(t)
	s.group("all@example.test", an, binh)
	s.deliver(an, "INBOX", 0)
	s.deliver(binh, "INBOX", 0)
	own := admin.WithCaller(t.Context(), admin.Caller{Scope: admin.Scope{Domains: []string{"example.test"}}})
	must(s.set(own, admin.RetentionRequest{Scope: "all@example.test", Days: 1}))
	s.wait(2)
	s.wantMessages(an, "INBOX", 0)
	s.wantMessages(binh, "INBOX", 1)
	s.rule("all@example.test", "", 0)
	if _, err := s.remove(own, admin.RetentionRequest{Scope: "all@example.test"}); !errors.Is(err, store.ErrDenied) {
		t.Errorf("removing the site's rule for a group: %v", err)
	}

	s.state.Do(&storepb.Command{Op: &storepb.Command_RemoveAlias{RemoveAlias: &storepb.RemoveAlias{Address: "all@example.test"}}})
	s.step()
	if rules := must(s.list(s.ctx, admin.Empty{})).Rules; len(rules) != 0 {
		t.Errorf("the rule has outlived its group: %v", rules)
	}
}

func TestInvalidRules(t *testing.T) {
	s := newSite(t)
	for _, r := range []admin.RetentionRequest{{}, {Days: -1}, {Days: maxDays + 1}, {Days: 1, Forever: true}, {Days: 1, Folder: `\All`}, {Days: 1, Folder: "/"}, {Days: 1, Folder: "a\x00"}} {
		r.Scope = "site"
		if _, err := s.set(s.ctx, r); !errors.Is(err, store.ErrInvalid) {
			t.Errorf("%+v: got the error %v", r, err)
		}
	}
}

func TestUsersLearnThePeriod(t *testing.T) {
	r := jmaptest.New(t).Serve(Module())
	id := r.Account(an)
	must(0, InstallDefaults(t.Context(), r.Store, time.Now()))
	v := r.Store.View()
	defer v.Close()
	for name, want := range map[string]string{"Trash": "30", "INBOX": "null"} {
		r.Client(an).Call("Retention/get", `{"mailboxId": $1}`, store.MailboxID(must(v.MailboxByName(id, name)).Id).String()).Is("days", want)
	}
}

func TestDomainAdministratorsRuleSparesHigherRoles(t *testing.T) {
	own := admin.Scope{Domains: []string{"example.test"}}
	for _, c := range []struct {
		kind string
		role admin.Scope
		left uint32
	}{{"auditor-role", own, 1}, {"admin-role", admin.Scope{Site: true}, 1}, {"admin-role", own, 0}} {
		s := newSite(t)
		s.group("all@example.test", an)
		s.deliver(an, "INBOX", 0)
		must(record.Commit(s.ctx, s.Store, record.Table[admin.Scope]{Kind: c.kind}.Put(store.AccountID(s.ids[an]), "", c.role)))
		for _, scope := range []string{"example.test", "all@example.test"} {
			must(s.set(admin.WithCaller(t.Context(), admin.Caller{Scope: own}), admin.RetentionRequest{Scope: scope, Days: 1}))
		}
		s.wait(2)
		s.wantMessages(an, "INBOX", c.left)
		s.rule("example.test", "", 1)
		s.wait(2)
		s.wantMessages(an, "INBOX", 0)
	}
}
