package node

import (
	"context"
	"log/slog"

	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/frontend"
	"github.com/quorumail/quorumail/ops/membership/join"
	"github.com/quorumail/quorumail/ops/node/identity"
	"github.com/quorumail/quorumail/ops/node/preflight"
	"github.com/quorumail/quorumail/store"
)

func (o Options) start(cfg *config.Config, log *slog.Logger) join.Start {
	return join.Start{Node: cfg, Init: o.Init, Token: o.Join, ConfigFile: o.ConfigFile, Version: o.Version, Logger: log}
}

// CheckRole returns an error if the configuration, the data directory and the token disagree on
// whether this node is a store node or a front end.
func CheckRole(cfg *config.Config, o Options) error { return o.start(cfg, nil).CheckRole() }

// RoleOf returns the role of the node in the data directory, or else the role for which the join
// token was created.
func RoleOf(cfg *config.Config, o Options) store.Role { return o.start(cfg, nil).Role() }

// Exists reports whether a data directory contains a node of either role.
func Exists(dataDir string) bool { return identity.Exists(dataDir) || frontend.Exists(dataDir) }

// InvitesFrontEnd reports whether a join token is for a front end.
func InvitesFrontEnd(token string) bool {
	i, _, err := join.ParseToken(token)
	return err == nil && i.FrontEnd
}

// InvitedTo returns the member addresses in a join token, and the domain of their hostnames if the
// token has it.
func InvitedTo(token string) (addresses []string, domain string, err error) {
	i, _, err := join.ParseToken(token)
	return i.Addresses, i.Domain, err
}

// LookAtCluster asks whether a token would admit this machine. It changes nothing on either side.
func LookAtCluster(ctx context.Context, cfg *config.Config, token string) (preflight.Cluster, error) {
	outlook, err := join.Look(ctx, cfg, token)
	return preflight.Cluster(outlook), err
}

// Enrol does the part of a first start that needs Options, so that a plain "serve" can do the rest.
// It does not change an existing node.
func Enrol(ctx context.Context, cfg *config.Config, o Options) (err error) {
	start := o.start(cfg, slog.New(slog.DiscardHandler))
	return start.Enrol(ctx, func() (func(), error) { return lockDataDir(cfg.DataDir, start.Logger) })
}
