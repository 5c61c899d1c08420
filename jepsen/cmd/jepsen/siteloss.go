package main

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/quorumail/quorumail/jepsen/db"
	"github.com/quorumail/quorumail/jepsen/history"
	"github.com/quorumail/quorumail/jepsen/net"
	"github.com/quorumail/quorumail/jepsen/workload"
)

const (
	// The load before the loss of the site is one that the replica's link can carry.
	siteLossSenders = 3
	siteLossPause   = 100 * time.Millisecond
	// congestion is how long the link is too slow for that load before the site is destroyed. The
	// replica then has log entries without their bodies, and lacks later entries altogether.
	congestion          = 3 * time.Second
	congestedLinkPerSec = 64 << 10
)

// loseSite ends a run with a replica. It destroys the main site under load, promotes the replica
// and reads all mail there. That is also the proof that the replica held every message body.
func (r *running) loseSite(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Minute+r.time)
	defer cancel()
	replica, w := r.cluster.WithRole(db.Replica)[0], workload.SiteLoss{Env: r.env}
	if err := r.destroyUnderLoad(ctx, replica, w); err != nil {
		return fmt.Errorf("destroy the main site under load: %w", err)
	}
	began := time.Now()
	promoted, err := replica.Promote(ctx)
	if err != nil {
		r.unhealed(err)
		return fmt.Errorf("promote the replica: %w", err)
	}
	fmt.Fprintf(r.print, "the main site was destroyed; the promoted replica served clients after %v\n", time.Since(began).Round(100*time.Millisecond))
	r.noteRecoveryPoint(promoted.RecoveryPoint, "reported by promote")
	if err := errors.Join(w.SendAndRead(ctx), workload.Drain(ctx, r.env), w.Final(ctx)); err != nil {
		return fmt.Errorf("use the promoted replica: %w", err)
	}
	return r.compare(ctx)
}

func (r *running) destroyUnderLoad(ctx context.Context, replica *db.Node, w workload.SiteLoss) error {
	var wg sync.WaitGroup
	defer wg.Wait()
	load, stop := context.WithCancel(ctx)
	defer stop()
	r.env.Pause = siteLossPause
	for p := range siteLossSenders {
		wg.Go(func() { w.Process(load, p) })
	}
	// These messages are before the recovery point.
	if err := errors.Join(w.SendAndRead(ctx), replica.AwaitCaughtUp(ctx)); err != nil {
		return err
	}
	if err := r.fallBehind(ctx, replica); err != nil {
		return err
	}
	// These are after it, and a client has seen their UIDs.
	if err := w.SendAndRead(ctx); err != nil {
		return err
	}
	point, err := replica.RecoveryPoint(ctx, r.cluster.Stores()[0])
	if err != nil {
		return err
	}
	r.noteRecoveryPoint(point, "reported by status at the main site")
	r.cluster.DestroyMainSite()
	r.history.Note(history.Note{At: r.history.Now(), Kind: history.SiteDestroyed, Text: "all nodes of the main site were killed"})
	return nil
}

// fallBehind congests the replica's link and then cuts it. Without a switch it kills the replica.
func (r *running) fallBehind(ctx context.Context, replica *db.Node) error {
	sw, noSwitch := r.lab.Switch()
	if noSwitch != nil {
		replica.Kill()
		return nil
	}
	if err := sw.Replace(r.cluster.OffSite(net.Rule{BytesPerSecond: congestedLinkPerSec})); err != nil {
		return err
	}
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(congestion):
	}
	return sw.Replace(r.cluster.OffSite(net.Rule{Cut: true}))
}

func (r *running) noteRecoveryPoint(point time.Time, source string) {
	r.history.Note(history.Note{At: r.history.Now() - time.Since(point), Kind: history.RecoveryPoint, Text: source})
}
