package site

import (
	"context"
	"encoding/json"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/internal/peercall"
	"github.com/quorumail/quorumail/store"
)

// The DNS plan depends on a store node's listeners and certificate. A witness or a replica has
// neither, so it asks a store node.
const (
	methodDNSPlan  = "dns/plan"
	methodDNSCheck = "dns/check"
	// dnsCallTimeout covers the lookups of a check.
	dnsCallTimeout = 30 * time.Second
)

// ServeDNSPlans answers the witnesses and replicas. Call it when the name server is open.
func (s *Site) ServeDNSPlans() {
	s.Cluster.Handle(methodDNSPlan, peercall.Serve(s.Planner.Records))
	s.Cluster.Handle(methodDNSCheck, peercall.Serve(s.Planner.Check))
}

// AskStoreNode implements dnsplan.Planner.AskStoreNode.
func (s *Site) AskStoreNode(ctx context.Context, check bool, req admin.DNSRequest, res any) bool {
	raw, err := json.Marshal(req)
	if err != nil || s.Replica.Role() == store.RoleStore {
		return false
	}
	method := methodDNSPlan
	if check {
		method = methodDNSCheck
	}
	ctx, cancel := context.WithTimeout(ctx, dnsCallTimeout)
	defer cancel()
	for _, peer := range s.Roster.StoreNodes() {
		if s.Roster.Alive(peer.ID) {
			if answer, err := s.Cluster.Call(ctx, peer.ID, method, raw); err == nil {
				return json.Unmarshal(answer, res) == nil
			}
		}
	}
	return false
}
