package maintenance

import (
	"context"
	"encoding/json"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/store"
)

// MethodFitness is the call between nodes that returns a Fitness as JSON.
const MethodFitness = "maintenance/fitness"

// Fitness tells whether a node could restart in another role. A voter that cannot start again would
// count against the quorum, so this is asked before the role changes.
type Fitness struct {
	Obstacle   string `json:"obstacle"`    // why it could not start, such as a port that is in use
	BodyBytes  int64  `json:"body_bytes"`  // of the message bodies that it holds
	SpareBytes int64  `json:"spare_bytes"` // free disk space above what a store node needs to accept mail
}

// checkFitness refuses if a member could not start in a role, or has no room for the mail.
func (s *Service) checkFitness(ctx context.Context, m member, role store.Role, all members) error {
	own, err := s.fitnessOf(ctx, m)
	switch {
	case err != nil:
		return err
	case own.Obstacle != "":
		return i18n.Errorf(store.ErrConflict, "node.role-unfit", "%s could not restart in its new role: %s", m.name, own.Obstacle)
	case role != store.RoleStore:
		return nil
	}
	var needed int64
	for _, other := range all {
		if other.alive && other.role == store.RoleStore {
			f, err := s.fitnessOf(ctx, other)
			if err != nil {
				return err
			}
			needed = max(needed, f.BodyBytes-own.BodyBytes)
		}
	}
	if short := needed - own.SpareBytes; short > 0 {
		return i18n.Errorf(store.ErrConflict, "node.role-no-room", "%s has too little disk space to be a store node: all mail and limits.min_free_disk need %d MiB more", m.name, short>>20+1)
	}
	return nil
}

func (s *Service) fitnessOf(ctx context.Context, m member) (f Fitness, err error) {
	ctx, cancel := context.WithTimeout(ctx, answerTime)
	defer cancel()
	raw, err := s.cfg.Cluster.Call(ctx, cluster.ServerID(m.id), MethodFitness, nil)
	if err == nil {
		err = json.Unmarshal(raw, &f)
	}
	if err != nil {
		return f, i18n.Errorf(store.ErrUnavailable, "node.role-no-answer", "nothing was changed, because %s did not report its disk space: %v", m.name, err)
	}
	return f, nil
}
