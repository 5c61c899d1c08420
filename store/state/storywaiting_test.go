package state

import (
	"fmt"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// waitingOperation is a random command about what the quota does not show: queue entries, forwards,
// contacts, uploads, and the shares and groups that lead to them. queued is a guess at the newest
// queued message.
func (s *story) waitingOperation(queued uint64) *storepb.Command {
	r, a := s.r, s.account()
	ref := &storepb.QueueRef{Message: queued - min(queued, uint64(r.IntN(8))), Number: uint32(1 + r.IntN(2)), Epoch: 1}
	switch r.IntN(16) {
	case 0, 1:
		return &storepb.Command{Op: &storepb.Command_QueueRoute{QueueRoute: &storepb.QueueRoute{Ref: ref, Hold: r.IntN(6) == 0,
			Targets: []*storepb.Target{{Account: a, EnforceQuota: true}}, Entries: s.entries(2)}}}
	case 2:
		return &storepb.Command{Op: &storepb.Command_QueuePlace{QueuePlace: &storepb.QueuePlace{Refs: []*storepb.QueueRef{ref}, EnforceQuota: true}}}
	case 3, 4:
		return &storepb.Command{Op: &storepb.Command_QueueOutcomes{QueueOutcomes: &storepb.QueueOutcomes{
			Outcomes: []*storepb.QueueOutcome{{Ref: ref, Result: uint32(1 + r.IntN(4)), Notice: uint32(r.IntN(2))}}}}}
	case 5, 6:
		return &storepb.Command{Op: &storepb.Command_QueueAdmin{QueueAdmin: &storepb.QueueAdmin{Refs: []*storepb.QueueRef{ref}, Action: uint32(1 + r.IntN(5)), Who: "admin"}}}
	case 7:
		return &storepb.Command{Op: &storepb.Command_ChangeMemos{ChangeMemos: &storepb.ChangeMemos{Changes: []*storepb.MemoChange{
			{Account: a, Kind: "jmap-contact-card", Key: []byte(s.server()), Value: make([]byte, r.IntN(500)), Remove: r.IntN(3) == 0}}}}}
	case 8:
		return &storepb.Command{Op: &storepb.Command_SetRights{SetRights: &storepb.SetRights{Account: a, Mailbox: s.box(a),
			Who: []string{Anyone, s.localAddress()}[r.IntN(2)], Mode: uint32(r.IntN(3)), Rights: uint32(r.IntN(16)), Negative: r.IntN(4) == 0}}}
	case 9:
		return &storepb.Command{Op: &storepb.Command_AddMessage{AddMessage: &storepb.AddMessage{Body: s.ref(), UploadedBy: a}}}
	case 10:
		return &storepb.Command{Op: &storepb.Command_PutAlias{PutAlias: &storepb.PutAlias{Create: r.IntN(2) == 0,
			Alias: &storepb.Alias{Address: "group@example.test", Group: true, Targets: []string{s.localAddress(), "u3@example.test"}}}}}
	}
	m := &storepb.AddMessage{Body: s.ref(), QueueId: fmt.Sprint("Q", s.index), EnvelopeFrom: "x@far.test", Queued: s.entries(1),
		Origin: &storepb.Origin{Account: uint64(r.IntN(2)) * s.account()}}
	switch r.IntN(5) {
	case 0:
		m.Ends = []*storepb.QueueEnd{{Ref: ref, Moved: r.IntN(2) == 0}}
	case 1, 2:
		forward := &storepb.RuledCopy{Entries: s.entries(2)}
		if r.IntN(2) == 0 {
			forward.Filings = []*storepb.Filing{{Keywords: []string{"$label"}}}
		}
		m.Targets = []*storepb.Target{{Account: a, EnforceQuota: r.IntN(2) == 0,
			Ruling: &storepb.Ruling{Kind: uint32(store.RulingMade), Copies: []*storepb.RuledCopy{forward}}}}
	}
	return &storepb.Command{Op: &storepb.Command_AddMessage{AddMessage: m}}
}

func (s *story) localAddress() string {
	return []string{"u1", "u2", "u3", "u2+tag", "group", s.server()}[s.r.IntN(6)] + "@example.test"
}

// entries are one or two entries of the queues from first on.
func (s *story) entries(first int) (list []*storepb.QueueEntry) {
	for range 1 + s.r.IntN(2) {
		e := &storepb.QueueEntry{Queue: uint32(first + s.r.IntN(4-first)), Address: s.localAddress(), Held: s.r.IntN(5) == 0}
		switch store.Queue(e.Queue) {
		case store.QueueLocal:
			e.Account = s.account()
		case store.QueueRemote:
			e.Address, e.Original = "y@far.test", e.Address
		}
		e.Quarantined = e.Held && s.r.IntN(2) == 0
		list = append(list, e)
	}
	return list
}

// nextWaiting is the next entry of a story with both kinds of commands. One server proposes all
// those about queues, so that it owns their entries.
func (s *story) nextWaiting(m *Machine) Entry {
	if s.r.IntN(2) == 0 {
		return s.next()
	}
	v := m.View()
	defer v.Close()
	cr, err := v.Cluster()
	if err != nil {
		s.t.Fatal(err)
	}
	c := s.waitingOperation(cr.NextQueued)
	if add := c.GetAddMessage(); add != nil {
		add.Body.Epoch = cr.Epoch
	}
	return s.entry(s.command(0, c))
}
