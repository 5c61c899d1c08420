package replica

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/store"
)

// Only the off-site replica knows its recovery point. Every other node polls it, outside the Raft
// log. Nodes exchange ages and never times, so the difference between their clocks does not matter.

const (
	methodRecoveryPoint = "replica/recovery-point"
	// pointInterval is the time between two measurements on a replica, and between two polls of it.
	pointInterval = 500 * time.Millisecond
	// pollTimeout bounds one poll. A slow answer only makes the recovery point look older.
	pollTimeout = 10 * time.Second
	// idleInterval replaces pointInterval while there is no replica, or it does not answer.
	idleInterval = 2 * time.Second
	// saveInterval is how often a node saves the recovery points that it polled.
	saveInterval = 30 * time.Second
	// maxSweepDelay bounds how long garbage collection waits for a replica (R2).
	maxSweepDelay = 24 * time.Hour
)

// RecoveryPoint says how much of the cluster's mail an off-site replica holds durably (R1). It may
// understate that, but never overstates it.
type RecoveryPoint struct {
	// Index is the newest log index for which the replica holds the entry and all bodies.
	Index uint64
	// Time is when the replica was last complete: all mail acknowledged before it is on the replica.
	// It is measured by the clock of the node that answers.
	Time time.Time
	// Age is how long ago Time was.
	Age time.Duration
	// Copying reports that the first copy is not known to be complete. The fields above are then zero.
	Copying bool
	// Damaged counts bodies from before Time that the replica's disk has since lost. The recovery
	// point does not advance until they have been fetched again.
	Damaged int
	// Contact is when this node last heard from the replica, or the replica from the main site. It is
	// zero if that has not happened since this node started.
	Contact time.Time
}

// RecoveryPoint returns the recovery point of an off-site replica, which may be this node. It does
// not use the network. The error is store.ErrNotFound if id is not a replica.
func (r *Replica) RecoveryPoint(id store.ServerID) (RecoveryPoint, error) {
	point := r.points.get(id).at(r.cfg.Now())
	v := r.View()
	defer v.Close()
	s, err := v.Server(id)
	// After a power loss, the state may be from before the replica joined until the log is applied again.
	if store.Role(s.GetRole()) == store.RoleReplica || errors.Is(err, store.ErrNotFound) && !point.Copying {
		return point, nil
	}
	return RecoveryPoint{}, cmp.Or(err, store.Errorf(store.ErrNotFound, "node %s is not a replica", id))
}

// sweepDelay returns how much longer unreferenced bodies are kept, because a replica that has not
// seen their deletion yet may still ask for them. A purge or a low disk does not wait for replicas.
func (r *Replica) sweepDelay() (delay time.Duration) {
	for _, id := range r.peersWithRole(store.RoleReplica) {
		delay = max(delay, r.points.get(id).at(r.cfg.Now()).Age)
	}
	return min(delay, maxSweepDelay)
}

// knownPoint is a recovery point as this node knows it. Age and Copying are not set.
type knownPoint struct {
	RecoveryPoint
	// measured is false if Time was read from disk: the clock may have been set since it was written.
	measured bool
}

// at returns the recovery point with its age.
func (k knownPoint) at(now time.Time) RecoveryPoint {
	p := k.RecoveryPoint
	if p.Copying = p.Time.IsZero(); !p.Copying {
		// The monotonic clock stands still while a machine is suspended, and the wall clock can be set back.
		p.Age = max(now.Sub(p.Time), now.Round(0).Sub(p.Time.Round(0)), 0)
		p.Time = now.Round(0).Add(-p.Age)
	}
	return p
}

// pointReport is the answer to methodRecoveryPoint.
type pointReport struct {
	Index    uint64        `json:"index"` // 0: there is no recovery point yet
	Age      time.Duration `json:"age_ns"`
	Measured bool          `json:"measured"`
	Damaged  int           `json:"damaged"`
}

// answerRecoveryPoint reports what this node knows about the replica that the request names.
func (r *Replica) answerRecoveryPoint(_ context.Context, _ store.ServerID, req []byte) ([]byte, error) {
	k := r.points.get(store.ServerID(req))
	p := k.at(r.cfg.Now())
	return json.Marshal(pointReport{Index: p.Index, Age: p.Age, Measured: k.measured, Damaged: p.Damaged})
}

// watchReplicas polls each off-site replica until ctx ends.
func (r *Replica) watchReplicas(ctx context.Context) error {
	var polls sync.WaitGroup
	running := map[store.ServerID]context.CancelFunc{}
	for saved := time.Now(); ctx.Err() == nil; task.Tick(ctx, idleInterval) {
		replicas := slices.DeleteFunc(r.peersWithRole(store.RoleReplica), func(id store.ServerID) bool { return id == r.cfg.Self })
		for id, stop := range running {
			if !slices.Contains(replicas, id) {
				stop()
				delete(running, id)
			}
		}
		for _, id := range replicas {
			if running[id] == nil {
				polling, stop := context.WithCancel(ctx)
				running[id] = stop
				polls.Go(func() { r.pollReplica(polling, id) })
			}
		}
		if time.Since(saved) >= saveInterval {
			r.savePoints()
			saved = time.Now()
		}
	}
	polls.Wait()
	r.savePoints()
	return nil
}

func (r *Replica) savePoints() {
	if err := r.points.saveChanges(); err != nil {
		r.cfg.Logger.Warn("failed to save the recovery point of a replica", "err", err)
	}
}

// peersWithRole returns the members that have a role, including this node.
func (r *Replica) peersWithRole(role store.Role) []store.ServerID {
	return slices.DeleteFunc(slices.Clone(r.cfg.Peers.Servers()), func(id store.ServerID) bool { return r.RoleOf(id) != role })
}

// pollReplica keeps this node's copy of a recovery point current. A failed poll is not logged: the
// recovery point ages, and that raises the alert.
func (r *Replica) pollReplica(ctx context.Context, id store.ServerID) {
	for wait := time.Duration(0); task.Tick(ctx, wait); {
		if wait = pointInterval; r.pollPoint(ctx, id, id) == nil {
			continue
		}
		wait = idleInterval
		// A node that is new, or was down, asks those that have heard from the replica since.
		for _, peer := range r.peersWithRole(store.RoleStore) {
			if peer != r.cfg.Self && !r.points.get(id).measured {
				_ = r.pollPoint(ctx, peer, id) // the next round asks again
			}
		}
	}
}

// pollPoint asks a peer for the recovery point of a replica.
func (r *Replica) pollPoint(ctx context.Context, peer, id store.ServerID) error {
	ctx, cancel := context.WithTimeout(ctx, pollTimeout)
	defer cancel()
	asked := r.cfg.Now() // the peer measures the age later, so asked minus that age is never too late
	raw, err := r.cfg.Peers.Call(ctx, peer, methodRecoveryPoint, []byte(id))
	if err != nil {
		return err
	}
	var report pointReport
	if err := json.Unmarshal(raw, &report); err != nil || report.Age < 0 {
		return errors.Join(fmt.Errorf("%s sent a malformed recovery point", peer), err)
	}
	r.points.update(id, func(k *knownPoint) {
		if peer == id {
			k.Contact, k.Damaged = r.cfg.Now(), report.Damaged
			if report.Index < k.Index { // its disk was rolled back
				k.Index, k.Time, k.measured = 0, time.Time{}, false
			}
		}
		k.merge(report, asked)
	})
	return nil
}

// merge adopts a report that was requested at a time, unless more is known already.
func (k *knownPoint) merge(report pointReport, asked time.Time) {
	if report.Index == 0 || report.Index < k.Index {
		return
	}
	k.Index = report.Index
	reported := asked.Add(-report.Age)
	if k.Time.IsZero() || report.Measured && (!k.measured || reported.After(k.Time)) {
		k.Time, k.measured = reported, report.Measured
	}
}
