package nemesis

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/jepsen/db"
	"github.com/quorumail/quorumail/jepsen/history"
	"github.com/quorumail/quorumail/jepsen/lab"
	"github.com/quorumail/quorumail/jepsen/net"
)

// network is the lab's switch, or ErrNotHere.
func (t *Target) network() (*net.Switch, error) {
	sw, err := t.Lab.Switch()
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrNotHere, err)
	}
	return sw, nil
}

// upTo is a random time of up to so many milliseconds.
func (t *Target) upTo(ms int) time.Duration { return time.Duration(t.Rand.IntN(ms)) * time.Millisecond }

// networkFaults cut and spoil links. The switch does it, so that nodes meet silence, not errors.
func networkFaults() []Fault {
	return []Fault{
		onNetwork("halves", func(t *Target, names []string) net.Plan {
			return net.Split(net.Halves(t.Rand, names))
		}),
		onNetwork("bridge", func(t *Target, names []string) net.Plan {
			mid := len(names) / 2
			return net.Bridge(names[:mid], names[mid], names[mid+1:])
		}),
		onNetwork("ring", func(t *Target, names []string) net.Plan {
			if len(names) < 4 {
				// With three a ring cuts nothing: a chain is the nearest thing.
				return net.Split(names[:1], names[len(names)-1:])
			}
			return net.Ring(names)
		}),
		onNetwork("one way", func(t *Target, names []string) net.Plan {
			return net.OneWay(names[:1], names[1:])
		}),
		onNetwork("isolate one", func(t *Target, names []string) net.Plan {
			return net.Isolate(names[0], append(names[1:], lab.Clients), net.Both)
		}),
		onLeaderLinks("isolate leader", func(t *Target, leader string, rest []string) net.Plan {
			return net.Isolate(leader, append(rest, lab.Clients), net.Both)
		}),
		onLeaderLinks("isolate leader from peers", func(t *Target, leader string, rest []string) net.Plan {
			return net.Isolate(leader, rest, net.Both)
		}),
		onLeaderLinks("leader hears nobody", func(t *Target, leader string, rest []string) net.Plan {
			return net.Isolate(leader, rest, net.In)
		}),
		onLeaderLinks("nobody hears leader", func(t *Target, leader string, rest []string) net.Plan {
			return net.Isolate(leader, rest, net.Out)
		}),
		onNetwork("lossy", func(t *Target, names []string) net.Plan {
			return net.Mesh(append(names, lab.Clients), net.Rule{Loss: 0.05, Duplicate: 0.05})
		}),
		onNetwork("jitter", func(t *Target, names []string) net.Plan {
			return net.Mesh(names, net.Rule{Delay: 5 * time.Millisecond, Jitter: 40 * time.Millisecond, Reorder: true})
		}),
		onNetwork("slow network", func(t *Target, names []string) net.Plan {
			return net.Mesh(names, net.Rule{Delay: 20 * time.Millisecond, BytesPerSecond: 2 << 20})
		}),
		onNetwork("slow follower", func(t *Target, names []string) net.Plan {
			return net.Merge(net.Between(names[:1], names[1:], net.Rule{Delay: 100 * time.Millisecond, BytesPerSecond: 128 << 10}),
				net.Between(names[1:], names[:1], net.Rule{Delay: 100 * time.Millisecond, BytesPerSecond: 128 << 10}))
		}),
		onNetwork("slow clients", func(t *Target, names []string) net.Plan {
			return net.Between([]string{lab.Clients}, names, net.Rule{Delay: 50 * time.Millisecond, BytesPerSecond: 64 << 10})
		}),
		onNetwork("grey: no Raft", func(t *Target, names []string) net.Plan {
			return net.Isolate(names[0], names[1:], net.Both).On(db.PortCluster)
		}),
		onNetwork("grey: no gossip", func(t *Target, names []string) net.Plan {
			return net.Isolate(names[0], names[1:], net.Both).On(db.PortGossip)
		}),
		onNetwork("no gossip between any nodes", func(t *Target, names []string) net.Plan { // as behind a firewall that lets TCP of the cluster's port through
			groups := make([][]string, len(names))
			for i := range names {
				groups[i] = names[i : i+1]
			}
			return net.Split(groups...).On(db.PortGossip)
		}),
		{Name: "back behind a line of 1 Mbit/s", Family: "process", Heavy: true, Inject: backBehindSlowLine},
		{Name: "flapping links", Family: "network", Inject: flap},
	}
}

// onNetwork is a fault of links among nodes in random order.
func onNetwork(name string, plan func(*Target, []string) net.Plan) Fault {
	return Fault{Name: name, Family: "network", Inject: func(_ context.Context, t *Target) (Done, error) {
		sw, err := t.network()
		if err != nil {
			return Done{}, err
		}
		names := nameList(some(t, len(t.Cluster.Nodes())))
		if len(names) < 2 {
			return Done{}, fmt.Errorf("%w: there is one node", ErrNotHere)
		}
		return apply(sw, plan(t, names))
	}}
}

// onLeaderLinks is a fault of the links of whoever leads.
func onLeaderLinks(name string, plan func(t *Target, leader string, rest []string) net.Plan) Fault {
	return Fault{Name: name, Family: "network", Inject: func(ctx context.Context, t *Target) (Done, error) {
		sw, err := t.network()
		if err != nil {
			return Done{}, err
		}
		leader, err := t.Cluster.WaitLeader(ctx)
		if err != nil {
			return Done{}, err
		}
		d, err := apply(sw, plan(t, leader.Name(), nameList(others(t, leader))))
		d.Nodes = []string{leader.Name()}
		return d, err
	}}
}

func apply(sw *net.Switch, p net.Plan) (Done, error) {
	if err := sw.Replace(p); err != nil {
		return Done{}, err
	}
	return Done{Nodes: ends(p), Down: none, Links: p, Detail: links(p), Undo: func(context.Context) error { sw.Heal(); return nil }}, nil
}

// ends are the nodes of a plan's links.
func ends(p net.Plan) []string {
	var out []string
	for l := range p {
		for _, e := range []string{l.From, l.To} {
			if e != lab.Clients && !slices.Contains(out, e) {
				out = append(out, e)
			}
		}
	}
	slices.Sort(out)
	return out
}

// links are a plan's links for people.
func links(p net.Plan) string {
	var out []string
	for l := range p {
		out = append(out, l.From+">"+l.To)
	}
	slices.Sort(out)
	return strings.Join(out, " ")
}

// flap cuts and heals random halves quickly, so that leaders change again and again.
func flap(ctx context.Context, t *Target) (Done, error) {
	sw, err := t.network()
	if err != nil {
		return Done{}, err
	}
	rounds := 3 + t.Rand.IntN(4)
	for range rounds {
		majority, minority := net.Halves(t.Rand, nameList(t.Cluster.Nodes()))
		if err := sw.Replace(net.Split(majority, minority)); err != nil {
			return Done{}, err
		}
		pause(ctx, 300*time.Millisecond+t.upTo(1200))
		sw.Heal()
		pause(ctx, t.upTo(400))
	}
	return Done{Nodes: nameList(t.Cluster.Nodes()), Detail: fmt.Sprintf("%d times", rounds)}, nil
}

// slowLine is 1 Mbit/s, as a site with a bad line has.
const slowLine = 1_000_000 / 8

// steadyCheckpoint is how much of one checkpoint shows that it is not cut off and begun anew; the rest would be waiting for the line. Compressed by
// a factor of ten, it takes half a minute.
const steadyCheckpoint = 10 * 30 * slowLine

// backBehindSlowLine lets a node miss what a few seconds of work write, and brings it back behind a slow line. It must come further there, though not
// as fast as the others write: before, it was sent the same again and again.
func backBehindSlowLine(ctx context.Context, t *Target) (Done, error) {
	sw, err := t.network()
	if err != nil {
		return Done{}, err
	}
	n := t.Cluster.Random(t.Rand)
	d := Done{Nodes: []string{n.Name()}}
	rest := nameList(others(t, n))
	if len(rest) == 0 {
		return d, fmt.Errorf("%w: there is one node", ErrNotHere)
	}
	n.Kill()
	leader, err := t.Cluster.WaitLeader(ctx)
	if err != nil {
		return d, err
	}
	has, err := leader.Status(ctx) // the node has no more than that
	if err != nil {
		return d, err
	}
	pause(ctx, 2*time.Second+t.upTo(4000))
	rule := net.Rule{Delay: 20 * time.Millisecond, BytesPerSecond: slowLine}
	if err := sw.Replace(net.Merge(net.Between([]string{n.Name()}, rest, rule), net.Between(rest, []string{n.Name()}, rule))); err != nil {
		return d, err
	}
	d.Undo = func(context.Context) error { sw.Heal(); return nil }
	if err := n.Start(ctx); err != nil {
		return d, err
	}
	began := time.Now()
	for {
		st, err := n.Status(ctx)
		if err == nil && st.Applied > has.Last {
			d.Detail = fmt.Sprintf("went on after %v", time.Since(began).Round(10*time.Millisecond))
			return d, nil
		}
		if got := n.CheckpointArrived(); got > steadyCheckpoint {
			d.Detail = fmt.Sprintf("missed more than the log keeps; %d MiB of one checkpoint came in %v", got>>20, time.Since(began).Round(time.Second))
			return d, nil
		}
		if ctx.Err() != nil {
			err := fmt.Errorf("%s does not get beyond entry %d behind a line of 1 Mbit/s: %w", n.Name(), has.Last, ctx.Err())
			t.History.Note(history.Note{At: t.History.Now(), Node: n.Name(), Kind: "unhealed", Text: err.Error()}) // with a better line it will
			return d, err
		}
		pause(ctx, 200*time.Millisecond)
	}
}
