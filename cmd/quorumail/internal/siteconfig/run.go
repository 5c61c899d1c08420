package siteconfig

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/store"
)

// A step is one call of the admin API.
type step struct {
	change  *Change
	phase   phase
	method  string
	request any
}

// Phases order the steps by their dependencies. Mail is deleted late, so that most failures stop
// the run before that.
type phase int

const (
	accountSettings phase = iota // they decide which addresses and passwords are valid
	saveDomains
	openRoutes     // they decide which targets are valid
	shrinkAccounts // frees the domain's storage
	growAccounts
	createSharedMailboxes
	createAccounts
	saveRooms
	saveAliases
	saveReferences // catch-alls, and members of shared mailboxes
	saveRules
	otherSettings
	saveResources
	removeResources
	removeAliases
	removeAccounts
	removeDomains
	closeRoutes
	lowerLimits
	dependentSettings // they name scanners, or addresses that must not exist
)

const (
	// concurrentCreations overlaps the hashing of passwords with the commits, without crowding out logins.
	concurrentCreations = 4
	callTimeout         = 10 * time.Minute // removing a large account takes long
	retryPeriod         = 30 * time.Second // covers an election or a node's restart
	retryInterval       = 500 * time.Millisecond
)

// CheckPermissions returns an error if the plan needs a method that the caller may not use.
func (p *Plan) CheckPermissions() error {
	for _, s := range p.steps {
		if !p.site.may(s.method) {
			return fmt.Errorf("cannot %s: the API method %s is not available to %s; it needs more rights, or a node with a newer version",
				s.change, s.method, p.site.caller.Name)
		}
	}
	return nil
}

// Run makes the changes and sets their Status. It stops at the first failure. It calls done, never
// concurrently, after each completed change.
func (p *Plan) Run(ctx context.Context, api API, done func(*Change)) error {
	for steps := p.steps; len(steps) > 0; {
		n := 1
		for n < len(steps) && steps[0].phase == createAccounts && steps[n].phase == createAccounts {
			n++
		}
		if err := runIndependent(ctx, api, steps[:n], done); err != nil {
			return err
		}
		steps = steps[n:]
	}
	return nil
}

func runIndependent(ctx context.Context, api API, steps []step, done func(*Change)) error {
	var mu sync.Mutex // serializes done
	group, stopped := errgroup.WithContext(ctx)
	group.SetLimit(concurrentCreations)
	for _, s := range steps {
		group.Go(func() error {
			if stopped.Err() != nil {
				return errors.New("interrupted")
			}
			err := s.change.record(s.call(ctx, api))
			if s.change.Status == Done {
				mu.Lock()
				defer mu.Unlock()
				done(s.change)
			}
			return err
		})
	}
	return group.Wait()
}

// call retries while the cluster reports that nothing has happened. It does not repeat a call whose
// outcome is unknown: the next plan finds out.
func (s step) call(ctx context.Context, api API) error {
	timeout := callTimeout
	if s.phase == saveReferences { // the server changes a member's folders one by one, and must not stop halfway
		ctx, timeout = context.WithoutCancel(ctx), time.Minute
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	for start := time.Now(); ; {
		err := api.Call(ctx, s.method, s.request, nil)
		if !errors.Is(err, store.ErrUnavailable) || time.Since(start) > retryPeriod {
			return err
		}
		if !task.Sleep(ctx, retryInterval) {
			return err
		}
	}
}

// record sets the status after a call, and names the change in the call's error.
func (c *Change) record(err error) error {
	if err == nil {
		c.Status = Partial
		if c.callsLeft--; c.callsLeft == 0 {
			c.Status = Done
		}
		return nil
	}
	if c.Status = Failed; errors.Is(err, store.ErrUnknownOutcome) {
		c.Status = Unknown
	}
	if c.Kind == settings.noun {
		err = settingError{c.Name, err}
	}
	if c.Line == 0 {
		return fmt.Errorf("%s: %w", c, err)
	}
	return fmt.Errorf("line %d: %s: %w", c.Line, c, err)
}
