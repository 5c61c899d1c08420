package dnsplan

import (
	"slices"
	"testing"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/state/statetest"
	"github.com/quorumail/quorumail/store/storepb"
)

const old, full, voter = statetest.ServerA, statetest.ServerB, "cccccccccccccccc"

// mixed is a view of three members, and the planner of the last: old has an older program, and voter no listeners.
func mixed(t *testing.T) (*Planner, *state.View) {
	s := statetest.New(t)
	s.AddAccount("an@example.test")
	for id, said := range map[string]string{old: `{"hostname":"a.example.test"}`, full: `{"hostname":"b.example.test","ports":{"imaps":993,"https":443}}`, voter: `{}`} {
		s.Do(&storepb.Command{Op: &storepb.Command_RegisterServer{RegisterServer: &storepb.RegisterServer{Server: &storepb.Server{Id: id, Name: id,
			DataIncarnation: []byte(id), MaxVersion: state.CommandVersion}}}})
		s.Do(&storepb.Command{Op: &storepb.Command_ChangeMemos{ChangeMemos: &storepb.ChangeMemos{Changes: []*storepb.MemoChange{{Kind: "dns-node", Key: []byte(id), Value: []byte(said)}}}}})
	}
	v := s.View()
	t.Cleanup(func() { v.Close() })
	yes := func(string) bool { return true }
	return &Planner{Self: voter, Node: &config.Config{Hostname: "c.example.test"}, Lookup: func(string) (string, bool) { return "", false }, Certified: yes, Trusted: yes,
		DKIM: func(*state.View, string) ([]admin.DKIMKeys, error) { return nil, nil }}, v
}

func TestLeaderWithoutListenersKeepsTheRecordsOfTheOthers(t *testing.T) {
	p, v := mixed(t)
	plans, err := p.Plans(v)
	if err != nil || len(plans) == 0 {
		t.Fatal(plans, err)
	}
	for _, label := range []string{"_imaps._tcp.", "autoconfig.", "_mta-sts."} {
		if !slices.ContainsFunc(plans[0].Records, func(r admin.DNSRecord) bool { return r.Name == label+plans[0].Domain }) {
			t.Errorf("there is no record at %s", label)
		}
	}
}

func TestZonesAreKeptUnderAnOlderLeader(t *testing.T) {
	p, v := mixed(t)
	members, err := p.Members(v)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ leader, dead, want string }{{voter, "", voter}, {old, "", full}, {old, full, voter}, {"silent", "", full}} {
		if got := ZoneKeeper(members, c.leader, func(id string) bool { return id != c.dead }); got != c.want {
			t.Errorf("%+v: %s", c, got)
		}
	}
}

func TestPlanSaysWhatHasGivenWayInOurZone(t *testing.T) {
	plan := office().Plan()
	withZones(&plan, []admin.Zone{{Zone: "o.test", Replaced: []admin.ZoneSet{{Name: "o.test", Type: "MX"}}}})
	for _, r := range plan.Records {
		if r.Replaced != (r.Type == "MX") {
			t.Errorf("%+v", r)
		}
	}
}

func TestFormerNameForClientsStaysInThePolicy(t *testing.T) {
	s, name := statetest.New(t), "mail.example.test"
	p := &Planner{Node: &config.Config{Hostname: "a.example.test"}, Lookup: func(key string) (string, bool) { return name, key == "clients.hostname" }}
	before := s.View()
	defer before.Close()
	for _, change := range p.keepHostnames(before) {
		memo, err := change.Memo()
		if err != nil {
			t.Fatal(err)
		}
		s.Do(&storepb.Command{Op: &storepb.Command_ChangeMemos{ChangeMemos: &storepb.ChangeMemos{Changes: []*storepb.MemoChange{memo}}}})
	}
	name = "post.example.test"
	after := s.View()
	defer after.Close()
	policy, err := p.policy(after, Site{Ports: map[string]uint16{"https": 443}})
	if err != nil || !slices.Contains(policy.MX, name) || !slices.Contains(policy.Former, "mail.example.test") {
		t.Errorf("%+v, %v", policy, err)
	}
}
