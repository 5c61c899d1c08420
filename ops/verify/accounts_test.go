package verify

import (
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/audit"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

func (r *rig) ledgerBytes() (total int) {
	v := r.View()
	defer v.Close()
	if err := v.Ledger(state.LedgerPosition{}, func(_ state.LedgerPosition, rec *storepb.LedgerRecord) bool {
		total += proto.Size(rec)
		return true
	}); err != nil {
		r.t.Fatal(err)
	}
	return total
}

func TestClientInALoopCannotGrowTheLedgerOrRaiseAnAlarm(t *testing.T) {
	r := newRig(t)
	bo := r.AddAccount("bo@own.test")
	an := r.Do(&storepb.Command{Op: &storepb.Command_PutAccount{PutAccount: &storepb.PutAccount{Create: true,
		Account: &storepb.Account{Address: "an@own.test", QuotaBytes: 1 << 20}}}}).Id
	kept, late, work := r.deliver("kept", an), r.deliver("late", an), r.folder(an, "Work")
	loop := func(times int) int {
		for range times {
			r.expunge(r.copy(kept, an, work, false), 0)
		}
		return r.ledgerBytes()
	}
	loop(10)
	r.expect(admin.VerifyOK, "kept an@own.test mailbox INBOX", "late an@own.test mailbox INBOX")
	full := loop(2000)
	r.expunge(late, 0)
	appended := r.message("appended", &storepb.Target{Account: an, Mailbox: work})
	appended.Origin = nil
	r.accept(appended)
	if now := loop(10); now != full || full > 256<<10 {
		t.Errorf("the ledger grew from %d to %d bytes", full, now)
	}

	// Deliveries and other accounts are still recorded.
	r.deliver("after", an)
	r.expunge(r.deliver("other", bo), 0)
	report := r.expect(admin.VerifyPartial, "kept an@own.test mailbox INBOX", "late an@own.test unknown", "after an@own.test mailbox INBOX",
		"other bo@own.test deleted bo@own.test")
	if len(report.NotCovered) != 1 || !strings.HasPrefix(report.NotCovered[0].Text, "an@own.test ") {
		t.Errorf("%+v", report.NotCovered)
	}
	r.expectFinding(false)
	if report, _ := r.verify(admin.Caller{Scope: admin.Scope{Domains: []string{"other.test"}}}, time.Time{}); len(report.NotCovered) > 0 {
		t.Errorf("another domain's administrator sees %+v", report.NotCovered)
	}
	if err := r.Check(); err != nil {
		t.Error(err)
	}
}

func TestRemovedAccountNamesTheAdministrator(t *testing.T) {
	r := newRig(t)
	var want []string
	for _, who := range []string{"first@own.test", "second@own.test"} {
		account := r.AddAccount("cy@own.test")
		r.deliver("for-"+who[:5], account)
		r.audited(who, "account.remove", "Cy@own.test", func() {
			r.Now = r.Now.Add(time.Second)
			r.Do(&storepb.Command{Op: &storepb.Command_RemoveAccount{RemoveAccount: &storepb.RemoveAccount{Account: account}}})
		})
		r.Now = r.Now.Add(3 * time.Second)
		want = append(want, fmt.Sprintf("for-%s cy@own.test deleted %s", who[:5], who))
	}
	if report := r.expect(admin.VerifyOK, want...); report.DeletedBy[byAdmin] != 2 {
		t.Errorf("%+v", report)
	}
}

func TestProbesOfADrillAreNotCounted(t *testing.T) {
	r := newRig(t)
	r.deliver("mail", r.AddAccount("an@own.test"))
	r.deliver("probe", r.Do(&storepb.Command{Op: &storepb.Command_PutAccount{PutAccount: &storepb.PutAccount{Create: true,
		Account: &storepb.Account{Address: state.DrillAddress}}}}).Id)
	if report := r.expect(admin.VerifyOK, "mail an@own.test mailbox INBOX"); report.Messages != 1 || report.Receipts != 1 {
		t.Errorf("%+v", report)
	}
}

// audited runs f as an administrator's call, with its entry in the audit log.
func (r *rig) audited(who, method, subject string, f func()) {
	log := slog.New(slog.DiscardHandler)
	server, err := admin.New(r.t.TempDir(), log)
	if err != nil {
		r.t.Fatal(err)
	}
	audit.New(audit.Config{Store: r.Alone, Node: "n1", SpoolDir: r.t.TempDir(), Now: func() time.Time { return r.Now }, Logger: log}).Register(server)
	call := admin.Call{Caller: admin.Caller{Name: who, Scope: site.Scope}, Method: admin.Method{Name: method, Effect: admin.Changes}, Subject: subject}
	if err := server.Audit(r.t.Context(), call, func() error { f(); return nil }); err != nil {
		r.t.Fatal(err)
	}
}
