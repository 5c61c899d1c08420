package maintenance

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/cluster/gossip"
	"github.com/quorumail/quorumail/cluster/transport"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/membership"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/state/statetest"
	"github.com/quorumail/quorumail/store/storepb"
)

const n1, n2, n3, n4 = statetest.ServerA, statetest.ServerB, "cccccccccccccccc", "dddddddddddddddd"

// site is the service of n1 on a real state, among members that say what a test has them say.
type site struct {
	*Service
	t       *testing.T
	state   *statetest.Alone
	servers []cluster.Server
	reports map[string]*report // none: dead
	fitness map[string]Fitness
	older   string // runs an old program
	invites [][32]byte
}

func newSite(t *testing.T) *site {
	s := &site{t: t, state: statetest.New(t), reports: map[string]*report{}, fitness: map[string]Fitness{}}
	s.state.Do(&storepb.Command{Op: &storepb.Command_RegisterServer{RegisterServer: &storepb.RegisterServer{Server: serverRecord(n3, "n3")}}})
	for _, id := range []string{n1, n2, n3} {
		s.add(id, true)
	}
	s.Service = New(Config{Self: n1, Store: s.state, Cluster: s, Membership: s, InviteAs: s.makeInvite, Logger: slog.New(slog.DiscardHandler),
		Gossip: func(cluster.ServerID) gossip.Member {
			return gossip.Member{State: gossip.Alive, Health: gossip.Health{Ready: true}}
		}})
	return s
}

func serverRecord(id, name string) *storepb.Server {
	return &storepb.Server{Id: id, Name: name, DataIncarnation: []byte(id), MaxVersion: state.CommandVersion}
}

func (s *site) add(id string, voter bool) {
	s.servers = append(s.servers, cluster.Server{ID: cluster.ServerID(id), Address: id + ":7400", Voter: voter})
	s.reports[id] = &report{MaxVersion: state.CommandVersion, Quorum: true}
}

func (s *site) makeInvite(_ context.Context, _ int, role store.Role) (string, [32]byte, error) {
	hash := [32]byte{byte(len(s.invites) + 1)}
	s.invites = append(s.invites, hash)
	s.state.Do(&storepb.Command{Op: &storepb.Command_PutInvite{PutInvite: &storepb.PutInvite{SecretHash: hash[:], ExpiresTick: 1000, Role: uint32(role)}}})
	return "token", hash, nil
}

// join lets n4 in by an invite, under the name of n3.
func (s *site) join(invite int, voter bool) {
	s.state.Do(&storepb.Command{Op: &storepb.Command_ConsumeInvite{ConsumeInvite: &storepb.ConsumeInvite{SecretHash: s.invites[invite][:], Server: n4, Record: serverRecord(n4, "n3")}}})
	s.add(n4, voter)
}

// passMinute outlasts the invites.
func (s *site) passMinute() {
	s.state.Do(&storepb.Command{Op: &storepb.Command_Tick{Tick: &storepb.Tick{Ms: 60_000}}})
}

func (s *site) Configuration() cluster.Configuration {
	return cluster.Configuration{Servers: s.servers}
}
func (s *site) Leader() cluster.ServerID { return n2 }

func (s *site) Call(_ context.Context, to cluster.ServerID, method string, _ []byte) ([]byte, error) {
	if method == MethodFitness {
		return json.Marshal(s.fitness[string(to)])
	}
	if string(to) == s.older {
		return nil, *new(transport.RemoteError)
	}
	if r := s.reports[string(to)]; r != nil {
		return json.Marshal(r)
	}
	return nil, errors.New("connection refused")
}

func (s *site) Waits(context.Context) (map[cluster.ServerID]string, error) { return nil, nil }

func (s *site) Remove(_ context.Context, id cluster.ServerID) (membership.Progress, error) {
	s.servers = slices.DeleteFunc(s.servers, func(x cluster.Server) bool { return x.ID == id })
	return membership.Progress{Done: true}, nil
}

// do calls a method for a node. It must be refused with that text, or succeed if there is none.
func do[Res any](s *site, method func(context.Context, admin.NodeRequest) (Res, error), node, refusal string) Res {
	s.t.Helper()
	res, err := method(s.t.Context(), admin.NodeRequest{ID: node})
	if (err == nil) != (refusal == "") || err != nil && !strings.Contains(err.Error(), refusal) {
		s.t.Fatalf("%s: %v, want %q", node, err, refusal)
	}
	return res
}

// settles lets replacements go as far as they can, and demands so many members, and these drained.
func (s *site) settles(members int, drained ...cluster.ServerID) {
	s.t.Helper()
	for range 3 {
		if err := s.advanceAll(s.t.Context()); err != nil {
			s.t.Fatal(err)
		}
	}
	if len(s.servers) != members || !slices.Equal(s.Drained(), drained) {
		s.t.Fatalf("members %v, drained %v; want %d and %v", s.servers, s.Drained(), members, drained)
	}
}
