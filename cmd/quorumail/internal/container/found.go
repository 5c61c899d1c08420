package container

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/node"
	"github.com/quorumail/quorumail/ops/node/install"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
)

const pollInterval = 250 * time.Millisecond

// Account is the first account of a cluster.
type Account struct {
	address  smtp.Address
	password string // "": generate one
}

// FirstAccount checks the first account. Empty arguments are taken from the environment.
func (c *Container) FirstAccount(address, password string) (a Account, err error) {
	if address == "" {
		if address, err = c.env.get(varInitAddress); err != nil {
			return a, err
		}
	}
	a.address, err = smtp.ParseAddress(strings.TrimSpace(address))
	if err != nil || a.address.Domain == "" || strings.HasPrefix(a.address.Domain, "[") {
		return a, fmt.Errorf("%q is not a mail address: give the first account, such as postmaster@example.org, as an argument or in %s", address, varInitAddress)
	}
	if a.password = password; password == "" {
		a.password, err = c.env.get(varInitPassword)
	}
	return a, err
}

// Init creates a cluster with its first account, or completes an interrupted attempt. If no entry
// point is running on the volume, Init runs the node until it is done. It may return a site together
// with an error, so that a generated password is not lost.
func (c *Container) Init(ctx context.Context, a Account) (site *install.Site, err error) {
	release, err := c.openVolume()
	alone := err == nil
	if alone {
		defer release()
	} else if !errors.Is(err, errVolumeInUse) {
		return nil, err
	}
	if err := c.found(ctx); err != nil {
		return nil, err
	}
	if !alone {
		return c.createSite(ctx, a)
	}
	c.Config.Log.Level = "error" // the output is for the DNS records and the password
	err = c.serveDuring(ctx, func(ctx context.Context) (err error) {
		site, err = c.createSite(ctx, a)
		return err
	})
	return site, err
}

// permittedAccount returns the first account if QUORUMAIL_INIT names this volume, and otherwise nil.
func (c *Container) permittedAccount() (*Account, error) {
	id, err := c.volumeID()
	if id == "" || err != nil {
		return nil, err
	}
	permitted, err := c.env.get(varInit)
	if permitted == "" || err != nil {
		return nil, err
	}
	if !strings.EqualFold(permitted, id) {
		c.log.Warn("not creating a cluster: QUORUMAIL_INIT is not the ID of this volume")
		return nil, nil
	}
	a, err := c.FirstAccount("", "")
	if err == nil && a.password == "" {
		err = fmt.Errorf("%s requires %s_FILE, because a generated password would end up in the log", varInit, varInitPassword)
	}
	return &a, err
}

// runFounder is Init for the entry point, which then keeps serving.
func (c *Container) runFounder(ctx context.Context, a Account) error {
	if err := c.found(ctx); err != nil {
		return unlessStopped(ctx, err)
	}
	return c.serveDuring(ctx, func(ctx context.Context) error {
		if _, err := c.createSite(ctx, a); err != nil {
			return unlessStopped(ctx, err)
		}
		c.log.Info("created a new cluster", "account", a.address.String())
		<-ctx.Done()
		return nil
	})
}

// serveDuring runs the node until work returns. The context of work ends when the node stops.
func (c *Container) serveDuring(ctx context.Context, work func(context.Context) error) error {
	ctx, cancel := context.WithCancel(ctx)
	served := make(chan error)
	go func() {
		err := node.Serve(ctx, c.Config, c.options)
		cancel()
		served <- err
	}()
	err := work(ctx)
	cancel()
	return cmp.Or(<-served, err)
}

// found makes the data directory the first node of a cluster, unless it is a node already.
func (c *Container) found(ctx context.Context) error {
	switch {
	case node.Exists(c.Config.DataDir):
		return nil
	case !c.empty():
		return fmt.Errorf("not creating a cluster: %s holds data of a node, or of an unfinished join or restore", c.Config.DataDir)
	case c.env[varJoinToken] != "" || c.env[varJoinToken+fileSuffix] != "":
		return fmt.Errorf("not creating a cluster: %s is set, so this container joins an existing one", varJoinToken)
	case len(c.peers) > 0 && c.self != 0: // two containers could otherwise find each other empty at the same time
		return fmt.Errorf("not creating a cluster: only the first node in %s, %s, may create it, and this node is %s", varPeers, hostOf(c.peers[0]), c.Config.Name)
	}
	if err := errors.Join(c.checkMachine(""), c.awaitEmptyPeers(ctx)); err != nil {
		return err
	}
	o := c.options
	o.Init = true
	return node.Enrol(ctx, c.Config, o)
}

// awaitEmptyPeers returns nil once all peers report an empty volume. A peer that does not answer may
// hold the cluster. The node's own entry is asked too, because it leads to another container if the
// environment was copied. It need not answer: a temporary container has no control port.
func (c *Container) awaitEmptyPeers(ctx context.Context) error {
	var silent []string
	for report := c.reporter("waiting for all peers to confirm that their volumes are empty"); ; {
		silent = silent[:0]
		var errs []error
		for i, peer := range c.peers {
			state, err := request(ctx, peer, "/volume", nil)
			if string(state) == volumeUsed {
				return fmt.Errorf("not creating a second cluster: %s already belongs to one", hostOf(peer))
			}
			if string(state) != volumeEmpty && i != c.self {
				silent, errs = append(silent, hostOf(peer)), append(errs, err)
			}
		}
		if len(silent) == 0 {
			return nil
		}
		report(errors.Join(errs...))
		if !task.Sleep(ctx, pollInterval) {
			return store.Errorf(store.ErrUnavailable, "not creating a cluster: no answer from %s, which may belong to one. Start all peers and try again", strings.Join(silent, ", "))
		}
	}
}

// createSite waits for the node, and creates the first domain and account.
func (c *Container) createSite(ctx context.Context, a Account) (*install.Site, error) {
	for {
		s, err := c.status(ctx)
		if err == nil && s.Ready {
			break
		}
		if !task.Sleep(ctx, pollInterval) {
			return nil, store.Errorf(store.ErrUnavailable, "the node is not ready (%s): run this command again", cmp.Or(s.NotReady, "see its log"))
		}
	}
	in := install.Attach(c.Config, a.address.Domain)
	defer in.Close()
	const voters = 3 // FoundSite creates a join token for each voter short of three; containers need none
	site, err := in.FoundSite(ctx, a.address.String(), a.password, voters)
	if err != nil {
		return site, err
	}
	return site, c.removeVolumeID()
}
