package maintenance

import (
	"cmp"
	"context"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// replacement is the wish that whoever joins by one of some invites takes the place of a member.
type replacement struct {
	OldID    string     `json:"old_id"`
	Old      string     `json:"old"`
	Role     store.Role `json:"role,omitempty"`    // of both nodes
	Invites  []string   `json:"invites,omitempty"` // their hashes; a token is stored nowhere, so each run of the command makes another
	NewID    string     `json:"new_id,omitempty"`
	New      string     `json:"new,omitempty"`
	Done     bool       `json:"done,omitempty"`
	DoneTick uint64     `json:"done_tick,omitempty"`
	Drains   bool       `json:"drains,omitempty"` // the old node is drained for this, not by an administrator
}

const (
	inviteMinutes  = 60
	replaceMinutes = 24 * 60 // a machine may have to be set up first
	maxInvites     = 8       // of one replacement; older ones are revoked
	maxRemembered  = 8       // replacements; beyond it those that are done are forgotten
)

// replacementOf takes the old node's id.
func (p *plan) replacementOf(id string) *replacement {
	if i := slices.IndexFunc(p.Replacements, func(r replacement) bool { return r.OldID == id }); i >= 0 {
		return &p.Replacements[i]
	}
	return nil
}

// recall lets the old node serve again, if it rests only for its successor.
func (p *plan) recall(r *replacement) {
	if r.Drains {
		r.Drains = false
		p.setDrained(r.OldID, false)
	}
}

func (p *plan) forget(id string) {
	p.recall(p.replacementOf(id))
	p.Replacements = slices.DeleteFunc(p.Replacements, func(r replacement) bool { return r.OldID == id })
}

// named finds the latest replacement of a node that is done, or is not.
func (p *plan) named(text string, done bool) (replacement, bool) {
	for _, r := range slices.Backward(p.Replacements) {
		if r.Done == done && (r.OldID == text || strings.EqualFold(r.Old, text)) {
			return r, true
		}
	}
	return replacement{}, false
}

// Invite makes an invite for one more store node.
func (s *Service) Invite(ctx context.Context, _ admin.Empty) (admin.InviteResponse, error) {
	return s.inviteNode(ctx, admin.NodeInviteRequest{})
}

func (s *Service) inviteNode(ctx context.Context, req admin.NodeInviteRequest) (admin.InviteResponse, error) {
	role, err := store.ParseRole(cmp.Or(req.Role, store.RoleStore.String()))
	if err != nil {
		return admin.InviteResponse{}, err
	}
	token, _, err := s.invite(ctx, inviteMinutes, role)
	return admin.InviteResponse{Token: token}, err
}

func (s *Service) invite(ctx context.Context, minutes int, role store.Role) (token, hash string, err error) {
	if admin.CallerOf(ctx).Via == admin.ViaToken {
		return "", "", i18n.Errorf(store.ErrDenied, "node.invite-needs-person", "an API token cannot create a join token, because a new node receives all mail and keys: log in as an administrator")
	}
	token, sum, err := s.cfg.InviteAs(ctx, minutes, role)
	return token, hex.EncodeToString(sum[:]), err
}

// Replace begins a replacement, or tells how far it is. Until a new node has joined, each call makes an invite, and all of them serve.
func (s *Service) Replace(ctx context.Context, req admin.NodeRequest) (admin.Replacement, error) {
	if err := s.catchUp(ctx); err != nil {
		return admin.Replacement{}, err
	}
	all, err := s.askMembers(ctx)
	if err != nil {
		return admin.Replacement{}, err
	}
	r, err := s.meant(req.ID, all)
	if err != nil {
		return admin.Replacement{}, err
	}
	out := s.progress(ctx, r, all)
	if out.Step != admin.StepInvited {
		return out, nil
	}
	token, hash, err := s.invite(ctx, replaceMinutes, r.Role)
	if err != nil {
		return out, err
	}
	out.Token = token
	return out, s.changePlan(ctx, func(p *plan) error { return s.revoke(ctx, p.addInvite(r, hash)) })
}

// meant is the replacement that a name stands for. One under way comes first, for the new node may have the same name. So does one
// that was done within a day, while that namesake lives: who runs the command again does not want a second replacement.
func (s *Service) meant(text string, all members) (replacement, error) {
	p, _, err := s.readPlan()
	if r, ok := p.named(text, false); ok || err != nil {
		return r, err
	}
	m, err := all.find(text)
	if p.conversionOf(m.id) != nil {
		return replacement{}, i18n.Errorf(store.ErrConflict, "node.role-changing", "%[1]s is becoming a witness: wait for that, or cancel it with quorumail undrain %[1]s", m.name)
	}
	if r, ok := p.named(text, true); ok && (err != nil || m.id == r.NewID && m.alive && s.ticksMs()-r.DoneTick < replaceMinutes*60_000) {
		return r, nil
	}
	return replacement{OldID: m.id, Old: m.name, Role: m.role}, err
}

// ticksMs is the cluster's replicated time.
func (s *Service) ticksMs() uint64 {
	v := s.cfg.Store.View()
	defer v.Close()
	record, _ := v.Cluster() // without it a replacement seems long ago, which costs an invite at most
	return record.GetTicksMs()
}

// addInvite returns the invites that had to make room.
func (p *plan) addInvite(to replacement, hash string) (dropped []string) {
	if p.replacementOf(to.OldID) == nil {
		if len(p.Replacements) >= maxRemembered {
			p.Replacements = slices.DeleteFunc(p.Replacements, func(r replacement) bool { return r.Done })
		}
		p.Replacements = append(p.Replacements, to)
	}
	if r := p.replacementOf(to.OldID); !slices.Contains(r.Invites, hash) {
		over := max(len(r.Invites)+1-maxInvites, 0)
		dropped, r.Invites = r.Invites[:over], append(r.Invites[over:], hash)
	}
	return dropped
}

// revoke lets unused invites expire, by a command that older programs know. It comes before the plan forgets them, so a crash leaves none behind.
func (s *Service) revoke(ctx context.Context, invites []string) error {
	for _, text := range invites {
		if _, open := s.invitesOf(replacement{Invites: []string{text}}); !open {
			continue
		}
		hash, _ := hex.DecodeString(text) // a damaged one is not open
		if _, err := s.cfg.Store.Propose(ctx, func(c *storepb.Command) {
			c.Op = &storepb.Command_PutInvite{PutInvite: &storepb.PutInvite{SecretHash: hash, ExpiresTick: 0}}
		}); err != nil {
			return fmt.Errorf("revoke a join token: %w", err)
		}
	}
	return nil
}

// CancelReplacement keeps the old node, and revokes the invites. A new node that has used one already is one more member.
func (s *Service) CancelReplacement(ctx context.Context, req admin.NodeRequest) (out admin.Replacement, err error) {
	err = s.changePlan(ctx, func(p *plan) error {
		r, ok := p.named(req.ID, false)
		if !ok {
			return nil
		}
		all, err := s.askMembers(ctx)
		if err != nil {
			return err
		}
		if out = s.progress(ctx, r, all); out.Step == admin.StepRemoving {
			return i18n.Errorf(store.ErrConflict, "node.replace-too-late", "it is too late to cancel the replacement: %s is being removed", r.Old)
		}
		out.Step, out.Waiting = admin.StepCancelled, ""
		p.forget(r.OldID)
		return s.revoke(ctx, r.Invites)
	})
	if err == nil && out.Step == "" {
		err = i18n.Errorf(store.ErrNotFound, "node.not-being-replaced", "no node %q is being replaced", req.ID)
	}
	return out, err
}

func (s *Service) progress(ctx context.Context, r replacement, all members) admin.Replacement {
	out := admin.Replacement{Step: admin.StepInvited, Old: r.Old, OldID: r.OldID, Role: r.Role.String()}
	if r.Done {
		out.Step, out.New, out.NewID = admin.StepDone, r.New, r.NewID
		return out
	}
	waits, _ := s.cfg.Membership.Waits(ctx) // without a leader the step is told without its reason
	out.Waiting = waits[cluster.ServerID(r.OldID)]
	successor, joined := s.successor(r, all)
	if !joined {
		return out
	}
	out.Step, out.New, out.NewID = admin.StepCopying, successor.name, successor.id
	switch old, _ := all.byID(r.OldID); {
	case !successor.alive:
		out.Waiting = i18n.Stored("node.successor-unreachable", "the new node is unreachable; if it is lost, run: quorumail node remove %s", successor.id)
	case successor.Transfer != nil:
		out.Waiting = successor.Transfer.String()
	case successor.Copying:
		out.Waiting = i18n.Stored("node.copying-mail", "the node is copying mail from the store nodes")
	case !successor.complete():
		out.Waiting = waits[cluster.ServerID(successor.id)]
	case !successor.ready():
		out.Waiting = successor.NotReady
	case old.busy():
		out.Step, out.Waiting = admin.StepRemoving, old.drain(true).Waiting
	default:
		out.Step = admin.StepRemoving
	}
	return out
}
