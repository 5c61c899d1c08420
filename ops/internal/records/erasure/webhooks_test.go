package erasure

import (
	"testing"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/state/statetest"
	"github.com/quorumail/quorumail/store/storepb"
)

func TestEraseUnsentWebhookEvents(t *testing.T) {
	s := newSite(t)
	hook := &storepb.Webhook{Name: "app", Types: []string{state.MailReceived}, MaxBacklog: 10}
	id := s.Do(&storepb.Command{Op: &storepb.Command_PutWebhook{PutWebhook: &storepb.PutWebhook{Hook: hook}}}).Id
	s.Send(statetest.Queued{ID: "theirs", From: "visitor@far.test", Accounts: []uint64{s.an, s.binh}})
	s.Send(statetest.Queued{ID: "other", From: "other@far.test", Accounts: []uint64{s.binh}})
	s.want(admin.ErasureRequest{Address: "visitor@far.test"}, "archive:1 webhook-events:2 ", "")
	v := s.View()
	defer v.Close()
	if status := must(v.WebhookStatus(id)); status.Backlog != 1 {
		t.Errorf("status after the erasure: %v", status)
	}
}
