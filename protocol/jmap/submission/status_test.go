package submission

import (
	"testing"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

func TestDeliveryStatusHasTheReasonWithoutAReply(t *testing.T) {
	s := newSite(t)
	id := s.submit(s.draft(letter), "null").Text("created/k/id")
	record := func(result store.AttemptResult, status, reason string) {
		outcome := &storepb.QueueOutcome{Ref: s.first(), Result: uint32(result), Status: status, Reason: reason}
		s.Do(&storepb.Command{Op: &storepb.Command_QueueOutcomes{QueueOutcomes: &storepb.QueueOutcomes{Outcomes: []*storepb.QueueOutcome{outcome}}}})
	}
	record(store.AttemptDeferred, "4.4.1", "connect: refused")
	s.get(id).Is("deliveryStatus/far@y.org/smtpReply", `"451 4.4.1 connect: refused"`).Is("deliveryStatus/far@y.org/delivered", `"queued"`)
	record(store.AttemptFailed, "5.1.2", "no such domain")
	s.get(id).Is("deliveryStatus/far@y.org/smtpReply", `"554 5.1.2 no such domain"`).Is("deliveryStatus/far@y.org/delivered", `"no"`)
}
