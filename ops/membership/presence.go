package membership

import (
	"context"
	"log/slog"
	"maps"
	"sync/atomic"
	"time"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/health"
)

const (
	// absencePatience lets a single lost call, or nodes that start together, pass without a word.
	absencePatience = 5 * time.Second
	remindEvery     = time.Hour
)

// PresenceConfig is what a Presence needs. There are no defaults.
type PresenceConfig struct {
	Name, DataDir string // of this node
	Contacts      func() map[cluster.ServerID]cluster.Contact
	NameOf        func(cluster.ServerID) string
	Logger        *slog.Logger
}

// Presence tells the log when a member goes and when it is back, and notices that this node itself was removed. The replicated state cannot tell it
// that: a voter gets no entries any more by the time its removal is written there.
type Presence struct {
	cfg     PresenceConfig
	removed atomic.Bool

	absent      map[cluster.ServerID]absence // Run's alone
	toldRemoved time.Time                    // Run's alone
}

type absence struct{ since, told time.Time }

// NewPresence makes one that has seen nothing yet.
func NewPresence(cfg PresenceConfig) *Presence {
	return &Presence{cfg: cfg, absent: map[cluster.ServerID]absence{}}
}

// Run watches until ctx ends.
func (p *Presence) Run(ctx context.Context) error {
	task.Every(ctx, 500*time.Millisecond, func(context.Context) { p.see(p.cfg.Contacts(), time.Now()) })
	return nil
}

// Findings has one if this node was removed.
func (p *Presence) Findings() []health.Finding {
	if !p.removed.Load() {
		return nil
	}
	return []health.Finding{health.Removed(p.cfg.Name, p.cfg.DataDir)}
}

func (p *Presence) see(contacts map[cluster.ServerID]cluster.Contact, now time.Time) {
	for _, with := range contacts {
		if with.ShutOut {
			p.removed.Store(true)
		}
	}
	if found := p.Findings(); found != nil {
		if now.Sub(p.toldRemoved) >= remindEvery {
			p.toldRemoved = now
			p.cfg.Logger.Error("this node was removed from the cluster", "pkg", "membership", "remedy", found[0].Remedy.EN)
		}
		return
	}
	maps.DeleteFunc(p.absent, func(id cluster.ServerID, _ absence) bool {
		_, member := contacts[id]
		return !member
	})
	for id, with := range contacts {
		if with.Trouble == "" {
			p.answers(id, now)
		} else {
			p.silent(id, with.Trouble, now)
		}
	}
}

func (p *Presence) answers(id cluster.ServerID, now time.Time) {
	if a := p.absent[id]; !a.told.IsZero() {
		p.cfg.Logger.Info("a node is reachable again", "pkg", "membership", "node", id, "name", p.cfg.NameOf(id), "away", now.Sub(a.since).Round(time.Second))
	}
	delete(p.absent, id)
}

func (p *Presence) silent(id cluster.ServerID, why string, now time.Time) {
	a, known := p.absent[id]
	if !known {
		a.since = now
	}
	if away := now.Sub(a.since); away >= absencePatience && now.Sub(a.told) >= remindEvery {
		a.told = now
		p.cfg.Logger.Warn("a node is unreachable", "pkg", "membership", "node", id, "name", p.cfg.NameOf(id), "away", away.Round(time.Second), "err", why)
	}
	p.absent[id] = a
}
