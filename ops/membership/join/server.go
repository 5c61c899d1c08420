package join

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/cluster/transport"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/membership/maintenance"
	"github.com/quorumail/quorumail/ops/node/machine"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/replica"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// Server is the cluster's side of the protocol. All exported fields are required.
type Server struct {
	ID          cluster.ServerID // of this node
	Node        *config.Config
	Version     string // of this binary
	Replica     *replica.Replica
	Cluster     *cluster.Node
	Maintenance *maintenance.Service
	// Authority returns the cluster's CA and the trusted roots. WaitAuthority waits until there is a CA.
	Authority     func() (*transport.CA, []byte, error)
	WaitAuthority func(context.Context) (*transport.CA, error)
	SecretsKey    func() []byte
	// InviteFrontEnd stores the hash of a front end's token.
	InviteFrontEnd func(ctx context.Context, hash [32]byte, valid time.Duration) error
	// VotersDown returns the names of the unreachable voters, except one.
	VotersDown func(ctx context.Context, except cluster.ServerID) []string
	Limiter    *Limiter
	Now        func() time.Time // the time of most members
	Logger     *slog.Logger

	admitting sync.Mutex // held from checking a new node's name until it is a member
}

// Admit answers a node that asks to join. It implements cluster.Config.Join.
func (s *Server) Admit(ctx context.Context, from net.Addr, raw []byte) ([]byte, error) {
	var r request
	if err := json.Unmarshal(raw, &r); err != nil {
		return nil, fmt.Errorf("read the request: %w", err)
	}
	res, err := s.admit(ctx, from, r)
	if err != nil {
		if !errors.Is(err, errTooManyTries) {
			s.Logger.Info("rejected a node's request to join", "pkg", "node", "node", r.ID, "name", r.Name, "address", r.Address, "err", err)
		}
		res = response{Error: err.Error(), Final: errors.Is(err, store.ErrDenied) || errors.Is(err, store.ErrConflict) || errors.Is(err, store.ErrInvalid)}
		res.Busy = errors.Is(err, maintenance.ErrStillChecking)
	}
	res.Now = s.Now()
	return json.Marshal(res)
}

func (s *Server) admit(ctx context.Context, from net.Addr, r request) (response, error) {
	hash := sha256.Sum256([]byte(r.Secret))
	if err := s.checkToken(ctx, from, hash, r.ID); err != nil {
		return response{}, err
	}
	if r.Look {
		return s.answerLook(ctx, r)
	}
	incarnation, err := r.validate()
	if err != nil {
		return response{}, err
	}
	s.admitting.Lock()
	defer s.admitting.Unlock()
	replaced, err := s.checkPlace(ctx, r)
	if err != nil {
		return response{}, err
	}
	if err := s.Maintenance.MakeRoom(ctx, replaced, r.Address); err != nil {
		return response{}, err
	}
	record := &storepb.Server{Id: r.ID, Name: r.Name, Address: r.Address, DataIncarnation: incarnation, MaxVersion: r.MaxVersion}
	if _, err := s.Replica.Propose(ctx, func(c *storepb.Command) {
		c.Op = &storepb.Command_ConsumeInvite{ConsumeInvite: &storepb.ConsumeInvite{SecretHash: hash[:], Server: r.ID, Record: record}}
	}); err != nil {
		return response{}, err
	}
	if r.Ready {
		return response{}, s.Cluster.AddNonvoter(ctx, cluster.ServerID(r.ID), r.Address)
	}
	ca, roots, err := s.Authority()
	if err != nil {
		return response{}, err
	}
	cert, err := ca.SignNode(r.CSR, r.ID)
	if err != nil {
		return response{}, fmt.Errorf("%w: %w", store.ErrInvalid, err)
	}
	return response{Cert: cert, CA: roots, Secrets: s.SecretsKey()}, nil
}

// checkToken reads the local state before anything is proposed: anyone can ask to join, and must
// not be able to fill the log. An unknown token may be new, so the node catches up with the leader
// and reads again. The Limiter bounds how often a network can cause that.
func (s *Server) checkToken(ctx context.Context, from net.Addr, hash [32]byte, server string) error {
	good, err := s.tokenValid(hash, server)
	if good || err != nil {
		return err
	}
	if !s.Limiter.Allow(from) {
		return errTooManyTries
	}
	if err := s.catchUp(ctx); err != nil {
		return err
	}
	if good, err = s.tokenValid(hash, server); err == nil && !good {
		err = store.Errorf(store.ErrDenied, "the join token is unknown, used or expired: create a new one")
	}
	return err
}

func (s *Server) tokenValid(hash [32]byte, server string) (bool, error) {
	v := s.Replica.View()
	defer v.Close()
	return v.InviteServes(hash, server)
}

// catchUp waits until this node has applied everything that the cluster has committed.
func (s *Server) catchUp(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	return s.Cluster.ReadBarrier(ctx)
}

// checkPlace rejects a node whose ID, address or name belongs to a member, or whose version cannot
// read the state. A member at the same address may be dead, but until it is removed the others
// send its messages there, and the new node would receive them (B5). The member that the new node
// replaces is exempt, and is returned.
func (s *Server) checkPlace(ctx context.Context, r request) (replaced cluster.ServerID, err error) {
	if err := s.catchUp(ctx); err != nil { // a member may have just joined or left
		return "", fmt.Errorf(`the cluster has no quorum (run "quorumail status" on one of its nodes): %w`, err)
	}
	if replaced, err = s.Maintenance.Replaces(ctx, sha256.Sum256([]byte(r.Secret)), r.Address); err != nil {
		return "", err
	}
	others := s.Cluster.Configuration()
	others.Servers = slices.DeleteFunc(slices.Clone(others.Servers), func(m cluster.Server) bool { return m.ID == replaced })
	return replaced, s.checkAgainst(others, r)
}

func (s *Server) checkAgainst(others cluster.Configuration, r request) error {
	if err := r.checkUnique(others); err != nil {
		return err
	}
	v := s.Replica.View()
	defer v.Close()
	record, err := v.Cluster()
	if err != nil {
		return err
	}
	if r.MaxVersion < record.Version {
		return store.Errorf(store.ErrConflict, "the new node's version is too old: it supports format %d, and the cluster uses format %d. Install quorumail %s on it, and join again with the same token",
			r.MaxVersion, record.Version, s.Version)
	}
	return CheckName(v, others, r.ID, r.Name)
}

// answerLook answers a request that only asks whether the node would be admitted.
func (s *Server) answerLook(ctx context.Context, r request) (res response, err error) {
	replaced, err := s.checkPlace(ctx, r)
	if err != nil {
		return res, err
	}
	res.Down = s.VotersDown(ctx, replaced)
	return res, nil
}

// CheckName returns an error if a member other than id has the name. A machine that started to join
// and never finished does not reserve its name.
func CheckName(v *state.View, members cluster.Configuration, id, name string) error {
	for _, m := range members.Servers {
		s, err := v.Server(store.ServerID(m.ID))
		if err == nil && s.Id != id && !s.Removed && strings.EqualFold(s.Name, name) {
			return store.Errorf(store.ErrConflict, "the name %s belongs to the node at %s: give this node a different name, or remove that node first (quorumail node remove %s)",
				name, m.Address, m.ID)
		}
	}
	return nil
}

// CheckRename rejects a configuration that was copied from another member. Nodes to which an older
// version gave the same name keep working.
func CheckRename(m *state.Machine, id cluster.ServerID, name string) error {
	v := m.View()
	defer v.Close()
	if own, err := v.Server(store.ServerID(id)); err == nil && own.Name != name {
		return CheckName(v, machine.Of(m).Position().Configuration, own.Id, name)
	}
	return nil
}
