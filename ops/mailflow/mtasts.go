package mailflow

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/queue"
	"github.com/quorumail/quorumail/queue/route/dns"
	"github.com/quorumail/quorumail/queue/route/tlspolicy"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// policiesInterval is how often the leader refreshes the cached MTA-STS policies.
const policiesInterval = 30 * time.Minute

// protection applies the TLS policies of remote domains: DANE and MTA-STS.
func (f *Flow) protection(resolver dns.Resolver) *queue.Protection {
	return &queue.Protection{Resolver: resolver, Policy: f.sts.Policy, STS: f.mtaSTS, Observe: f.Reporter.ObserveSession,
		DANE: func() bool { return config.DeliveryDANE.From(f.Directory.Lookup) }}
}

func (f *Flow) mtaSTS() bool { return config.DeliveryMTASTS.From(f.Directory.Lookup) }

// RunPolicyRefresh refreshes and expires the cached MTA-STS policies on the leader, until ctx ends.
func (f *Flow) RunPolicyRefresh(ctx context.Context) error {
	task.OnLeader(ctx, policiesInterval, f.Cluster.IsLeader, func(ctx context.Context) error { return f.sts.Tend(ctx, f.mtaSTS()) },
		func(err error) { f.Logger.Warn("failed to refresh the MTA-STS policies", "pkg", "node", "err", err) })
	return nil
}

// policyStore caches MTA-STS policies in the replicated state. If each node knew only the policies it
// had fetched, an attacker who blocks the fetch could make the other nodes send without TLS. They
// are stored unencrypted among the secrets, which needs no table or commands of their own.
type policyStore struct{ store policyReplica }

// policyReplica is the part of *replica.Replica that policyStore uses.
type policyReplica interface {
	Propose(ctx context.Context, fill func(*storepb.Command)) (*storepb.Result, error)
	View() *state.View
}

const policyPrefix = "mta-sts/"

// Load implements tlspolicy.Store.
func (s policyStore) Load(_ context.Context, domain string) (tlspolicy.Kept, bool, error) {
	v := s.store.View()
	defer v.Close()
	return loadPolicy(v, policyPrefix+domain)
}

// loadPolicy reads a policy. One that cannot be decoded counts as not found, and is fetched again.
func loadPolicy(v *state.View, name string) (p tlspolicy.Kept, found bool, err error) {
	raw, err := v.Secret(name)
	if errors.Is(err, store.ErrNotFound) {
		return p, false, nil
	}
	if err != nil {
		return p, false, fmt.Errorf("read %s: %w", name, err)
	}
	if json.Unmarshal(raw, &p) != nil {
		return tlspolicy.Kept{}, false, nil
	}
	return p, true, nil
}

// Save implements tlspolicy.Store.
func (s policyStore) Save(ctx context.Context, domain string, p tlspolicy.Kept) error {
	raw, err := json.Marshal(p)
	if err != nil {
		return fmt.Errorf("write the policy of %s: %w", domain, err)
	}
	return s.propose(ctx, &storepb.Command{Op: &storepb.Command_PutSecret{PutSecret: &storepb.PutSecret{Name: policyPrefix + domain, Value: raw}}})
}

// List implements tlspolicy.Store.
func (s policyStore) List(context.Context) (map[string]tlspolicy.Kept, error) {
	v := s.store.View()
	defer v.Close()
	names, err := v.SecretNames(policyPrefix)
	if err != nil {
		return nil, fmt.Errorf("list the policies: %w", err)
	}
	list := make(map[string]tlspolicy.Kept, len(names))
	for _, name := range names {
		p, _, err := loadPolicy(v, name)
		if err != nil {
			return nil, err
		}
		list[name[len(policyPrefix):]] = p
	}
	return list, nil
}

// Remove implements tlspolicy.Store.
func (s policyStore) Remove(ctx context.Context, domain string) error {
	return s.propose(ctx, &storepb.Command{Op: &storepb.Command_RemoveSecret{RemoveSecret: &storepb.RemoveSecret{Name: policyPrefix + domain}}})
}

// policyTimeout bounds a write to the cache, because mail waits for it.
const policyTimeout = 10 * time.Second

func (s policyStore) propose(ctx context.Context, c *storepb.Command) error {
	ctx, cancel := context.WithTimeout(ctx, policyTimeout)
	defer cancel()
	_, err := s.store.Propose(ctx, func(to *storepb.Command) { to.Op = c.Op })
	return err
}
