package node

import (
	"github.com/quorumail/quorumail/ops/frontend"
	"github.com/quorumail/quorumail/ops/node/internal/ready"
	"github.com/quorumail/quorumail/ops/node/supervisor"
)

// startup reports how far a store node is from opening its client ports.
func (n *node) startup() supervisor.Startup {
	switch {
	case n.ready.Stage() != ready.Starting: // a drained node keeps its ports closed on purpose
		return supervisor.Started
	case n.cluster.Status().Leader == "" && len(n.cluster.Configuration().Servers) > 1:
		return supervisor.WaitingForOthers
	}
	return supervisor.Starting
}

// frontEndStartup is startup for a front end.
func frontEndStartup(f *frontend.FrontEnd) supervisor.Startup {
	switch {
	case f.Ready() == nil:
		return supervisor.Started
	case f.Able() != nil:
		return supervisor.WaitingForOthers
	}
	return supervisor.Starting
}

// frontEndCondition returns a line for "systemctl status".
func frontEndCondition(f *frontend.FrontEnd) string {
	if err := f.Ready(); err != nil {
		return "not serving: " + err.Error()
	}
	return "serving as a front end"
}
