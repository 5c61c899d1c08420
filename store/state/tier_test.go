package state_test

import (
	"bytes"
	"errors"
	"fmt"
	"testing"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/state/statetest"
	"github.com/quorumail/quorumail/store/storepb"
)

// tierRig is a state with a tier in generation 1, and three messages. Its invariants are checked at the end.
type tierRig struct {
	*statetest.Alone
	t      *testing.T
	bodies []store.BodyID
}

func tierTarget(key byte, recalling bool) *storepb.TierTarget {
	return &storepb.TierTarget{Location: "https://s3.example.test/mail", Key: bytes.Repeat([]byte{key}, state.TierKeyBytes), Recalling: recalling}
}

func newTierRig(t *testing.T) *tierRig {
	r := &tierRig{Alone: statetest.New(t), t: t}
	account := r.AddAccount("an@example.test")
	for i := range 3 {
		placed := r.Send(statetest.Queued{ID: fmt.Sprint("m", i), Accounts: []uint64{account}}).Placed[0]
		v := r.View()
		e, err := v.Email(store.EmailID(placed.Email))
		if v.Close(); err != nil {
			t.Fatal(err)
		}
		r.bodies = append(r.bodies, store.BodyID(e.BodyId))
	}
	r.expect(nil, &storepb.SetTier{Target: tierTarget(1, false)})
	return r
}

func (r *tierRig) expect(want error, op any) {
	r.t.Helper()
	_, err := r.Propose(r.t.Context(), func(c *storepb.Command) {
		switch op := op.(type) {
		case *storepb.SetTier:
			c.Op = &storepb.Command_SetTier{SetTier: op}
		case *storepb.AddPack:
			c.Op = &storepb.Command_AddPack{AddPack: op}
		case *storepb.RecallPack:
			c.Op = &storepb.Command_RecallPack{RecallPack: op}
		case *storepb.RemovePacks:
			c.Op = &storepb.Command_RemovePacks{RemovePacks: op}
		case *storepb.MarkPack:
			c.Op = &storepb.Command_MarkPack{MarkPack: op}
		case *storepb.HoldSweeps:
			c.Op = &storepb.Command_HoldSweeps{HoldSweeps: op}
		case *storepb.Lost:
			c.Op = &storepb.Command_Lost{Lost: op}
		}
		if _, isHold := op.(*storepb.HoldSweeps); !isHold && c.GetLost() == nil && state.Needs(c) != store.FormatTier {
			r.t.Errorf("%T needs format %d", op, state.Needs(c))
		}
	})
	if !errors.Is(err, want) {
		r.t.Errorf("%T %v: got %v, want %v", op, op, err, want)
	}
}

func packOf(generation uint64, ids ...store.BodyID) *storepb.AddPack {
	op := &storepb.AddPack{Generation: generation, Epoch: 1, Name: "packs/a"}
	for _, id := range ids {
		op.Bodies = append(op.Bodies, &storepb.PackedBody{Id: id[:], Length: 100})
	}
	return op
}

func (r *tierRig) expectPacks(want ...uint64) {
	r.t.Helper()
	v := r.View()
	defer v.Close()
	for i, id := range r.bodies {
		if place, err := v.BodyPlace(id); err != nil || place.Pack != want[i] {
			r.t.Errorf("body %d is at %+v, want pack %d: %v", i, place, want[i], err)
		}
	}
}

func TestInvalidPacksAreRefused(t *testing.T) {
	r := newTierRig(t)
	for want, edits := range map[error][]func(*storepb.AddPack){
		store.ErrConflict:    {func(op *storepb.AddPack) { op.Generation = 0 }},
		store.ErrUnavailable: {func(op *storepb.AddPack) { op.Epoch = 2 }},
		store.ErrInvalid: {
			func(op *storepb.AddPack) { op.Name = "" },
			func(op *storepb.AddPack) { op.Bodies = nil },
			func(op *storepb.AddPack) { op.Bodies[1].Id = op.Bodies[0].Id },
			func(op *storepb.AddPack) { op.Bodies[1].Id = nil },
			func(op *storepb.AddPack) { op.Bodies[1].Length = -1 },
			func(op *storepb.AddPack) { op.Bodies[1].Length = 1 << 62 },
		},
	} {
		for _, edit := range edits {
			op := packOf(1, r.bodies...)
			edit(op)
			r.expect(want, op)
		}
	}
	for epoch := range uint64(2) {
		r.Do(&storepb.Command{Op: &storepb.Command_AdvanceEpoch{AdvanceEpoch: &storepb.AdvanceEpoch{From: epoch + 1}}})
	}
	r.expect(store.ErrUnavailable, packOf(1, r.bodies...)) // its object may have been collected
	r.expectPacks(0, 0, 0)
}

func TestPackIsRemovedOnlyWhenEmptyAndNotHeld(t *testing.T) {
	r := newTierRig(t)
	r.expect(nil, &storepb.Lost{Server: statetest.ServerB, Bodies: [][]byte{r.bodies[0][:]}})
	r.expect(nil, packOf(1, r.bodies[0], store.BodyID{1}, r.bodies[1])) // with a body that was swept
	r.expect(nil, &storepb.Lost{Server: statetest.ServerB, Bodies: [][]byte{r.bodies[1][:]}})
	r.expect(nil, &storepb.MarkPack{Pack: 1, Damaged: true})
	r.expect(nil, packOf(1, r.bodies[1]))
	r.expectPacks(1, 2, 0)
	remove := &storepb.RemovePacks{Generation: 1, Packs: []uint64{1}}
	r.expect(store.ErrConflict, remove)
	r.expect(nil, packOf(1, r.bodies[0]))
	r.expect(nil, &storepb.HoldSweeps{Id: make([]byte, 16), ForMs: 1000})
	r.expect(store.ErrConflict, remove)
	r.expect(nil, &storepb.HoldSweeps{Id: make([]byte, 16)})
	r.expect(store.ErrConflict, &storepb.RemovePacks{Generation: 1, Packs: []uint64{1, 1}})
	r.expect(nil, remove)
	r.expectPacks(3, 2, 0)
}

func TestRecallNeedsEveryFullCopyAndTheKeyStaysUntilItEnds(t *testing.T) {
	r := newTierRig(t)
	r.expect(nil, packOf(1, r.bodies[0]))
	acks := []*storepb.Ack{{Server: statetest.ServerA, DataIncarnation: []byte(statetest.ServerA)}, {Server: statetest.ServerB, DataIncarnation: []byte(statetest.ServerB)}}
	r.expect(store.ErrInvalid, &storepb.RecallPack{Generation: 1, Pack: 1, Holders: acks})
	r.expect(store.ErrConflict, &storepb.SetTier{Generation: 1})
	r.expect(store.ErrConflict, &storepb.SetTier{Generation: 1, Target: tierTarget(2, false)})
	r.expect(nil, &storepb.SetTier{Generation: 1, Target: tierTarget(1, true)})
	r.expect(nil, packOf(2, r.bodies[1]))
	r.expect(store.ErrUnavailable, &storepb.RecallPack{Generation: 2, Pack: 1, Holders: acks[:1]})
	const witness, replica = "cccccccccccccccc", "dddddddddddddddd"
	r.AddMember(witness, "w", store.RoleWitness)
	r.AddMember(replica, "far", store.RoleReplica)
	r.expect(store.ErrUnavailable, &storepb.RecallPack{Generation: 2, Pack: 1, Holders: acks})
	acks = append(acks, &storepb.Ack{Server: replica, DataIncarnation: []byte(replica)})
	r.expect(nil, &storepb.RecallPack{Generation: 2, Pack: 1, Holders: acks, Unreadable: [][]byte{r.bodies[0][:]}})
	r.expectPacks(1, 0, 0)
	r.expect(nil, &storepb.RecallPack{Generation: 2, Pack: 1, Holders: acks})
	r.expectPacks(0, 0, 0)
	r.expect(nil, &storepb.SetTier{Generation: 2})
}

func TestAnotherClusterAddsNoPacks(t *testing.T) {
	r := newTierRig(t)
	target := tierTarget(1, false)
	target.Owner = "another"
	r.expect(nil, &storepb.SetTier{Generation: 1, Target: target})
	r.expect(store.ErrConflict, packOf(2, r.bodies...))
}

func TestLocationDoesNotChangeBehindANewPack(t *testing.T) {
	r := newTierRig(t)
	r.expect(nil, packOf(1, r.bodies[0]))
	r.expect(store.ErrConflict, &storepb.SetTier{Generation: 1, Target: tierTarget(1, false), LastPack: new(uint64(0))})
	r.expect(nil, &storepb.SetTier{Generation: 1, Target: tierTarget(1, false), LastPack: new(uint64(1))})
}
