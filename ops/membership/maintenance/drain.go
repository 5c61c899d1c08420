package maintenance

import (
	"cmp"
	"context"
	"slices"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
)

// Drain has a node, by default this one, give its work to the others. It does not wait for that. store.ErrConflict: the cluster could not do without it.
func (s *Service) Drain(ctx context.Context, r admin.NodeRequest) (admin.Drain, error) {
	return s.setDrained(ctx, r, true)
}

// Undrain takes that back.
func (s *Service) Undrain(ctx context.Context, r admin.NodeRequest) (admin.Drain, error) {
	return s.setDrained(ctx, r, false)
}

func (s *Service) setDrained(ctx context.Context, r admin.NodeRequest, drained bool) (out admin.Drain, err error) {
	allowed := false
	err = s.changePlan(ctx, func(p *plan) error {
		all, err := s.askMembers(ctx)
		if err != nil {
			return err
		}
		m, err := all.find(cmp.Or(r.ID, s.cfg.Self))
		if err != nil {
			return err
		}
		// One that is drained already is checked, too: whoever asks is about to stop it. But what this call has written is not refused afterwards.
		if drained && !(allowed && p.drained(m.id)) {
			if err := mayDrain(m, all, p); err != nil {
				return err
			}
			allowed = true
		}
		p.Drained = slices.DeleteFunc(p.Drained, func(id string) bool { _, member := all.byID(id); return !member })
		if !drained {
			p.endConversion(m.id) // or a later drain would complete it
		}
		p.setDrained(m.id, drained)
		out = m.drainAmong(all, p)
		return nil
	})
	return out, err
}

// mayDrain counts drained nodes as gone, though they vote: they were drained to be stopped.
func mayDrain(m member, all members, p *plan) error {
	if m.older {
		return i18n.Errorf(store.ErrConflict, "node.drain-unsupported", "%s runs a version that does not support draining: stop it instead, and it hands over its work", m.name)
	}
	if m.role == store.RoleReplica {
		return nil
	}
	voters, left, missing := 0, 0, []i18n.Message(nil)
	for _, other := range all {
		if !other.voter {
			continue
		}
		switch voters++; {
		case other.id == m.id:
		case !other.alive:
			missing = append(missing, i18n.New("node.peer-unreachable", "%s is unreachable", other.name))
		case p.drained(other.id):
			missing = append(missing, i18n.New("node.peer-drained", "%[1]s is drained (quorumail undrain %[1]s)", other.name))
		case !other.ready():
			missing = append(missing, i18n.New("node.peer-not-ready", "%s is not ready (%s)", other.name, i18n.Recognize(other.NotReady)))
		default:
			left++
		}
	}
	switch {
	case 2*left > voters:
		return checkMailStaysReadable(m, all, p)
	case voters < 3:
		return i18n.Errorf(store.ErrConflict, "node.drain-too-few", "without %s the quorum would be lost: draining needs at least 3 voting nodes, and the cluster has %d", m.name, voters)
	}
	return i18n.Errorf(store.ErrConflict, "node.drain-loses-quorum", "without %s the quorum would be lost: %d of %d voting nodes would be left, because %s",
		m.name, left, voters, i18n.Join("; ", missing...))
}

// checkMailStaysReadable refuses to drain the last store node that can serve all mail. A quorum is
// not enough, because a witness holds only recent mail.
func checkMailStaysReadable(m member, all members, p *plan) error {
	if m.role != store.RoleStore || slices.ContainsFunc(all, func(other member) bool {
		return other.id != m.id && other.voter && other.serves() && !other.rebuilding && !p.drained(other.id)
	}) {
		return nil
	}
	return i18n.Errorf(store.ErrConflict, "node.drain-last-copy", "without %s no running store node would hold all mail: wait until another store node has copied it", m.name)
}

// drainAmong is drain for those who stop the node when it is done: another may have failed since it began.
func (m member) drainAmong(all members, p *plan) admin.Drain {
	d := m.drain(p.drained(m.id))
	if d.Drained && d.Done && mayDrain(m, all, p) != nil {
		d.Done, d.Waiting = false, i18n.Stored("node.vote-needed", "the cluster needs this node for its quorum: do not stop it")
	}
	return d
}

// drain is how far the member is with what the plan wants.
func (m member) drain(drained bool) admin.Drain {
	d := admin.Drain{Node: m.name, ID: m.id, Role: m.role.String(), Drained: drained, Leads: m.leads}
	if drained {
		d.StandsIn, d.SessionsEnded, d.Cut, d.QueueLeft = m.StandsIn, m.Ended.Sessions, m.Ended.Cut, m.QueueLeft
	}
	switch {
	case !m.alive:
		d.Waiting = i18n.Stored("node.unreachable", "the node is unreachable")
	case !drained:
		d.Waiting = m.NotReady
	case m.older:
		d.Waiting = i18n.Stored("node.version-cannot-drain", "the node's version does not support draining")
	case m.StandsIn:
		d.Waiting = i18n.Stored("node.standing-in", "the node is serving clients because no other node is")
	case !m.Resting && m.role != store.RoleStore:
		d.Waiting = i18n.Stored("node.drain-starting", "the node has not confirmed the drain yet")
	case !m.Resting:
		d.Waiting = i18n.Stored("node.clients-moving", "the node's clients are moving to the other nodes")
	case m.leads:
		d.Waiting = i18n.Stored("node.still-leader", "the node stays leader until another node has caught up")
	case m.QueueLeft > 0:
		d.Waiting = i18n.Stored("node.deliveries-left", "deliveries in progress: %d", m.QueueLeft)
	}
	d.Done = d.Waiting == ""
	return d
}
