package state

import (
	"errors"
	"slices"
	"testing"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

func setRole(server string, role store.Role) *storepb.Command {
	return &storepb.Command{Op: &storepb.Command_SetRole{SetRole: &storepb.SetRole{Server: server, Role: uint32(role)}}}
}

func bodyReport(server string, index, below uint64) *storepb.Command {
	return &storepb.Command{Server: server, Op: &storepb.Command_ReportBodies{ReportBodies: &storepb.ReportBodies{Index: index, SyncedBelow: below}}}
}

func (b *bench) placement() *Placement {
	b.t.Helper()
	v := b.View()
	b.t.Cleanup(func() { v.Close() })
	p, err := v.Placement()
	if err != nil {
		b.t.Fatal(err)
	}
	return p
}

// reportAll lets servers report that all their bodies are durable.
func (b *bench) reportAll(servers ...string) {
	b.t.Helper()
	for _, s := range servers {
		b.do(bodyReport(s, b.index, b.placement().NextEmail()))
	}
}

func (b *bench) setVoters(ids ...string) {
	b.t.Helper()
	b.index++
	pos := &storepb.LogPosition{ConfigurationIndex: b.index}
	for _, id := range ids {
		pos.Servers = append(pos.Servers, &storepb.ConfiguredServer{Id: id, Voter: true})
	}
	if err := b.Apply([]Entry{{Index: b.index, Term: 1, Configuration: pos}}); err != nil {
		b.t.Fatal(err)
	}
}

func (b *bench) inviteAs(server string, role store.Role) {
	b.t.Helper()
	b.do(&storepb.Command{Op: &storepb.Command_PutInvite{PutInvite: &storepb.PutInvite{SecretHash: hashOf(server), ExpiresTick: 1000, Role: uint32(role)}}})
	b.do(invited(server, server))
}

func TestTheInviteDecidesTheRole(t *testing.T) {
	b := newBench(t, "")
	b.inviteAs("r", store.RoleReplica)
	b.do(&storepb.Command{Op: &storepb.Command_RegisterServer{RegisterServer: &storepb.RegisterServer{
		Server: &storepb.Server{Id: "r", DataIncarnation: disk("r"), Role: uint32(store.RoleWitness), SyncedBelow: 7}}}})
	if s := b.placement().Server("r"); store.Role(s.Role) != store.RoleReplica || s.SyncedBelow != 0 {
		t.Errorf("after its registration: %v", s)
	}
	for _, c := range []*storepb.Command{setRole("r", store.RoleStore), setRole("a", store.RoleReplica)} {
		if _, err := b.try(c); !errors.Is(err, store.ErrConflict) {
			t.Errorf("%v: %v", c.Op, err)
		}
	}
}

func TestW1ABodyIsSettledWhenEveryStoreNodeHasReportedIt(t *testing.T) {
	b := newBench(t, "")
	b.do(setRole("c", store.RoleWitness))
	ref := b.body("small")
	email := store.EmailID(b.do(add(ref, b.account("u@example.test"))).Placed[0].Email)
	for i, reporter := range []string{"a", "c", "b"} {
		b.reportAll(reporter)
		if drop, err := b.placement().WitnessMayDrop(store.BodyID(ref.Id), email); err != nil || drop != (i == 2) {
			t.Errorf("after the report of %s: %v, %v", reporter, drop, err)
		}
	}
	if _, err := b.try(bodyReport("a", b.index, uint64(email)+2)); !errors.Is(err, store.ErrInvalid) {
		t.Errorf("a report about the next email: %v", err)
	}
}

func TestAWitnessIsResponsibleOnlyForMailSinceItVotes(t *testing.T) {
	b := newBench(t, "")
	b.setVoters("a")
	user := b.account("u@example.test")
	b.do(add(b.body("before"), user))
	b.inviteAs("w", store.RoleWitness)
	b.reportAll("a")
	b.setVoters("a", "w")
	since := b.body("since")
	b.do(add(since, user))
	b.reportAll("a")
	var held []store.BodyID
	err := b.placement().EachWitnessBody("w", 0, func(id store.BodyID, _ store.EmailID) error { held = append(held, id); return nil })
	if err != nil || !slices.Equal(held, []store.BodyID{store.BodyID(since.Id)}) {
		t.Errorf("the witness must hold %v: %v", held, err)
	}
}

func TestAWitnessThatJoinsBesideADeadNodeNeedsNoOldMail(t *testing.T) {
	b := newBench(t, "")
	b.do(add(b.body("before"), b.account("u@example.test")))
	b.inviteAs("w", store.RoleWitness)
	for i, reporter := range []string{"a", "b"} {
		b.reportAll(reporter)
		if p := b.placement(); (p.SettledBelow() == p.NextEmail()) != (i == 1) {
			t.Errorf("after the report of %s, emails below %d of %d are settled", reporter, p.SettledBelow(), p.NextEmail())
		}
	}
}

// A report that was proposed before a store node became a witness must not vouch for the bodies that
// it has dropped since.
func TestALateReportDoesNotEndARebuild(t *testing.T) {
	b := newBench(t, "")
	late := bodyReport("c", b.index, 1)
	b.do(setRole("c", store.RoleWitness))
	b.do(setRole("c", store.RoleStore))
	if _, err := b.try(late); !errors.Is(err, store.ErrConflict) || len(b.placement().FullCopies()) != 2 {
		t.Errorf("full copies %v: %v", b.placement().FullCopies(), err)
	}
	b.reportAll("c")
	if full := b.placement().FullCopies(); len(full) != 3 {
		t.Errorf("full copies after the rebuild: %v", full)
	}
}
