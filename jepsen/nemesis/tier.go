package nemesis

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"time"

	"github.com/quorumail/quorumail/jepsen/db"
	"github.com/quorumail/quorumail/jepsen/history"
	"github.com/quorumail/quorumail/jepsen/s3proxy"
	"github.com/quorumail/quorumail/jepsen/seaweed"
)

// Tier is the object store of a run.
type Tier struct {
	Store *seaweed.Store
	Proxy *s3proxy.Proxy // through which the nodes reach it
	Packs string         // the prefix of the objects that hold mail
}

func tierFaults() []Fault {
	faults := []Fault{
		onProxy("is down", s3proxy.Down), onProxy("hangs", s3proxy.Hangs), onProxy("returns errors", s3proxy.Errors),
		onProxy("cuts bodies short", s3proxy.Cuts), onProxy("flips bits", s3proxy.Flips),
		onObjects("loses objects", (*seaweed.Store).Delete), onObjects("alters objects", (*seaweed.Store).Alter),
	}
	for _, step := range s3proxy.Steps() {
		for _, moment := range []s3proxy.Moment{s3proxy.Before, s3proxy.During, s3proxy.After} {
			if step != s3proxy.Delete || moment != s3proxy.During { // a DELETE has no body to cut
				faults = append(faults, killInStep(step, moment))
			}
		}
	}
	return faults
}

func onProxy(name string, f s3proxy.Fault) Fault {
	return Fault{Name: history.ObjectStore + name, Family: "object store", NeedsTier: true, Inject: func(_ context.Context, t *Target) (Done, error) {
		t.Tier.Proxy.Fail(f)
		return Done{Undo: func(context.Context) error { t.Tier.Proxy.Fail(s3proxy.Healthy); return nil }}, nil
	}}
}

// A fault waits stepTries times stepWait for its step, and finds the leader again for each try.
const (
	stepTries = 6
	stepWait  = 10 * time.Second
)

// killInStep comes alone, because another fault could keep the step from happening.
func killInStep(step s3proxy.Step, moment s3proxy.Moment) Fault {
	name := fmt.Sprintf("%s%s %s", history.LeaderKilled, moment, step)
	return Fault{Name: name, Family: "process", Heavy: true, NeedsTier: true, Inject: func(ctx context.Context, t *Target) (Done, error) {
		for range stepTries {
			leader, err := t.Cluster.WaitLeader(ctx)
			if err != nil {
				return Done{}, err
			}
			if t.trap(ctx, leader, step, moment) {
				return kill(leader), nil
			}
		}
		return Done{}, fmt.Errorf("the leader did not reach the step within %v", stepTries*stepWait)
	}}
}

// trap reports whether the node was killed in the step within stepWait.
func (t *Target) trap(ctx context.Context, n *db.Node, step s3proxy.Step, moment s3proxy.Moment) bool {
	killed := make(chan struct{})
	trap := s3proxy.Trap{Step: step, Moment: moment, Kill: func() { n.Shoot(); close(killed) }}
	if _, onLoopback := t.Lab.Switch(); onLoopback == nil { // on loopback, all nodes connect from one address
		trap.From = t.Lab.Address(n.Name())
	}
	disarm := t.Tier.Proxy.Arm(trap)
	stopMail := t.keepMailComing(ctx, n)
	select {
	case <-killed:
	case <-ctx.Done():
	case <-time.After(stepWait):
	}
	sprung := disarm()
	if sprung {
		<-killed
	}
	stopMail()
	return sprung
}

// keepMailComing gives the tier work until stop is called: the clients may have finished already.
func (t *Target) keepMailComing(ctx context.Context, n *db.Node) (stop func()) {
	sending, cancel := context.WithCancel(ctx)
	var sender sync.WaitGroup
	sender.Go(func() {
		for ; sending.Err() == nil; pause(sending, 300*time.Millisecond) {
			_ = t.Send(ctx, n.Client(), inlineBytes) // the checkers judge it
		}
	})
	return func() { cancel(); sender.Wait() }
}

// damagedObjects is how many of the newest objects are damaged. Some of them hold no mail: they were
// repacked, or their leader was killed before the commit.
const damagedObjects = 16

type damage func(s *seaweed.Store, ctx context.Context, name string) error

// onObjects damages objects in the store itself. The cluster must report that, and repair all of it
// from a backup. No mail moves meanwhile, so the backup has every body that is in an object.
func onObjects(name string, harm damage) Fault {
	return Fault{Name: history.ObjectStore + name, Family: "object store", Heavy: true, Planned: true, NeedsTier: true, Inject: func(ctx context.Context, t *Target) (d Done, err error) {
		if err := t.awaitTiered(ctx); err != nil {
			return d, err
		}
		var backup string
		d.Undo = func(ctx context.Context) error {
			return errors.Join(t.Cluster.SetTierAge(ctx, db.TierAge), os.RemoveAll(backup))
		}
		if err := t.Cluster.SetTierAge(ctx, "1d"); err != nil {
			return d, err
		}
		if backup, err = t.Cluster.Backup(ctx); err != nil {
			return d, err
		}
		d.Detail, err = t.damageAndRepair(ctx, harm, backup)
		return d, err
	}}
}

func (t *Target) awaitTiered(ctx context.Context) error {
	defer t.keepMailComing(ctx, t.Cluster.Stores()[0])()
	for began := time.Now(); time.Since(began) < stepTries*stepWait; pause(ctx, 500*time.Millisecond) {
		if status, err := t.Cluster.Tier(ctx); err != nil || status.Messages > 0 {
			return err
		}
	}
	return fmt.Errorf("%w: no mail is in the object store", ErrUntested)
}

func (t *Target) damageAndRepair(ctx context.Context, harm damage, backup string) (detail string, err error) {
	names, err := t.Tier.Store.Objects(ctx, t.Tier.Packs)
	for _, name := range names[:min(len(names), damagedObjects)] {
		err = errors.Join(err, harm(t.Tier.Store, ctx, name))
	}
	if err != nil {
		return "", fmt.Errorf("damage objects: %w", err)
	}
	verified := t.Cluster.VerifyTier(ctx)
	status, err := t.Cluster.Tier(ctx)
	if err != nil {
		return "", err
	}
	if db.ExitCode(verified) != db.ExitRefused || status.DamagedObjects == 0 {
		return "", fmt.Errorf("the damage is not reported: tier verify ended with %v, and tier status shows %+v", verified, status)
	}
	repaired, err := t.Cluster.RepairTier(ctx, backup)
	if err == nil {
		err = t.Cluster.VerifyTier(ctx)
	}
	return fmt.Sprintf("%d objects were reported as damaged, and %d messages were repaired from a backup", status.DamagedObjects, repaired), err
}
