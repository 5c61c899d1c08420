package join

import (
	"slices"
	"testing"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/ops/config"
)

func TestTokenHasTheInvitingNodesNewAddress(t *testing.T) {
	s := &Server{ID: "a", Node: &config.Config{Cluster: config.Cluster{Advertise: "192.0.2.9:7400"}}}
	recorded := []cluster.Server{{ID: "a", Address: "192.0.2.1:7400"}, {ID: "b", Address: "192.0.2.2:7400"}}
	want := []cluster.Server{{ID: "a", Address: "192.0.2.9:7400"}, recorded[1]}
	if got := s.withOwnAddress(recorded); !slices.Equal(got, want) || recorded[0].Address != "192.0.2.1:7400" {
		t.Errorf("got %v from %v", got, recorded)
	}
}
