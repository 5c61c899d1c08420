package site

import (
	"context"
	"encoding/json"
	"time"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/ops/admin"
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
	serveDNS(s.Cluster, methodDNSPlan, s.Planner.Records)
	serveDNS(s.Cluster, methodDNSCheck, s.Planner.Check)
}

func serveDNS[T any](c *cluster.Node, method string, f func(context.Context, admin.DNSRequest) (T, error)) {
	c.Handle(method, func(ctx context.Context, _ cluster.ServerID, raw []byte) ([]byte, error) {
		var req admin.DNSRequest
		if err := json.Unmarshal(raw, &req); err != nil {
			return nil, err
		}
		res, err := f(ctx, req)
		if err != nil {
			return nil, err
		}
		return json.Marshal(res)
	})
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
