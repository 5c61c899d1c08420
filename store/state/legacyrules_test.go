package state

import (
	"slices"
	"testing"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

func TestRulesOfTheFirstFormatStayLegacy(t *testing.T) {
	for _, tc := range []struct {
		name    string
		formats []uint32 // the rules are stored in the first
		want    []string
		stored  bool
	}{
		{"not finished", []uint32{2}, []string{"words"}, false},
		{"finished", []uint32{2, store.FormatGuards}, []string{"words"}, true},
		{"finished by 0.2.0", []uint32{2, 8, store.FormatGuards}, nil, false},
		{"stored by 0.2.0", []uint32{8, store.FormatGuards}, nil, false},
	} {
		b := newBench(t, "")
		for _, s := range servers {
			server := &storepb.Server{Id: s.Id, DataIncarnation: disk(s.Id), MaxVersion: CommandVersion}
			b.do(&storepb.Command{Op: &storepb.Command_RegisterServer{RegisterServer: &storepb.RegisterServer{Server: server}}})
		}
		for i, format := range tc.formats {
			b.do(&storepb.Command{Op: &storepb.Command_RaiseVersion{RaiseVersion: &storepb.RaiseVersion{Version: format}}})
			if i > 0 {
				continue
			}
			for _, r := range []*storepb.Rule{{Id: "words", Field: "body", Pattern: "x"}, {Id: "address", Field: "sender", Pattern: "a.test"}, {Id: "present", Field: "header", Pattern: "*"}} {
				b.do(&storepb.Command{Op: &storepb.Command_PutRule{PutRule: &storepb.PutRule{Rule: r, Create: true}}})
			}
		}
		v := b.View()
		rules, err := v.Rules()
		stored, _ := storedRules(v)
		v.Close()
		var got []string
		for _, r := range rules {
			if r.Legacy {
				got = append(got, r.Id)
			}
		}
		if err != nil || !slices.Equal(got, tc.want) || slices.ContainsFunc(stored, (*storepb.Rule).GetLegacy) != tc.stored {
			t.Errorf("%s: legacy rules are %q (%v); stored: %v", tc.name, got, err, stored)
		}
	}
}
