package adminapi

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/state/statetest"
	"github.com/quorumail/quorumail/store/storepb"
)

// oneInvitation is an Outbox with one message for two recipients.
type oneInvitation struct {
	created time.Time
	removed []int
}

func (o *oneInvitation) Queued(_ *state.View, f func(string, *storepb.QueueMessage, []*storepb.QueueEntry)) error {
	f("key", &storepb.QueueMessage{QueueId: "c1", ReceivedUnixMs: o.created.UnixMilli()},
		[]*storepb.QueueEntry{{Address: "b@near.test"}, {Number: 1, Address: "c@far.test"}})
	return nil
}

func (o *oneInvitation) Remove(_ context.Context, _ string, numbers []int, _ bool, _ string) (int, error) {
	o.removed = numbers
	return len(numbers), nil
}

func TestOutboxIsPartOfTheQueue(t *testing.T) {
	a, alone := newAPI(t)
	ctx := admin.WithCaller(t.Context(), admin.Caller{Scope: admin.Scope{Site: true}})
	outbox := &oneInvitation{created: alone.Now.Add(-time.Hour)}
	a.cfg.Outbox, a.cfg.Now = outbox, func() time.Time { return alone.Now }
	alone.Send(statetest.Queued{ID: "q1", From: "an@example.test", To: statetest.RemoteEntries("a@far.test")})
	var listed []string
	for from := (&admin.QueuePlace{}); from != nil; {
		piece, err := a.listQueue(ctx, admin.QueueListRequest{From: *from, Limit: 1})
		if from = piece.Next; err != nil || piece.Queues.In != 2 {
			t.Fatal(piece, err)
		}
		for _, e := range piece.Entries {
			listed = append(listed, e.Recipient)
		}
	}
	if fmt.Sprint(listed) != "[a@far.test b@near.test c@far.test]" {
		t.Error(listed)
	}
	filter := admin.QueueFilter{Domain: "far.test"}
	count, err := a.countQueue(ctx, admin.QueueCountRequest{Filter: filter})
	if err != nil {
		t.Fatal(err)
	}
	alone.Now = alone.Now.Add(time.Second)
	alone.Send(statetest.Queued{ID: "q2", From: "an@example.test", To: statetest.RemoteEntries("later@far.test")})
	acted, err := a.actOnQueue(ctx, admin.QueueActRequest{Filter: filter, UpTo: count.Last, Action: "delete", Who: "root"})
	if err != nil || acted.Done != 2 || fmt.Sprint(outbox.removed) != "[1]" {
		t.Error(acted, outbox.removed, err)
	}
}
