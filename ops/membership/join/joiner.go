package join

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/cluster/transport"
	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/node/identity"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/durable"
	"github.com/quorumail/quorumail/store/state"
)

// Joiner is a node that is joining a cluster. It is saved in joining.json.
type Joiner struct {
	Token    string        `json:"token"`
	Identity identity.Node `json:"identity"`
	Key      []byte        `json:"key"`
	Request  request       `json:"request"`

	Invite   Token `json:"-"` // Token, decoded
	pin      [32]byte
	hasState bool // node.json exists; only the membership is missing
}

// newJoiner resumes a join that was started with this token, or starts a new one. It returns nil
// if there is no token and nothing to resume.
func newJoiner(cfg *config.Config, token string) (*Joiner, error) {
	j, err := loadJoiner(cfg)
	if err != nil {
		return nil, err
	}
	if j != nil && (token == "" || token == j.Token) {
		j.hasState = false
		return j, nil
	}
	if token == "" {
		return nil, nil
	}
	j = &Joiner{Token: token, Identity: identity.New(false)}
	if j.Invite, j.pin, err = ParseToken(token); err != nil {
		return nil, err
	}
	j.Identity.Role = j.Invite.Role
	var csr []byte
	if j.Key, csr, err = transport.NewKey(); err != nil {
		return nil, err
	}
	j.Request = request{Secret: j.Invite.Secret, ID: string(j.Identity.ID), Name: cfg.Name, Address: cfg.Cluster.Advertise, DataIncarnation: j.Identity.DataIncarnation, CSR: csr}
	return j, nil
}

// loadJoiner returns nil if this node is not joining.
func loadJoiner(cfg *config.Config) (*Joiner, error) {
	raw, err := os.ReadFile(filepath.Join(cfg.DataDir, identity.JoiningFile))
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("read the state of the unfinished join: %w", err)
	}
	j := &Joiner{hasState: true}
	if err := json.Unmarshal(raw, j); err != nil {
		return nil, fmt.Errorf("read %s: %w", identity.JoiningFile, err)
	}
	j.Request.Name, j.Request.Address = cfg.Name, cfg.Cluster.Advertise // they may have been corrected after a rejection
	j.Invite, j.pin, err = ParseToken(j.Token)
	return j, err
}

// requestCertificate obtains this node's certificate. It does not create node.json, which is last.
func (j *Joiner) requestCertificate(ctx context.Context, dataDir string) (identity.Credentials, error) {
	if err := durable.WriteJSON(filepath.Join(dataDir, identity.JoiningFile), j); err != nil {
		return identity.Credentials{}, err
	}
	res, err := j.send(ctx)
	for res.Busy && ctx.Err() == nil { // each answer takes a while, and all of it longer the larger the store is
		slog.Info("waiting to join", "pkg", "node", "reason", err)
		res, err = j.send(ctx)
	}
	if err != nil {
		return identity.Credentials{}, err
	}
	return identity.Credentials{Cert: res.Cert, Key: j.Key, CA: res.CA, Secrets: res.Secrets}, nil
}

// ErrRejected marks a rejection that retrying will not change.
var ErrRejected = errors.New("the cluster rejected this node")

// send tries each address in the token until one answers.
func (j *Joiner) send(ctx context.Context) (response, error) {
	j.Request.MaxVersion = state.CommandVersion // this binary may be newer than the one that started the join
	raw, err := json.Marshal(j.Request)
	if err != nil {
		return response{}, err
	}
	var errs []error
	for _, a := range j.Invite.Addresses {
		if j.Request.Ready && a == j.Request.Address && len(j.Invite.Addresses) > 1 {
			continue // the replaced node had this address, so this node would ask itself
		}
		try, cancel := context.WithTimeout(ctx, 30*time.Second)
		answer, err := cluster.Join(try, a, j.pin, raw)
		cancel()
		var res response
		if err == nil {
			err = json.Unmarshal(answer, &res)
		}
		switch {
		case err != nil:
			errs = append(errs, fmt.Errorf("%s: %w", a, err))
		case res.Final:
			return res, fmt.Errorf("%w: %s", ErrRejected, res.Error)
		case res.Busy:
			return res, errors.New(res.Error)
		case res.Error != "":
			errs = append(errs, fmt.Errorf("%s: %s", a, res.Error))
		default:
			return res, nil
		}
	}
	return response{}, errors.Join(errs...)
}

// FetchState copies the state from a member and then saves the node's credentials and identity,
// which makes the data directory a node. It does nothing if an earlier start did that.
func (j *Joiner) FetchState(ctx context.Context, port *transport.Port, dataDir string, creds identity.Credentials, m cluster.Machine, fs vfs.FS) error {
	if j.hasState {
		return nil
	}
	newcomer := cluster.Newcomer{Port: port, DataDir: dataDir, Machine: m, FS: fs, Logger: slog.Default(), Offsite: j.Identity.LastRole() == store.RoleReplica}
	if err := newcomer.PullCheckpoint(ctx, j.Invite.Addresses); err != nil {
		return fmt.Errorf("fetch the state of the cluster: %w", err)
	}
	return errors.Join(creds.Save(dataDir), j.Identity.Save(dataDir))
}

// BecomeMember asks the cluster to add this node as a non-voter, and retries until it is answered.
func (j *Joiner) BecomeMember(ctx context.Context, dataDir string, log *slog.Logger) error {
	j.Request.Ready = true
	for {
		_, err := j.send(ctx)
		if err == nil {
			return durable.Remove(filepath.Join(dataDir, identity.JoiningFile))
		}
		if errors.Is(err, ErrRejected) || ctx.Err() != nil {
			return fmt.Errorf("become a member: %w", err)
		}
		log.Warn("failed to become a member of the cluster; retrying", "pkg", "node", "err", err)
		task.Sleep(ctx, time.Second)
	}
}

// Outlook is a member's answer to a machine that asks whether it would be admitted.
type Outlook struct {
	Older   bool          // the cluster runs a version that does not support the question
	Refusal string        // why the machine would be rejected
	Ahead   time.Duration // how far the cluster's clock is ahead of this machine's
	Down    []string      // names of the unreachable voters
}

// Look asks whether a token would admit this machine. It changes nothing on either side.
func Look(ctx context.Context, cfg *config.Config, token string) (Outlook, error) {
	if cfg.FrontEnd() {
		return lookAsFrontEnd(ctx, cfg, token)
	}
	j, err := newJoiner(cfg, token)
	if err != nil {
		return Outlook{}, err
	}
	j.Request.Look, j.Request.DataIncarnation = true, ""
	res, err := j.send(ctx)
	switch {
	case errors.Is(err, ErrRejected) && res.Now.IsZero():
		return Outlook{Older: true}, nil
	case errors.Is(err, ErrRejected):
		return Outlook{Refusal: res.Error}, nil
	}
	return Outlook{Ahead: time.Until(res.Now), Down: res.Down}, err
}
