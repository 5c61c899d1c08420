package join

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/cluster/transport"
	"github.com/quorumail/quorumail/internal/unit"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/node/identity"
	"github.com/quorumail/quorumail/store"
)

// Start describes how a node was started. It decides whether the node founds a cluster, joins one,
// or continues as the node that the data directory holds.
type Start struct {
	Node       *config.Config
	Init       bool   // found a new cluster if the data directory is empty
	Token      string // join with this token if the data directory is empty
	ConfigFile string // for hints in error messages
	Version    string // of this binary
	Logger     *slog.Logger
}

// Identity is the result of [Start.Identify].
type Identity struct {
	Node        identity.Node
	Credentials identity.Credentials
	Joiner      *Joiner // nil unless the node is still joining
}

// Identify loads the identity of a store node. On the first start it founds a cluster or asks to
// join one. The caller must hold the lock on the data directory.
func (s Start) Identify(ctx context.Context) (id Identity, err error) {
	if err := s.tryPorts(); err != nil {
		return id, err
	}
	dir := s.Node.DataDir
	if s.Init || s.Token != "" || identity.Exists(dir) || identity.Joining(dir) {
		if err := identity.PlaceBodies(dir, s.Node.BodyDir); err != nil {
			return id, err
		}
	}
	switch id.Node, err = identity.Load(dir, s.Version); {
	case err == nil:
		if err := s.checkUnusedToken(id.Node); err != nil {
			return id, err
		}
		if err := id.Node.CountStart(dir); err != nil {
			return id, err
		}
		id.Joiner, err = loadJoiner(s.Node)
	case !errors.Is(err, os.ErrNotExist):
	case s.Init:
		id.Node, err = identity.Found(dir, s.Node.Name)
	default:
		return s.startJoining(ctx)
	}
	if err == nil {
		id.Credentials, err = identity.LoadCredentials(dir)
	}
	return id, err
}

// Enrol is the part of a first start that needs Init or Token. It does not change an existing node.
// It calls lock before it writes to the data directory.
func (s Start) Enrol(ctx context.Context, lock func() (release func(), err error)) error {
	if err := s.CheckRole(); err != nil {
		return err
	}
	dir := s.Node.DataDir
	if s.Init && identity.Joining(dir) {
		return fmt.Errorf(`this machine has started to join a cluster: continue with "quorumail join TOKEN", or empty %s to create a new cluster`, dir)
	}
	if identity.Exists(dir) {
		id, err := identity.Load(dir, s.Version)
		if err != nil {
			return err
		}
		return s.checkUnusedToken(id)
	}
	release, err := lock()
	if err != nil {
		return err
	}
	defer release()
	if s.Node.FrontEnd() {
		return s.EnrolFrontEnd(ctx)
	}
	_, err = s.Identify(ctx)
	return err
}

func (s Start) startJoining(ctx context.Context) (Identity, error) {
	j, err := newJoiner(s.Node, s.Token)
	if err != nil {
		return Identity{}, err
	}
	if j == nil {
		return Identity{}, noNodeError(s.Node.DataDir, s.ConfigFile)
	}
	creds, err := j.requestCertificate(ctx, s.Node.DataDir)
	return Identity{j.Identity, creds, j}, err
}

// Role returns the role of the node in the data directory, or else that of the node which is about
// to join. Errors are left to Identify.
func (s Start) Role() store.Role {
	if id, err := identity.Load(s.Node.DataDir, s.Version); err == nil {
		return id.LastRole()
	}
	if j, err := newJoiner(s.Node, s.Token); err == nil && j != nil {
		return j.Identity.LastRole()
	}
	return store.RoleStore
}

// tryPorts runs before a node becomes a member: a voter that cannot start counts against the quorum.
func (s Start) tryPorts() error {
	first := !identity.Exists(s.Node.DataDir) && (s.Init || s.Token != "")
	if !first && !identity.Joining(s.Node.DataDir) {
		return nil
	}
	var errs []error
	for _, p := range s.Node.ForRole(s.Role()).TryPorts() {
		if !p.Dispensable {
			errs = append(errs, fmt.Errorf("%s: %s", p.Key, p.Trouble))
		}
	}
	return errors.Join(errs...)
}

// noNodeError explains what to do about an empty data directory. It offers --init last: a machine
// that lost its disk must not found a new cluster, which would reject all of the site's addresses.
func noNodeError(dataDir, configFile string) error {
	advice := unit.For(configFile)
	return fmt.Errorf(`%[1]s holds no node. Was this machine part of a cluster?
  Yes: if its disk is not mounted, mount it and start again. If its data is lost and other nodes are running, replace the node:
    on another node:  quorumail node replace NAME
    on this machine:  %[3]s
  Yes, and no other node is left: restore a backup:
    on this machine:  quorumail restore BACKUP --config %[2]s
  No, and it should join a cluster:
    on another node:  quorumail invite
    on this machine:  %[3]s
  No, and it is the first node of a new cluster:
    on this machine:  %[4]s`, dataDir, configFile, advice.Join, advice.Init)
}

// checkUnusedToken handles a join token that was given to an existing node. A token of the same
// cluster is harmless, and service files often keep it. A token of another cluster is an error.
func (s Start) checkUnusedToken(id identity.Node) error {
	if s.Token == "" {
		return nil
	}
	token, _, err := ParseToken(s.Token)
	if err != nil {
		s.Logger.Warn("ignoring the invalid --join token: this node already exists", "pkg", "node", "node", id.ID, "err", err)
		return nil
	}
	creds, err := identity.LoadCredentials(s.Node.DataDir)
	if err != nil {
		return err
	}
	pins, err := creds.Pins()
	if err != nil {
		return err
	}
	complete := len(pins) <= transport.MaxFormerCAs // after more rotations, the token's CA may be forgotten
	if complete && !slices.Contains(append(pins, strings.Fields(id.FormerCA)...), token.Pin) {
		return fmt.Errorf("%[1]s already contains node %[2]s, and the join token is for a different cluster. To keep that node, start it without a token. To join the other cluster, empty %[1]s first; the mail in it is lost unless other nodes or a backup hold it",
			s.Node.DataDir, id.ID)
	}
	s.Logger.Info("ignoring the --join token: this node has already joined. If it has since been removed from the cluster, empty its data directory and start it with a new token", "pkg", "node", "node", id.ID, "folder", s.Node.DataDir)
	return nil
}
