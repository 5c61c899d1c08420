package maintenance

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// plan is what administrators want of the members.
type plan struct {
	Generation   uint64        `json:"generation"`
	Drained      []string      `json:"drained,omitempty"` // ids
	Replacements []replacement `json:"replacements,omitempty"`
	Conversions  []conversion  `json:"conversions,omitempty"`
}

// planPrefix and a generation name a plan among the state's secrets. It is no secret, but clusters of every version have that table, and plans
// matter most during an upgrade. A name can be created only once, so of two nodes that change the same generation one fails (ADR 0119).
const planPrefix = "maintenance/"

// maxPlanTries bounds how often a change is made anew because another came first.
const maxPlanTries = 10

func (p *plan) drained(id string) bool { return slices.Contains(p.Drained, id) }

func (p *plan) setDrained(id string, drained bool) {
	if !drained {
		p.Drained = slices.DeleteFunc(p.Drained, func(other string) bool { return other == id })
	} else if !p.drained(id) {
		p.Drained = append(p.Drained, id)
	}
}

// readPlan returns the newest plan, and the names of those before it.
func (s *Service) readPlan() (p plan, outdated []string, err error) {
	v := s.cfg.Store.View()
	defer v.Close()
	names, err := v.SecretNames(planPrefix)
	if err != nil || len(names) == 0 {
		return p, nil, err
	}
	raw, err := v.Secret(names[len(names)-1])
	if err == nil {
		err = json.Unmarshal(raw, &p)
	}
	if err != nil {
		return p, nil, fmt.Errorf("read the maintenance plan: %w", err)
	}
	return p, names[:len(names)-1], nil
}

// changePlan applies change to the newest plan until that changes nothing any more. Success of the write is not enough: a slow writer may have
// created a generation that was long outdated and removed.
func (s *Service) changePlan(ctx context.Context, change func(*plan) error) error {
	if err := s.catchUp(ctx); err != nil {
		return err
	}
	for range maxPlanTries {
		p, outdated, err := s.readPlan()
		if err != nil {
			return err
		}
		before := p.encode()
		if err := change(&p); err != nil {
			return err
		}
		if bytes.Equal(before, p.encode()) {
			s.removePlans(ctx, outdated)
			return nil
		}
		p.Generation++
		_, err = s.cfg.Store.Propose(ctx, func(c *storepb.Command) {
			c.Op = &storepb.Command_PutSecret{PutSecret: &storepb.PutSecret{Name: fmt.Sprintf("%s%020d", planPrefix, p.Generation), Value: p.encode(), Create: true}}
		})
		if err != nil && !errors.Is(err, store.ErrExists) {
			return fmt.Errorf("write the maintenance plan: %w", err)
		}
	}
	return i18n.Errorf(store.ErrUnavailable, "node.plan-contended", "too many concurrent changes to drains and replacements: try again")
}

func (p *plan) encode() []byte {
	raw, _ := json.Marshal(p) // strings and numbers cannot fail
	return raw
}

// removePlans may fail: the next change removes what is left.
func (s *Service) removePlans(ctx context.Context, names []string) {
	for _, name := range names {
		if _, err := s.cfg.Store.Propose(ctx, func(c *storepb.Command) {
			c.Op = &storepb.Command_RemoveSecret{RemoveSecret: &storepb.RemoveSecret{Name: name}}
		}); err != nil {
			s.cfg.Logger.Debug("failed to remove an outdated maintenance plan", "err", err)
			return
		}
	}
}
