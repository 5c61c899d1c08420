package state

import (
	"testing"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// What rulings do is tested with the rules that make them, in package queue/rules.

func TestLettersGoOnDuringAnUpgradeAndRulingsDoNot(t *testing.T) {
	for want, r := range map[uint32]*storepb.Ruling{1: {Kind: uint32(store.RulingExempt)}, 7: {Kind: uint32(store.RulingMade), Revision: 1}} {
		op := Unruled(&storepb.AddMessage{Targets: []*storepb.Target{{Account: 1, Ruling: r}}})
		if got := Needs(&storepb.Command{Op: &storepb.Command_AddMessage{AddMessage: op}}); got != want {
			t.Errorf("%v needs version %d, want %d", r, got, want)
		}
	}
}

// BenchmarkNoRules is what a recipient without rules costs, on disk: once at the node that takes the message, and once in Apply.
func BenchmarkNoRules(b *testing.B) {
	r := newMailRoom(b)
	defer r.close()
	for range 400 {
		r.apply(r.deliveries(50)...)
	}
	for b.Loop() {
		v := r.m.View()
		if revision, err := v.RulesRevision(1); revision != 0 || err != nil {
			b.Fatal(revision, err)
		}
		v.Close()
	}
}
