package webhook

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/blob"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/state/statetest"
	"github.com/quorumail/quorumail/store/storepb"
)

const deliveredToBinh, receivedByBinh = "delivered binh@b.test 2.0.0", "received binh@b.test 2.0.0"

func subscribed(t *testing.T) *rig {
	r := newRig(t)
	r.subscribe(admin.MailWebhookRequest{})
	return r
}

func firstEntry() []*storepb.QueueRef { return []*storepb.QueueRef{{Message: 1, Number: 1, Epoch: 1}} }

func (r *rig) act(action store.QueueAction) {
	r.state.Do(&storepb.Command{Op: &storepb.Command_QueueAdmin{QueueAdmin: &storepb.QueueAdmin{Refs: firstEntry(), Action: uint32(action)}}})
}

func TestImmediateDelivery(t *testing.T) {
	r := subscribed(t)
	r.submit([]uint64{r.binh})
	r.wantEvents(deliveredToBinh, receivedByBinh)
	r.receive("m", 1)
	got := r.wantRequests(0, 1)[0].Data
	want := mailData{QueueID: "m0", MessageID: "<m0@there.test>", Sender: "x@far.test", Recipient: "binh@b.test", Account: "binh@b.test",
		Size: 18, Code: 250, Status: "2.0.0", Reply: "delivered locally", Mailbox: "INBOX", UID: 2, UIDValidity: max(1, got.UIDValidity)}
	if got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestRemoteDeliveryAndExpiry(t *testing.T) {
	r := subscribed(t)
	r.submit(nil, statetest.RemoteEntries("x@far.test", "y@far.test")...)
	r.wantEvents()
	r.state.Attempt(1, 1, &storepb.QueueOutcome{Result: uint32(store.AttemptDeferred), Status: "4.4.1"})
	r.state.Attempt(1, 1, &storepb.QueueOutcome{Result: uint32(store.AttemptFailed), Status: "5.4.7", Notice: uint32(store.NoticeFailed)})
	r.state.Attempt(1, 2, &storepb.QueueOutcome{Result: uint32(store.AttemptDelivered), Status: "2.0.0"})
	r.act(store.ActionBounce) // it has bounced already
	r.wantEvents("bounced x@far.test 5.4.7", "deferred x@far.test 4.4.1", "delivered y@far.test 2.0.0")
}

func TestBounceByAdministratorWithoutDSN(t *testing.T) {
	r := subscribed(t)
	r.submit(nil, &storepb.QueueEntry{Queue: uint32(store.QueueRemote), Address: "x@far.test", Notify: uint32(store.NotifyNever)})
	r.act(store.ActionBounce)
	r.wantEvents("bounced x@far.test 5.7.0")
}

func TestQueuedLocalDelivery(t *testing.T) {
	twoFolders := []*storepb.RuledCopy{{Filings: []*storepb.Filing{{}, {Create: "Orders"}}}}
	for name, tt := range map[string]struct {
		ruling *storepb.Ruling
		want   []string
	}{
		"no Sieve":    {nil, []string{deliveredToBinh, receivedByBinh}},
		"two folders": {&storepb.Ruling{Kind: uint32(store.RulingMade), Copies: twoFolders}, []string{deliveredToBinh, receivedByBinh}},
		"discard":     {&storepb.Ruling{Kind: uint32(store.RulingMade)}, []string{deliveredToBinh}},
	} {
		t.Run(name, func(t *testing.T) {
			r := subscribed(t)
			r.submit(nil, &storepb.QueueEntry{Queue: uint32(store.QueueLocal), Address: "binh@b.test", Account: r.binh})
			r.wantEvents()
			r.state.Do(&storepb.Command{Op: &storepb.Command_QueuePlace{QueuePlace: &storepb.QueuePlace{Refs: firstEntry(), Ruling: tt.ruling}}})
			r.wantEvents(tt.want...)
		})
	}
}

func TestQuarantineRelease(t *testing.T) {
	r := subscribed(t)
	r.submit(nil, &storepb.QueueEntry{Queue: uint32(store.QueueIn), Address: "info@b.test", Held: true, Quarantined: true})
	r.act(store.ActionRelease)
	r.wantEvents()
	op := &storepb.QueueRoute{Ref: firstEntry()[0], Targets: []*storepb.Target{{Account: r.binh}}}
	r.state.Do(&storepb.Command{Op: &storepb.Command_QueueRoute{QueueRoute: op}})
	r.wantEvents(deliveredToBinh+" info@b.test", receivedByBinh+" info@b.test")
}

func TestMailingListMembers(t *testing.T) {
	r := subscribed(t)
	r.submit(nil, &storepb.QueueEntry{Queue: uint32(store.QueueRemote), Address: "all@b.test", ListStage: uint32(store.ListFanOut)})
	op := &storepb.QueueFanOut{Ref: firstEntry()[0], Targets: []*storepb.Target{{Account: r.binh}}, Entries: statetest.RemoteEntries("x@far.test")}
	r.state.Do(&storepb.Command{Op: &storepb.Command_QueueFanOut{QueueFanOut: op}})
	r.state.Attempt(1, 2, &storepb.QueueOutcome{Result: uint32(store.AttemptFailed), Status: "5.1.1"})
	r.wantEvents("bounced x@far.test 5.1.1 all@b.test", deliveredToBinh+" all@b.test", receivedByBinh+" all@b.test")
}

func TestFilters(t *testing.T) {
	for name, tt := range map[string]struct {
		filter admin.MailWebhookRequest
		want   string
	}{
		"type":               {admin.MailWebhookRequest{Events: &[]string{"Mail.Received", "bounced"}}, receivedByBinh},
		"sender":             {admin.MailWebhookRequest{Accounts: &[]string{"AN@A.test"}}, deliveredToBinh},
		"recipient":          {admin.MailWebhookRequest{Accounts: &[]string{"binh@b.test"}}, receivedByBinh},
		"sender's domain":    {admin.MailWebhookRequest{Domains: &[]string{"A.TEST"}}, deliveredToBinh},
		"recipient's domain": {admin.MailWebhookRequest{Domains: &[]string{"@b.test"}}, receivedByBinh},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t)
			r.subscribe(tt.filter)
			r.submit([]uint64{r.binh})
			r.wantEvents(tt.want)
		})
	}
}

func TestFilterDoesNotPassToTheNextOwnerOfAnAddress(t *testing.T) {
	r := newRig(t)
	r.subscribe(admin.MailWebhookRequest{Accounts: &[]string{"binh@b.test"}})
	r.state.Do(&storepb.Command{Op: &storepb.Command_RemoveAccount{RemoveAccount: &storepb.RemoveAccount{Account: r.binh}}})
	r.resume()
	r.submit([]uint64{r.state.AddAccount("binh@b.test")})
	r.wantEvents()
}

func TestFullBacklogDropsAndReports(t *testing.T) {
	r := newRig(t)
	r.subscribe(admin.MailWebhookRequest{MaxBacklog: ptr[uint64](3)})
	r.receive("m", 5)
	if s := r.status(); s.Backlog != 3 || s.Dropped != 2 {
		t.Errorf("status: %+v", s)
	}
	r.wantFindings("mail-webhook.dropped")
	r.wantRequests(reportDroppedFor, 3)
	r.wantFindings()
}

func TestRemovalDeletesTheBacklog(t *testing.T) {
	r := subscribed(t)
	r.receive("m", 2)
	must(r.remove(t.Context(), admin.MailWebhookName{Name: "app"}))
	r.receive("n", 2)
	r.subscribe(admin.MailWebhookRequest{})
	r.wantEvents()
}

func TestRestoreAndRecoveryPauseAndKeepTheBacklog(t *testing.T) {
	for name, refound := range map[string]func(*state.Machine) error{
		"restore": func(m *state.Machine) error { return m.BecomeNewCluster("copy") },
		"promote": func(m *state.Machine) error {
			return m.GoOnAlone(state.Survivor{ClusterID: "copy", Server: &storepb.ConfiguredServer{Id: statetest.ServerA, Voter: true}, Promotion: &state.Promotion{}})
		},
		"recover": func(m *state.Machine) error {
			return m.GoOnAlone(state.Survivor{ClusterID: "copy", Server: &storepb.ConfiguredServer{Id: statetest.ServerA, Voter: true}})
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := subscribed(t)
			r.receive("m", 2)
			_, _, snapshot, err := r.state.Checkpoint()
			defer must(snapshot, err).Close()
			restored := must(state.Open(state.Config{Self: statetest.ServerA, Blobs: blob.NewMemory()}))
			defer restored.Close()
			r.state.Machine = must(restored, restored.Restore(snapshot))
			if err := refound(restored); err != nil {
				t.Fatal(err)
			}
			r.wantEvents()
			r.wantFindings("mail-webhook.paused")
			r.resume()
			r.wantEvents(receivedByBinh, receivedByBinh)
		})
	}
}

// An older node would stop at these commands.
func TestCommandsWaitForTheUpgrade(t *testing.T) {
	for _, c := range []*storepb.Command{
		{Op: &storepb.Command_PutWebhook{PutWebhook: &storepb.PutWebhook{}}},
		{Op: &storepb.Command_RemoveWebhook{RemoveWebhook: &storepb.RemoveWebhook{}}},
		{Op: &storepb.Command_WebhookOutcomes{WebhookOutcomes: &storepb.WebhookOutcomes{}}},
	} {
		if got := state.Needs(c); got != store.FormatWebhooks {
			t.Errorf("%T needs format %d", c.Op, got)
		}
	}
}

// An external sender chooses the Message-ID, which every event of every webhook repeats.
func TestEventsOfOneCommandAreBounded(t *testing.T) {
	r := newRig(t)
	for i := range state.MaxWebhooks - 1 {
		must(r.add(t.Context(), admin.MailWebhookRequest{Name: fmt.Sprint("site", i), URL: &r.app.URL}))
	}
	r.subscribe(admin.MailWebhookRequest{Accounts: &[]string{"an@a.test"}})
	to := append(slices.Repeat([]uint64{r.binh}, 1999), r.an)
	res := r.state.Send(statetest.Queued{ID: "q1", From: "an@a.test", Accounts: to,
		Origin: &storepb.Origin{Listener: "mx", MessageId: strings.Repeat("x", 1000)}})
	if len(res.Placed) != len(to) || slices.ContainsFunc(res.Placed, func(p *storepb.PlacedMessage) bool { return p.Uid == 0 }) {
		t.Error("the message did not reach every recipient")
	}
	var written uint64
	err := r.eachStatus(func(h *storepb.Webhook, s *storepb.WebhookStatus) {
		written += s.BacklogBytes
		if h.Name != "app" && (s.Backlog < 3000 || s.Backlog+s.Overflowed != 4000) {
			t.Errorf("%s has %d of 4000 events, and counts %d as dropped", h.Name, s.Backlog, s.Overflowed)
		}
	})
	if err != nil || written > state.MaxWrittenBytes {
		t.Errorf("the command wrote %d bytes of events: %v", written, err)
	}
	if s := r.status(); s.Backlog != 1 || s.Dropped != 0 {
		t.Errorf("the other webhooks displaced the only event of this one: %+v", s)
	}
}

// The sender's application must neither learn the forwarding address nor see its delivered mail bounce.
func TestForwardedCopyBelongsToTheForwarder(t *testing.T) {
	ofSender, ofForwarder := []string{deliveredToBinh}, []string{"bounced private@far.test 5.1.1", receivedByBinh}
	for name, tt := range map[string]struct {
		filter admin.MailWebhookRequest
		want   []string
	}{
		"sender":             {admin.MailWebhookRequest{Accounts: &[]string{"an@a.test"}}, ofSender},
		"sender's domain":    {admin.MailWebhookRequest{Domains: &[]string{"a.test"}}, ofSender},
		"forwarder":          {admin.MailWebhookRequest{Accounts: &[]string{"binh@b.test"}}, ofForwarder},
		"forwarder's domain": {admin.MailWebhookRequest{Domains: &[]string{"b.test"}}, ofForwarder},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t)
			r.subscribe(tt.filter)
			r.submit(nil, &storepb.QueueEntry{Queue: uint32(store.QueueLocal), Address: "binh@b.test", Account: r.binh})
			forward := &storepb.Ruling{Kind: uint32(store.RulingMade),
				Copies: []*storepb.RuledCopy{{Filings: []*storepb.Filing{{}}, Entries: statetest.RemoteEntries("private@far.test")}}}
			r.state.Do(&storepb.Command{Op: &storepb.Command_QueuePlace{QueuePlace: &storepb.QueuePlace{Refs: firstEntry(), Ruling: forward}}})
			r.state.Attempt(2, 1, &storepb.QueueOutcome{Result: uint32(store.AttemptFailed), Status: "5.1.1"})
			r.wantEvents(tt.want...)
		})
	}
}
