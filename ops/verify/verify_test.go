package verify

import (
	"bytes"
	"errors"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/blob"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/state/statetest"
	"github.com/quorumail/quorumail/store/storepb"
)

func TestMailInMailboxesIsFollowed(t *testing.T) {
	r := newRig(t)
	r.set(store.SettingUndeleteWindow, "0s") // nothing but the ledger knows of deletions
	an, bo, cy := r.AddAccount("an@own.test"), r.AddAccount("bo@own.test"), r.AddAccount("cy@own.test")
	work, old, team := r.folder(an, "Work"), r.folder(an, "Old"), r.folder(bo, "Team")

	r.accept(r.message("both", &storepb.Target{Account: an}, &storepb.Target{Account: bo}))
	r.copy(r.deliver("moved", an), an, work, true)
	copied := r.deliver("copied", an)
	r.copy(copied, an, work, false)
	r.expunge(copied, 0)
	r.copy(r.deliver("handed", an), bo, team, true)
	r.expunge(r.copy(r.deliver("handed-deleted", an), bo, team, true), 0)
	r.expunge(r.deliver("expunged", an), 0)
	r.expunge(r.deliver("guest", an), bo)
	p := r.deliver("jmap", an)
	r.Do(&storepb.Command{Op: &storepb.Command_ChangeMessages{ChangeMessages: &storepb.ChangeMessages{Account: an,
		Expunged: []*storepb.Messages{{Mailbox: p.Mailbox, Uids: uidOf(p)}}}}})
	r.copy(r.deliver("folder", an), an, old, true)
	r.Do(&storepb.Command{Op: &storepb.Command_DeleteMailbox{DeleteMailbox: &storepb.DeleteMailbox{Account: an, Mailbox: old}}})
	r.Do(&storepb.Command{Op: &storepb.Command_RenameMailbox{RenameMailbox: &storepb.RenameMailbox{Account: an, Mailbox: work, Name: "Job"}}})
	r.deliver("removed", cy)
	r.Do(&storepb.Command{Op: &storepb.Command_RemoveAccount{RemoveAccount: &storepb.RemoveAccount{Account: cy}}})
	r.accept(r.message("discarded", &storepb.Target{Account: an, Ruling: &storepb.Ruling{Kind: uint32(store.RulingMade)}}))
	r.accept(r.message("redirected", &storepb.Target{Account: an, Ruling: &storepb.Ruling{Kind: uint32(store.RulingMade),
		Copies: []*storepb.RuledCopy{{Entries: statetest.RemoteEntries("home@far.test")}}}}))
	for _, name := range []string{"twice", "again"} {
		op := r.message(name, &storepb.Target{Account: an})
		op.ResendKey = bytes.Repeat([]byte{1}, store.ResendKeyBytes)
		r.accept(op)
	}

	for _, r.local.windowSize = range []int{defaultWindow, 1, 4} {
		report := r.expect(admin.VerifyOK, "both an@own.test mailbox INBOX", "both bo@own.test mailbox INBOX", "moved an@own.test mailbox Job",
			"copied an@own.test mailbox Job", "handed an@own.test mailbox moved to bo@own.test: Team", "handed-deleted an@own.test deleted bo@own.test",
			"expunged an@own.test deleted an@own.test", "guest an@own.test deleted bo@own.test", "jmap an@own.test deleted an@own.test",
			"folder an@own.test deleted an@own.test", "removed cy@own.test deleted administrator", "discarded an@own.test deleted sieve",
			"redirected an@own.test deleted sieve", "redirected home@far.test waiting", "twice an@own.test mailbox INBOX", "twice an@own.test duplicate")
		if report.Messages != 14 || report.Receipts != 14 || report.DeletedBy[byDelegate] != 2 || report.Bodies[admin.BodyOK] != 6 {
			t.Errorf("%+v", report)
		}
	}
	r.expectFinding(false)
}

func TestQueuedMailIsFollowed(t *testing.T) {
	r := newRig(t)
	an := r.AddAccount("an@own.test")
	remote := func(name string) *storepb.QueueRef { return r.queue(name, statetest.RemoteEntries("x@far.test")[0]) }
	attempt := func(name string, result store.AttemptResult, notice store.Notice) *storepb.QueueRef {
		ref := remote(name)
		r.Attempt(ref.Message, 1, &storepb.QueueOutcome{Result: uint32(result), Notice: uint32(notice)})
		return ref
	}
	drop := func(ref *storepb.QueueRef, who string) {
		r.Do(&storepb.Command{Op: &storepb.Command_QueueAdmin{QueueAdmin: &storepb.QueueAdmin{Refs: []*storepb.QueueRef{ref}, Action: uint32(store.ActionDelete), Who: who}}})
	}
	unrouted := func(address string, held bool) *storepb.QueueEntry {
		return &storepb.QueueEntry{Queue: uint32(store.QueueIn), Address: address, Held: held, Quarantined: held}
	}
	attempt("sent", store.AttemptDelivered, store.NoticeNone)
	attempt("deferred", store.AttemptDeferred, store.NoticeNone)
	attempt("silent", store.AttemptFailed, store.NoticeNone)
	attempt("route", store.AttemptDiscarded, store.NoticeNone)
	attempt("failing", store.AttemptFailed, store.NoticeFailed)
	bounce := r.message("dsn", &storepb.Target{Account: an})
	bounce.Ends = []*storepb.QueueEnd{{Ref: attempt("bounced", store.AttemptFailed, store.NoticeFailed)}}
	r.accept(bounce)
	drop(remote("dropped"), "boss@own.test")
	r.queue("virus", unrouted("an@own.test", true))
	drop(r.queue("expired", unrouted("an@own.test", true)), "quarantine")

	rewritten := r.message("group")
	rewritten.Ends = []*storepb.QueueEnd{{Ref: r.queue("group", unrouted("all@own.test", false)), Moved: true}}
	rewritten.Queued = []*storepb.QueueEntry{unrouted("all@own.test", false)}
	r.accept(rewritten)
	r.Do(&storepb.Command{Op: &storepb.Command_QueueRoute{QueueRoute: &storepb.QueueRoute{Ref: r.lastQueued(),
		Targets: []*storepb.Target{{Account: an}}, Entries: statetest.RemoteEntries("member@far.test")}}})
	local := r.queue("late", &storepb.QueueEntry{Queue: uint32(store.QueueLocal), Address: "an@own.test", Account: an})
	r.Do(&storepb.Command{Op: &storepb.Command_QueuePlace{QueuePlace: &storepb.QueuePlace{Refs: []*storepb.QueueRef{local}}}})

	for _, r.local.windowSize = range []int{defaultWindow, 1} {
		r.expect(admin.VerifyOK, "sent x@far.test delivered", "deferred x@far.test waiting", "silent x@far.test failed", "route x@far.test deleted route",
			"failing x@far.test waiting", "bounced x@far.test bounced", "dsn an@own.test mailbox INBOX", "dropped x@far.test deleted boss@own.test",
			"virus an@own.test quarantined", "expired an@own.test deleted quarantine-expiry", "group an@own.test mailbox INBOX",
			"group member@far.test waiting", "late an@own.test mailbox INBOX")
	}
}

// The ledger alone says "stored" and "queued" here, as it would if a bug had removed the mail.
func TestRecordWithoutMailIsALoss(t *testing.T) {
	r := newRig(t)
	p := r.deliver("stored", r.AddAccount("an@own.test"))
	ref := r.queue("queued", statetest.RemoteEntries("x@far.test")[0])
	before := r.View()
	defer before.Close()
	r.expunge(p, 0)
	r.Attempt(ref.Message, 1, &storepb.QueueOutcome{Result: uint32(store.AttemptDelivered)})
	after := r.View()
	defer after.Close()

	w := newWindow()
	if err := before.Ledger(state.LedgerPosition{}, func(_ state.LedgerPosition, rec *storepb.LedgerRecord) bool { w.follow(rec, true); return true }); err != nil {
		t.Fatal(err)
	}
	if _, err := (&run{caller: site}).resolve(t.Context(), after, w); err != nil || len(w.messages) != 2 {
		t.Fatal(err, len(w.messages))
	}
	for _, m := range w.messages {
		if got := m.rows[0]; got.State != admin.VerifyUnaccounted {
			t.Errorf("%s: %+v", m.queueID, got)
		}
	}
}

func TestLostCommandIsAFindingUntilDismissed(t *testing.T) {
	r := newRig(t)
	an := r.AddAccount("an@own.test")
	// Another command has taken the lost one's place in the log.
	r.local.cfg.Receipts.Record(r.message("lost", &storepb.Target{Account: an}), r.accept(r.message("kept", &storepb.Target{Account: an})))
	lines := []string{"kept an@own.test mailbox INBOX", "lost an@own.test unaccounted"}
	r.expect(admin.VerifyLoss, lines...)
	r.expectFinding(true)

	r.peerDown = true
	r.expect(admin.VerifyLoss, lines...)
	r.peerDown, r.local.cfg.Receipts = false, OpenReceipts(t.TempDir(), r.local.cfg.Receipts.logger) // the evidence is gone
	if report := r.expect(admin.VerifyOK, lines[0]); report.OpenFindings != 1 {
		t.Errorf("%+v", report)
	}
	r.expectFinding(true)

	if res, err := r.local.dismiss(t.Context(), admin.Empty{}); err != nil || res.Messages != 1 {
		t.Fatal(res, err)
	}
	r.expectFinding(false)
}

func TestBodies(t *testing.T) {
	r := newRig(t)
	an := r.AddAccount("an@own.test")
	r.deliver("m", an)
	check := func(since time.Time, result, body string, finding bool) {
		t.Helper()
		if report, _ := r.verify(site, since); report.Result != result || body != "" && report.Bodies[body] != 1 {
			t.Fatalf("got %+v, want %s and a body that is %s", report, result, body)
		}
		r.expectFinding(finding)
	}
	var week time.Time
	r.peerDown = true
	check(week, admin.VerifyIncomplete, admin.BodyUnchecked, false)
	r.peerDown, r.corrupt[statetest.ServerB] = false, true
	check(week, admin.VerifyLoss, admin.BodyBelowQuorum, true)
	if len(r.repairs) != 1 {
		t.Errorf("%d repairs were started", len(r.repairs))
	}
	r.corrupt[statetest.ServerA] = true
	check(week, admin.VerifyLoss, admin.BodyUnreadable, true)

	clear(r.corrupt)
	check(time.Now().Add(-time.Second), admin.VerifyOK, "", true) // a shorter period clears nothing
	r.peerDown = true
	check(week, admin.VerifyIncomplete, admin.BodyUnchecked, true)
	r.peerDown = false
	check(week, admin.VerifyOK, admin.BodyOK, false)

	r.corrupt[statetest.ServerB] = true
	check(week, admin.VerifyLoss, admin.BodyBelowQuorum, true)
	if _, err := r.local.dismiss(t.Context(), admin.Empty{}); err != nil {
		t.Fatal(err)
	}
	check(week, admin.VerifyLoss, admin.BodyBelowQuorum, false)
	r.deliver("new", an)
	check(week, admin.VerifyLoss, "", true)
}

func TestMailThatChangesDuringTheRunIsNoLoss(t *testing.T) {
	r := newRig(t)
	r.set(store.SettingUndeleteWindow, "0s")
	an := r.AddAccount("an@own.test")
	p := r.deliver("purged", an)
	r.corrupt[statetest.ServerA], r.corrupt[statetest.ServerB] = true, true
	r.onRead = func() { r.expunge(p, 0); r.deliver("new", an) }
	r.expect(admin.VerifyOK, "purged an@own.test mailbox INBOX")
}

func TestDomainAdministratorSeesOwnMailOnly(t *testing.T) {
	r := newRig(t)
	an, other := r.AddAccount("an@own.test"), r.AddAccount("dung@other.test")
	r.accept(r.message("both", &storepb.Target{Account: an}, &storepb.Target{Account: other}))
	r.expunge(r.deliver("guest", an), other)
	r.local.cfg.Receipts.Record(r.message("lost", &storepb.Target{Account: other}), &storepb.Result{Index: 1})
	for _, from := range []string{"an@own.test", "dung@other.test"} {
		op := r.message(from[:2])
		op.Origin.AccountAddress, op.Queued = from, statetest.RemoteEntries("x@far.test")
		r.accept(op)
	}
	report, got := r.verify(admin.Caller{Scope: admin.Scope{Domains: []string{"own.test"}}}, time.Time{})
	want := []string{"an x@far.test waiting", "both an@own.test mailbox INBOX", "guest an@own.test deleted delegate"}
	if report.Result != admin.VerifyOK || report.Messages != 3 || !slices.Equal(got, want) {
		t.Errorf("%+v\n%q", report, got)
	}
}

func TestPeriodBeyondTheEvidenceIsReported(t *testing.T) {
	gaps := func(r *rig, since time.Time, want ...string) {
		t.Helper()
		report, _ := r.verify(site, since)
		var got []string
		for _, g := range report.NotCovered {
			got = append(got, g.Code)
		}
		if !slices.Equal(got, want) || report.Lost != 0 || (report.Result == admin.VerifyOK) != (len(want) == 0) {
			t.Errorf("got %+v, want %q", report, want)
		}
	}
	r := newRig(t)
	r.set(store.SettingTraceDays, "1")
	r.Now = time.Now().Add(-72 * time.Hour)
	an := r.AddAccount("an@own.test")
	r.Do(&storepb.Command{Op: &storepb.Command_AddMessage{AddMessage: r.message("old", &storepb.Target{Account: an})}})
	gaps(r, time.Time{}, "receipts") // it has none
	for range 71 {
		r.Now = r.Now.Add(time.Hour)
		r.Do(&storepb.Command{Op: &storepb.Command_Tick{Tick: &storepb.Tick{Ms: 3_600_000}}})
	}
	gaps(r, time.Time{}, "expired")
	gaps(r, time.Now().Add(-24*time.Hour))
	r.corrupt[statetest.ServerB] = true
	r.expect(admin.VerifyLoss, "old  unknown") // its body is still checked

	r = newRig(t)
	r.expunge(r.deliver("before", r.AddAccount("an@own.test")), 0)
	survivor := state.Survivor{ClusterID: "another", Server: &storepb.ConfiguredServer{Id: statetest.ServerB, Voter: true}}
	if err := errors.Join(r.Persist(), r.GoOnAlone(survivor)); err != nil {
		t.Fatal(err)
	}
	gaps(r, time.Time{}, "restored", "node-removed")
}

func TestLedgerStartsWhenTheUpgradeIsFinished(t *testing.T) {
	r := newRig(t)
	m, err := state.Open(state.Config{Self: statetest.ServerA, Blobs: blob.NewMemory(), OnFatal: func(err error) { t.Error(err) }})
	if err != nil {
		t.Fatal(err)
	}
	defer m.Close()
	r.Machine = m
	voters := &storepb.LogPosition{ConfigurationIndex: 1, Servers: []*storepb.ConfiguredServer{{Id: statetest.ServerA, Voter: true}}}
	apply := func(c *storepb.Command) {
		index := m.Position().Index + 1
		c.Version, c.Server, c.TimeUnixMs = store.FormatGuards-1, statetest.ServerA, r.Now.UnixMilli()+int64(index)
		c.Incarnation, c.Seq, c.Lowest = make([]byte, 16), index, index
		raw, err := proto.Marshal(c)
		if err = errors.Join(err, m.Apply([]state.Entry{{Index: index, Term: 1, Command: raw, Configuration: voters}})); err != nil {
			t.Fatal(err)
		}
	}
	raise := func(version uint32) {
		apply(&storepb.Command{Op: &storepb.Command_RaiseVersion{RaiseVersion: &storepb.RaiseVersion{Version: version}}})
	}
	queue := func(name string) {
		op := r.message(name)
		op.Queued = statetest.RemoteEntries("x@far.test")
		apply(&storepb.Command{Op: &storepb.Command_AddMessage{AddMessage: op}})
	}
	apply(&storepb.Command{Op: &storepb.Command_RegisterServer{RegisterServer: &storepb.RegisterServer{Server: &storepb.Server{
		Id: statetest.ServerA, Name: "n1", DataIncarnation: []byte(statetest.ServerA), MaxVersion: store.FormatGuards}}}})
	raise(store.FormatGuards - 1)
	queue("old")
	r.expect(admin.VerifyIncomplete, "old  unknown")
	v := m.View()
	defer v.Close()
	if written, err := v.LedgerSegments(); err != nil || len(written) > 0 {
		t.Errorf("the previous release cannot read this: %v, %v", written, err)
	}
	raise(store.FormatGuards)
	queue("new")
	r.expect(admin.VerifyPartial, "old  unknown", "new x@far.test waiting")
}

func TestReadableBodyDoesNotClearAnUnaccountedRecipient(t *testing.T) {
	c := lossChanges{before: losses{Open: map[uint64]loss{1: {Unaccounted: true}, 2: {}}}, cleared: map[uint64]bool{}}
	c.found(&message{id: 1}, true)
	c.found(&message{id: 2}, true)
	if c.cleared[1] || !c.cleared[2] {
		t.Error(c.cleared)
	}
}
