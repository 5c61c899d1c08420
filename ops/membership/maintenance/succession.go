package maintenance

import (
	"context"
	"encoding/hex"
	"errors"
	"slices"
	"time"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/store"
)

const (
	advanceEvery = 500 * time.Millisecond
	advanceTime  = 30 * time.Second // bounds one step
	roomTime     = 20 * time.Second // less than a node that joins waits for its answer
)

// Run brings replacements and role changes forward until ctx ends. Every node does, for the leader may run a program that knows none.
func (s *Service) Run(ctx context.Context) error {
	for task.Tick(ctx, advanceEvery) {
		if err := s.advanceAll(ctx); err != nil {
			s.cfg.Logger.Debug("a node replacement or role change cannot proceed yet", "err", err)
		}
	}
	return nil
}

func (s *Service) advanceAll(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, advanceTime)
	defer cancel()
	p, _, err := s.readPlan()
	if p.conversionOf(s.cfg.Self) != nil {
		err = errors.Join(err, s.becomeWitness(ctx))
	}
	for _, r := range p.Replacements {
		if !r.Done {
			err = errors.Join(err, s.advance(ctx, r.OldID))
		}
	}
	return err
}

// advance takes the next step. The old node is touched only while the new one serves and votes, which it does only when it has every message.
func (s *Service) advance(ctx context.Context, oldID string) error {
	var remove bool
	err := s.changePlan(ctx, func(p *plan) error {
		remove = false
		all, err := s.members()
		r := p.replacementOf(oldID)
		if err != nil || r == nil || r.Done {
			return err
		}
		successor, joined := s.successor(*r, all)
		r.NewID, r.New = successor.id, successor.name // the state forgets who used an invite when that expires
		if !joined && !s.expected(*r) {
			p.forget(oldID)
			return nil
		}
		if !joined {
			p.recall(r)
		}
		if !successor.voter && successor.role != store.RoleReplica || p.drained(successor.id) {
			return nil
		}
		if all, err = s.askMembers(ctx); err != nil {
			return err
		}
		if successor, _ = all.byID(successor.id); !successor.complete() || !successor.ready() {
			return nil
		}
		old, member := all.byID(oldID)
		r.Drains = member && (r.Drains || !p.drained(oldID))
		p.setDrained(oldID, member)
		if remove = member && !old.busy(); !member {
			err = s.revoke(ctx, r.Invites)
			r.Done, r.DoneTick, r.Invites = true, s.ticksMs(), nil
		}
		return err
	})
	if err == nil && remove {
		_, err = s.cfg.Membership.Remove(ctx, cluster.ServerID(oldID))
	}
	return err
}

// busy tells whether a member has work that it can still hand over.
func (m member) busy() bool { return m.Quorum && !m.drain(true).Done }

// successor is the member that came by one of the invites.
func (s *Service) successor(r replacement, all members) (member, bool) {
	if m, ok := all.byID(r.NewID); ok {
		return m, true
	}
	usedBy, _ := s.invitesOf(r)
	for _, m := range all {
		if slices.Contains(usedBy, m.id) {
			return m, true
		}
	}
	return member{}, false
}

// expected tells whether a node can still come by one of the invites.
func (s *Service) expected(r replacement) bool {
	usedBy, open := s.invitesOf(r)
	return open || len(usedBy) > 0
}

// invitesOf tells who has used those invites that are still good, and whether one is unused. What cannot be read counts as unused, which has no consequences.
func (s *Service) invitesOf(r replacement) (usedBy []string, open bool) {
	v := s.cfg.Store.View()
	defer v.Close()
	servers, err := v.Servers()
	if err != nil {
		return nil, true
	}
	for _, text := range r.Invites {
		var hash [32]byte
		raw, _ := hex.DecodeString(text) // a damaged one is that of no invite
		copy(hash[:], raw)
		if anybody, err := v.InviteServes(hash, "anybody"); anybody || err != nil {
			open = true
			continue
		}
		for _, server := range servers {
			if used, err := v.InviteServes(hash, server.Id); used && err == nil {
				usedBy = append(usedBy, server.Id)
			}
		}
	}
	return usedBy, open
}

// Replaces tells whose place a node takes that joins by an invite, "" for nobody's. It may have that one's name and, after MakeRoom, its address.
func (s *Service) Replaces(ctx context.Context, invite [32]byte, address string) (cluster.ServerID, error) {
	p, _, err := s.readPlan()
	i := slices.IndexFunc(p.Replacements, func(r replacement) bool { return slices.Contains(r.Invites, hex.EncodeToString(invite[:])) })
	if i < 0 {
		return "", err
	}
	all, err := s.askMembers(ctx)
	old, _ := all.byID(p.Replacements[i].OldID)
	if old.alive && old.address == address {
		return "", store.Errorf(store.ErrConflict, "%s is still running at %s: stop it, or give the new node a different address", old.name, address)
	}
	return cluster.ServerID(old.id), err
}

// ErrStillChecking is a store.ErrUnavailable of MakeRoom after which the caller should ask again.
var ErrStillChecking = store.Errorf(store.ErrUnavailable, "the nodes are still checking that they hold all mail")

// MakeRoom removes the member that Replaces has named, if it has the address: two cannot have the same. That costs no safety, for a node that does
// not answer adds to no majority, and the removal waits until the others hold every message. store.ErrUnavailable: that takes longer.
func (s *Service) MakeRoom(ctx context.Context, replaced cluster.ServerID, address string) error {
	all, err := s.members()
	old, member := all.byID(string(replaced))
	if !member || old.address != address {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, roomTime)
	defer cancel()
	for {
		removal, err := s.cfg.Membership.Remove(ctx, replaced)
		if err != nil || removal.Done {
			return err
		}
		if task.Sleep(ctx, advanceEvery) {
			continue
		}
		class := store.ErrUnavailable
		if removal.Checking {
			class = ErrStillChecking
		}
		return store.Errorf(class, "%s had this address and must be removed first (%s)", old.name, removal.Waiting)
	}
}
