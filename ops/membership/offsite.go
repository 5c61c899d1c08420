package membership

import (
	"context"
	"encoding/json"
	"sync"
	"time"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/cluster/gossip"
	"github.com/quorumail/quorumail/internal/task"
)

// An off-site replica takes no part in gossip. Its probes would time out on the link, and it would
// tell the main site that healthy nodes are dead, which moves their queue entries. The two sites poll
// each other's health over the cluster port instead.

const (
	methodOffsiteHealth = "offsite.health"
	offsitePollEvery    = 2 * time.Second
	// offsiteSilence is how long a member at the other site may be silent and still count as alive.
	offsiteSilence = 15 * time.Second
)

// polledMembers is the health of the members at the other site.
type polledMembers struct {
	mu sync.Mutex
	of map[cluster.ServerID]gossip.Member // guarded by mu
}

type offsiteHealth struct {
	Name string `json:"name"`
	gossip.Health
}

func (t *Talker) answerOffsiteHealth(context.Context, cluster.ServerID, []byte) ([]byte, error) {
	return json.Marshal(offsiteHealth{t.cfg.Name, t.cfg.Health()})
}

// crossesSites reports whether this node or the member is an off-site replica.
func (t *Talker) crossesSites(id cluster.ServerID) bool {
	return t.cfg.IsOffsite(id) || t.cfg.IsOffsite(t.cfg.Self)
}

// pollOffsite polls the members that gossip does not cover, until ctx ends.
func (t *Talker) pollOffsite(ctx context.Context) {
	var polls sync.WaitGroup
	defer polls.Wait()
	for ; ctx.Err() == nil; task.Tick(ctx, offsitePollEvery) {
		for _, m := range t.cfg.Members.Configuration().Servers {
			if t.crossesSites(m.ID) {
				polls.Go(func() { t.poll(ctx, m.ID) })
			}
		}
	}
}

func (t *Talker) poll(ctx context.Context, id cluster.ServerID) {
	ctx, cancel := context.WithTimeout(ctx, offsiteSilence)
	defer cancel()
	var h offsiteHealth
	raw, err := t.cfg.Calls.Call(ctx, id, methodOffsiteHealth, nil)
	if err != nil || json.Unmarshal(raw, &h) != nil {
		return // polledMember notices the silence
	}
	m, _ := t.polledMember(id)
	if m.Heard = time.Now(); m.State != gossip.Alive {
		m.Since = m.Heard
	}
	m.ID, m.Name, m.State, m.Health = string(id), h.Name, gossip.Alive, h.Health
	t.polled.mu.Lock()
	defer t.polled.mu.Unlock()
	t.polled.of[id] = m
}

// polledMember returns a member that has answered a poll at some time.
func (t *Talker) polledMember(id cluster.ServerID) (m gossip.Member, found bool) {
	t.polled.mu.Lock()
	defer t.polled.mu.Unlock()
	if m, found = t.polled.of[id]; found && time.Since(m.Heard) > offsiteSilence {
		m.State, m.Since = gossip.Dead, m.Heard.Add(offsiteSilence)
	}
	return m, found
}
