package container

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"golang.org/x/time/rate"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/membership/join"
	"github.com/quorumail/quorumail/ops/node"
	"github.com/quorumail/quorumail/ops/node/identity"
	"github.com/quorumail/quorumail/ops/node/offline"
	"github.com/quorumail/quorumail/ops/node/preflight"
)

const emptyAdvice = `If this is a new installation, run "quorumail container init ADDRESS" in the first container. ` +
	"If the volume was lost or is not mounted, do not: mount it, let this node rejoin, or restore a backup"

// awaitNode returns when the data directory holds a node, or a join that the cluster has accepted.
// It joins if the environment says how. Otherwise it waits for "container init" or "restore".
func (c *Container) awaitNode(ctx context.Context) error {
	dir := c.Config.DataDir
	if node.Exists(dir) && !offline.Restoring(dir) {
		return nil
	}
	j, err := c.prepareJoin()
	if err != nil {
		return err
	}
	report := c.reporter("waiting to join a cluster")
	for {
		switch {
		case offline.Restoring(dir):
			report(offline.Unfinished(dir))
		case node.Exists(dir):
			if release, err := identity.Lock(dir); err == nil { // the command that created it has finished
				release()
				return nil
			}
		default:
			joined, err := j.try(ctx)
			if joined || errors.Is(err, join.ErrRejected) {
				return err
			}
			report(err)
		}
		if !task.Sleep(ctx, time.Second) {
			return ctx.Err()
		}
	}
}

// prepareJoin finds the errors that waiting would not fix.
func (c *Container) prepareJoin() (*joiner, error) {
	dir := c.Config.DataDir
	if _, err := os.ReadDir(dir); err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, fmt.Errorf("%w: the volume must belong to user %d", err, os.Getuid())
	}
	if !c.empty() && !identity.Joining(dir) && !offline.Restoring(dir) && !node.Exists(dir) {
		return nil, fmt.Errorf("%s holds data, but %s is missing: keep this volume, and give the container an empty one", dir, identity.File)
	}
	token, err := c.env.get(varJoinToken)
	if err != nil {
		return nil, err
	}
	if token = strings.Join(strings.Fields(token), ""); token != "" {
		o := c.options
		o.Join = token
		if _, _, err = join.ParseToken(token); err == nil {
			err = node.CheckRole(c.Config, o)
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", varJoinToken, err)
		}
	}
	if err := c.checkMachine(token); err != nil {
		return nil, err
	}
	id, err := c.volumeID()
	if token == "" && c.empty() {
		c.log.Info("the volume is empty", "volume_id", id, "advice", emptyAdvice)
	}
	return &joiner{Container: c, token: token, resume: token == "" && identity.Joining(dir)}, err
}

// checkMachine runs the local preflight checks for a new node.
func (c *Container) checkMachine(token string) (err error) {
	role := node.RoleOf(c.Config, node.Options{Join: token, Version: c.options.Version})
	if !c.Config.FrontEnd() && c.empty() {
		for _, check := range preflight.DiskFor(c.Config, role) {
			if check.Verdict == preflight.Failed {
				err = errors.Join(err, fmt.Errorf("%s. %s", check.Text, check.Remedy))
			}
		}
	}
	for _, port := range c.Config.ForRole(role).TryPorts() {
		if !port.Dispensable {
			return fmt.Errorf("%s: %s. In a container, ports below 1024 need the sysctl net.ipv4.ip_unprivileged_port_start=0", port.Key, port.Trouble)
		}
	}
	return err
}

// joiner keeps its token between attempts, because the cluster may have bound it to this node.
type joiner struct {
	*Container
	token  string
	resume bool // continue with the token that an earlier start has saved
}

// try makes one attempt to join. It returns false and nil if the environment gives no way to join.
func (j *joiner) try(ctx context.Context) (joined bool, err error) {
	key, err := j.env.joinKey()
	if err != nil {
		return false, err
	}
	if j.token == "" && !j.resume {
		if key == nil {
			return false, nil
		}
		if j.token, err = j.requestToken(ctx, key); j.token == "" {
			return false, err
		}
	}
	o := j.options
	o.Join = j.token
	err = node.Enrol(ctx, j.Config, o)
	if errors.Is(err, join.ErrRejected) && j.resume && key != nil { // the saved token has expired
		j.resume = false
		return j.try(ctx)
	}
	return err == nil, err
}

// reporter returns a function that logs why a loop is waiting, at most twice a minute.
func (c *Container) reporter(message string) func(error) {
	sometimes := rate.Sometimes{Interval: 30 * time.Second}
	return func(err error) {
		if err != nil {
			sometimes.Do(func() { c.log.Info(message, "err", err) })
		}
	}
}
