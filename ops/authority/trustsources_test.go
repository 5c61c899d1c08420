package authority

import (
	"testing"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store/state/statetest"
	"github.com/quorumail/quorumail/store/storepb"
)

func TestUnknownSettingProtectsTheAddressesInIt(t *testing.T) {
	s := statetest.New(t)
	s.AddAccount("an@example.org")
	s.Do(&storepb.Command{Op: &storepb.Command_PutSetting{PutSetting: &storepb.PutSetting{Name: "future.text", Value: "daily=mailto:An@example.org; Binh <binh@example.org>"}}})
	v := s.View()
	defer v.Close()
	m, err := new(Authority).buildTrustMap(v, admin.Scope{Domains: []string{"example.org"}})
	if err != nil {
		t.Fatal(err)
	}
	for address, want := range map[string]trust{"an@example.org": bySite, "binh@example.org": bySite, "chi@example.org": untrusted} {
		if got := m.of(address); got != want {
			t.Errorf("%s has trust %d; want %d", address, got, want)
		}
	}
}
