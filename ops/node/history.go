package node

import (
	"context"
	"math"
	"path/filepath"
	"time"

	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/health"
	"github.com/quorumail/quorumail/ops/health/survey"
	"github.com/quorumail/quorumail/ops/internal/monitoring/statistics"
	"github.com/quorumail/quorumail/ops/internal/peercall"
	"github.com/quorumail/quorumail/ops/internal/rejections"
)

// This file wires the history that each node keeps outside the Raft log.

func (n *node) storeNodes() peercall.Nodes {
	return peercall.Nodes{List: n.roster.StoreNodes, Name: n.roster.Name, Call: n.cluster.Call}
}

func (n *node) openRejections() {
	n.rejections = rejections.Open(rejections.Config{Path: filepath.Join(n.cfg.DataDir, "rejections.jsonl"), Node: n.cfg.Name, Now: time.Now, Logger: n.log,
		Keep: func() time.Duration {
			return time.Duration(config.TraceKeepDays.From(n.directory.Lookup)) * 24 * time.Hour
		},
		LowDisk: func() bool { _, low := n.replica.DiskThreshold(); return low }})
}

func (n *node) gatherRejections(ctx context.Context, q rejections.Query) (rejections.Result, peercall.Missing) {
	return rejections.Gather(ctx, n.storeNodes(), q)
}

func (n *node) openStatistics() {
	n.statistics = statistics.Open(tuned(n.platform, statistics.Config{Path: filepath.Join(n.cfg.DataDir, "statistics.json"), Node: n.cfg.Name,
		Nodes: n.storeNodes(), Zone: func() *time.Location { return config.SiteTimeZone.From(n.directory.Lookup) }, Now: n.roster.Now, Logger: n.log}))
	n.cluster.Handle(statistics.Method, peercall.Handler(n.statistics.Share))
}

func (n *node) runStatistics(ctx context.Context) error {
	return n.statistics.Run(ctx, func() statistics.Reading {
		age := n.queueAge()
		n.meters.SetQueueAge(age)
		return statistics.Reading{Totals: n.meters.Totals(), QueueAge: age, DiskUsed: n.diskUsed()}
	})
}

// queueAge returns nil while this node's copy of the queue may be out of date.
func (n *node) queueAge() *float64 {
	if !n.ready.ServesReaders() {
		return nil
	}
	v := n.replica.View()
	defer v.Close()
	wait, known, err := survey.LongestWait(v, n.roster.Now())
	if err != nil || !known {
		return nil
	}
	seconds := math.Round(wait.Seconds())
	return &seconds
}

// diskUsed returns the percentage in use of the fuller disk.
func (n *node) diskUsed() *float64 {
	data, bodies, err := n.space.Disks()
	if err != nil || data.TotalBytes == 0 {
		return nil
	}
	percent := func(d health.Disk) float64 {
		return math.Round(1000*float64(d.TotalBytes-d.FreeBytes)/float64(d.TotalBytes)) / 10
	}
	used := percent(data)
	if bodies != nil && bodies.TotalBytes > 0 {
		used = max(used, percent(*bodies))
	}
	return &used
}
