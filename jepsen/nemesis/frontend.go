package nemesis

import "context"

// FrontEndFaults are those that a run with a front end has besides the chosen ones.
func FrontEndFaults() []Fault {
	return []Fault{
		{Name: "kill front end", Family: "front end", Inject: func(_ context.Context, t *Target) (Done, error) {
			d := kill(t.Cluster.FrontEnd())
			d.Down = everyNode(t)
			return d, nil
		}},
		{Name: "restart front end", Family: "front end", Inject: func(ctx context.Context, t *Target) (Done, error) {
			d, err := restart(ctx, t.Cluster.FrontEnd())
			d.Down = everyNode(t)
			return d, err
		}},
		{Name: "front end thrown away", Family: "front end", Inject: func(_ context.Context, t *Target) (Done, error) {
			n := t.Cluster.FrontEnd()
			return Done{Nodes: []string{n.Name()}, Down: everyNode(t)}, n.Destroy() // the general healing lets another join
		}},
	}
}
