package gateway

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/quorumail/quorumail/cluster/transport"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
)

// Invite lets one front end join with the secret of this hash. The hash is stored as a record, so
// no version can mistake it for the join token of a store node.
func (g *Gateway) Invite(ctx context.Context, hash [32]byte, valid time.Duration) error {
	return g.propose(ctx, invites.Put(record.Site, string(hash[:]), struct{}{}).ExpireAfter(valid))
}

// refusal is an error that asking again does not change.
type refusal string

func (r refusal) Error() string { return string(r) }

func (g *Gateway) join(ctx context.Context, c transport.Conn, raw []byte) (JoinAnswer, error) {
	var r JoinRequest
	if err := json.Unmarshal(raw, &r); err != nil {
		return JoinAnswer{}, fmt.Errorf("read the request: %w", err)
	}
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	answer := JoinAnswer{Now: g.cfg.Now()}
	var refused refusal
	err := g.admit(ctx, c, r)
	if errors.As(err, &refused) {
		g.cfg.Logger.Info("rejected a front end's request to join", "conn", c.RemoteAddr().String(), "err", err)
		answer.Refusal = string(refused)
		return answer, nil
	}
	if known, found := g.recordOf(c.From); err == nil && found {
		answer.News, err = g.news(known)
	}
	return answer, err
}

func (g *Gateway) admit(ctx context.Context, c transport.Conn, r JoinRequest) error {
	if _, again := g.recordOf(c.From); again {
		return nil
	}
	hash := sha256.Sum256([]byte(r.Secret))
	// Anybody can ask, and must not be able to keep the leader busy.
	if invite, err := invites.Local(g.cfg.Store, record.Site, string(hash[:])); err == nil && !invite.Exists() && !g.cfg.MayTry(c.RemoteAddr()) {
		return errors.New("too many attempts to join with an unknown token: try again in a minute")
	}
	if err := g.cfg.Store.ReadBarrier(ctx); err != nil {
		return fmt.Errorf("the cluster has no quorum: %w", err)
	}
	invite, err := invites.Local(g.cfg.Store, record.Site, string(hash[:]))
	if err = errors.Join(err, g.load()); err != nil {
		return err
	}
	if _, again := g.recordOf(c.From); again {
		return nil // another node let it in, and the answer was lost
	}
	if !invite.Exists() {
		return refusal(`the join token is unknown, used, expired or not for a front end: create one with "quorumail invite --frontend"`)
	}
	changes, err := g.makePlace(c.From, r)
	if err != nil || r.Look {
		return err
	}
	if err := g.propose(ctx, append(changes, invites.Delete(record.Site, invite.Key).IfRevision(invite.Revision))...); err != nil {
		return err
	}
	g.cfg.Logger.Info("a front end joined the cluster", "node", r.Name, "id", c.From[:idLength])
	return nil
}

// makePlace gives the changes that enter a newcomer. It replaces a front end of its name that is gone.
func (g *Gateway) makePlace(key string, r JoinRequest) (changes []record.Change, err error) {
	if err := config.CheckNames(r.Name, r.Hostname); err != nil {
		return nil, refusal(err.Error())
	}
	hostname, err := smtp.ASCIIDomain(r.Hostname)
	if err != nil || transport.NamesNode(hostname) {
		return nil, refusal(fmt.Sprintf("%q is not a valid hostname for a front end", r.Hostname))
	}
	if err := g.cfg.NameFree(r.Name); errors.Is(err, store.ErrConflict) {
		return nil, refusal(err.Error())
	} else if err != nil {
		return nil, err
	}
	newcomer := registration{Name: r.Name, Hostname: hostname, Written: g.cfg.Now()}
	switch former, present := g.find(r.Name); {
	case present:
		return nil, refusal(fmt.Sprintf("the name %[1]s belongs to a running front end: give this one a different name, or remove the other first (quorumail node remove %[1]s)", r.Name))
	case former != "":
		// Until it is ready and tells its own face, the DNS stays as it is, and does not turn to the store nodes.
		old, _ := g.recordOf(former)
		newcomer.Face = old.Face
		changes = append(changes, registrations.Delete(record.Site, former))
	case len(g.List()) >= maxFronts:
		return nil, refusal(fmt.Sprintf("the cluster already has the maximum of %d front ends: remove one first", maxFronts))
	}
	return append(changes, registrations.Put(record.Site, key, newcomer).IfRevision(0)), nil
}
