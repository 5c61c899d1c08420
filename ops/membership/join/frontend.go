package join

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/quorumail/quorumail/internal/unit"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/frontend"
	"github.com/quorumail/quorumail/ops/frontend/gateway"
	"github.com/quorumail/quorumail/ops/node/identity"
)

// CheckRole returns an error if the configuration, the data directory and the token disagree on
// whether this node is a store node or a front end.
func (s Start) CheckRole() error {
	token, _, badToken := ParseToken(s.Token)
	dir, isFrontEnd := s.Node.DataDir, s.Node.FrontEnd()
	switch {
	case isFrontEnd && (identity.Exists(dir) || identity.Joining(dir)):
		return fmt.Errorf("%s contains a store node, whose mail and keys must not be on a front end: remove that node from its cluster and empty the directory, or remove role from the configuration", dir)
	case !isFrontEnd && frontend.Exists(dir):
		return fmt.Errorf(`%s contains a front end: set role = "frontend", or empty the directory`, dir)
	case isFrontEnd && s.Init:
		return errors.New(`a front end cannot create a cluster: set up a store node first, then join with the token from "quorumail invite --frontend"`)
	case badToken == nil && isFrontEnd && !token.FrontEnd:
		return errors.New(`this join token is for a store node and must not be kept on a front end: create one with "quorumail invite --frontend"`)
	case badToken == nil && !isFrontEnd && token.FrontEnd:
		return errors.New(`this join token is for a front end: set role = "frontend" in the configuration, or create a token with "quorumail invite"`)
	}
	return nil
}

// EnrolFrontEnd joins the cluster as a front end, unless this machine has already joined.
func (s Start) EnrolFrontEnd(ctx context.Context) error {
	if frontend.Exists(s.Node.DataDir) {
		return nil
	}
	if s.Token == "" {
		return fmt.Errorf(`%s contains no front end yet. Run "quorumail invite --frontend" on a store node, then run here: %s`, s.Node.DataDir, unit.For(s.ConfigFile).Join)
	}
	invite, err := frontEndInvite(s.Node, s.Token)
	if err = cmp.Or(err, s.tryPorts()); err != nil {
		return err
	}
	return invite.Join(ctx, s.Node.DataDir)
}

func frontEndInvite(cfg *config.Config, token string) (frontend.Invite, error) {
	i, pin, err := ParseToken(token)
	return frontend.Invite{Addresses: slices.Concat(config.List(cfg.Cluster.Stores), i.Addresses), Pin: pin,
		JoinRequest: gateway.JoinRequest{Secret: i.Secret, Name: cfg.Name, Hostname: cfg.Hostname}}, err
}

func lookAsFrontEnd(ctx context.Context, cfg *config.Config, token string) (Outlook, error) {
	invite, err := frontEndInvite(cfg, token)
	if err != nil {
		return Outlook{}, err
	}
	answer, err := invite.Look(ctx)
	return Outlook{Refusal: answer.Refusal, Ahead: time.Until(answer.Now)}, err
}
