package tier

import (
	"context"
	"errors"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/health"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/storepb"
)

// A finding needs so many failures in a row, so that a restart of the object store alerts nobody.
const (
	unreachableAfter = 2
	failingAfter     = 5
)

// Status describes the tier. Without a quorum it shows this node's copy of the state.
func (s *Service) Status(ctx context.Context, _ admin.Empty) (admin.Tier, error) {
	_ = record.BarrierWithin(ctx, reportTimeout, s.cfg.Replica)
	t, owned, err := s.local()
	if err != nil {
		return admin.Tier{}, err
	}
	age, ok := s.cfg.Lookup(config.TierAge.Name)
	if !ok {
		age = config.TierAge.Default
	}
	sum := t.Totals
	out := admin.Tier{State: stateOf(t, owned), Location: t.Target.GetLocation(), Age: age, HighWater: config.TierHighWater.From(s.cfg.Lookup),
		Messages: sum.LiveBodies, Bytes: sum.LiveBytes, Objects: sum.Packs, ObjectBytes: sum.SizeBytes, DamagedObjects: sum.DamagedPacks,
		DamagedMessages: sum.DamagedBodies, Nodes: []admin.TierNode{}, Findings: append([]health.Finding{}, s.Findings()...)}
	if t.Target == nil {
		return out, nil
	}
	for _, a := range s.askAll(ctx, request{Op: opReport}, reportTimeout, store.RoleStore, store.RoleReplica) {
		if a.err != nil {
			a.Error = i18n.Stored("tier.node-silent", "the node is down or did not respond")
		}
		out.Nodes = append(out.Nodes, admin.TierNode{Name: a.name, Error: a.Error, Waiting: a.Waiting, UsedBytes: a.UsedBytes, TotalBytes: a.TotalBytes})
	}
	return out, nil
}

func stateOf(t *storepb.Tier, owned bool) string {
	switch {
	case t.Target == nil:
		return admin.TierOff
	case t.Target.Recalling:
		return admin.TierRecalling
	case !owned:
		return admin.TierReadOnly
	}
	return admin.TierOn
}

// Findings returns the problems with the tier, as this node sees them.
func (s *Service) Findings() (found []health.Finding) {
	t, owned, err := s.local()
	if err != nil || t.Target == nil {
		return nil // other findings report a state that cannot be read
	}
	if n := t.Totals.DamagedPacks; n > 0 {
		found = append(found, health.NewFinding(health.Warning, "tier.damaged", "",
			i18n.New("tier.damaged", "the object store has missing or damaged objects (objects: %d, messages in them: %d)", n, t.Totals.DamagedBodies),
			i18n.New("tier.damaged-remedy", "they are repaired automatically from the newest backup; if this lasts, run `quorumail tier repair`, with `--from` for another backup")))
	}
	if s.expiring.Load() {
		found = append(found, health.NewFinding(health.Critical, "tier.expiring", "", i18n.FromError(errExpiring),
			i18n.New("tier.expiring-remedy", "remove the rule, and then run `quorumail tier set` again and `quorumail tier repair`")))
	}
	probe := s.probes.failure(unreachableAfter)
	switch {
	case (!owned || errors.Is(probe, errNotOwner)) && !t.Target.Recalling:
		found = append(found, health.NewFinding(health.Warning, "tier.not-adopted", "",
			i18n.New("tier.not-adopted", "no more mail moves to the object store, because %s belongs to another cluster", t.Target.Location),
			i18n.New("tier.not-adopted-remedy", "if that cluster is gone and its mail has been merged, run `quorumail tier adopt`; otherwise run `quorumail tier off`")))
	case probe == nil:
		found = append(found, s.workFindings()...)
	}
	if probe != nil && !errors.Is(probe, errNotOwner) {
		found = append(found, s.unreachableFinding(probe))
	}
	return found
}

func (s *Service) unreachableFinding(err error) health.Finding {
	remedy := i18n.New("tier.unreachable-remedy", "check the object store and the network; to change the credentials, run `quorumail tier set` again")
	if errors.Is(err, errNoLabel) {
		remedy = i18n.New("tier.no-label-remedy", "bring the bucket's content back; if it is lost, run `quorumail tier adopt` to repair it from the backup")
	}
	return health.NewFinding(health.Warning, "tier.unreachable", s.cfg.Name,
		i18n.New("tier.unreachable", "%s cannot read old mail from the object store: %s", s.cfg.Name, i18n.FromError(err)), remedy)
}

func (s *Service) workFindings() []health.Finding {
	err := s.work.failure(failingAfter)
	if _, waiting := errors.AsType[waitError](err); err == nil || waiting {
		return nil
	}
	return []health.Finding{health.NewFinding(health.Warning, "tier.failing", "",
		i18n.New("tier.failing", "moving mail to or from the object store keeps failing: %s", i18n.FromError(err)),
		i18n.New("tier.failing-remedy", "see `quorumail tier status`; the work continues automatically once the cause is fixed"))}
}
