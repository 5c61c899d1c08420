package node

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/membership/maintenance"
	"github.com/quorumail/quorumail/store"
)

// errRoleChanged stops a node in order, so that it can start again with the parts of its new role.
var errRoleChanged = errors.New("this node's role has changed: start it again")

// roleCheckInterval is how often a node compares its role with the one in the replicated state.
const roleCheckInterval = 500 * time.Millisecond

// assumeRole adapts the configuration to the role in node.json. The state has the last word, but
// it cannot be opened before its caches are sized.
func (h *host) assumeRole() {
	h.role = h.id.LastRole()
	h.cfg = h.cfg.ForRole(h.role)
	h.ports.Node = h.cfg
}

// followRole returns errRoleChanged once the cluster has given this node another role.
func (n *node) followRole(ctx context.Context) error {
	for task.Tick(ctx, roleCheckInterval) {
		// A node that is behind, as after a crash, may still see a role that it had earlier.
		if !n.ready.ServesReaders() {
			continue
		}
		role := n.replica.Role()
		if role == n.role || n.wasRemoved(n.id.ID) { // the state forgets the role of a removed node
			continue
		}
		if err := n.id.SaveRole(n.cfg.DataDir, role); err != nil {
			return fmt.Errorf("record this node's new role: %w", err)
		}
		n.log.Info("restarting in a new role", "pkg", "node", "from", n.role.String(), "to", role.String())
		return errRoleChanged
	}
	return nil
}

// restartInNewRole replaces the process if it has stopped for errRoleChanged, and otherwise returns
// err. It runs before systemd is told of a stop, after which systemd would kill the new process.
func (h *host) restartInNewRole(ctx context.Context, err error) error {
	if !errors.Is(err, errRoleChanged) {
		return err
	}
	if ctx.Err() != nil {
		return nil // the node was also told to stop, and its next start takes the new role
	}
	h.restart()
	return err
}

// nextConfig returns the configuration that a restart would read.
func (n *node) nextConfig() (*config.Config, error) {
	cfg, err := config.Load(n.configFile)
	if err != nil {
		return nil, err
	}
	return cfg, config.CheckFiles(n.configFile)
}

// answerFitness serves maintenance.MethodFitness.
func (n *node) answerFitness(context.Context, cluster.ServerID, []byte) ([]byte, error) {
	free, err := n.bodyFreeBytes()
	if err != nil {
		return nil, err
	}
	f := maintenance.Fitness{BodyBytes: n.blobs.Usage().LiveBytes}
	next, err := n.nextConfig()
	if err == nil {
		f.SpareBytes = free - next.Limits.MinFreeDiskBytes
		err = n.tryClosedPorts(next)
	}
	if err != nil {
		f.Obstacle = err.Error()
	}
	return json.Marshal(f)
}

// tryClosedPorts checks that the listeners which only a store node opens are available.
func (n *node) tryClosedPorts(next *config.Config) error {
	if n.role == store.RoleStore {
		return nil
	}
	for _, p := range next.ClientsOnly().TryPorts() {
		if !p.Dispensable {
			return fmt.Errorf("%s: %s", p.Key, p.Trouble)
		}
	}
	return nil
}

// copyingFirst reports whether this node is a replica that has not finished its first copy.
func (n *node) copyingFirst() bool {
	if n.role != store.RoleReplica {
		return false
	}
	point, err := n.replica.RecoveryPoint(store.ServerID(n.id.ID))
	return err != nil || point.Copying
}

// footprint sizes the files of a node. Zero means the default of the store concerned.
type footprint struct {
	logBytes         int64
	logSegmentBytes  int
	bodySegmentBytes int64
	reserveBytes     int64

	// A store keeps about six write-ahead logs of the size of its memtable. The state's memtable must
	// not be smaller than on a store node, or the witness applies commands more slowly and falls behind.
	bodyIndexMemTableBytes uint64
	noSpareStateLogs       bool
}

// footprint keeps the fixed disk usage of a witness small. A store node that is further behind
// than the witness's short log gets a snapshot from it.
func (h *host) footprint() footprint {
	if h.role != store.RoleWitness {
		return footprint{}
	}
	return footprint{logBytes: 32 << 20, logSegmentBytes: 4 << 20, bodySegmentBytes: 8 << 20, reserveBytes: 10 << 20,
		bodyIndexMemTableBytes: 1 << 20, noSpareStateLogs: true}
}

// requestHeapBytes is the part of the heap limit that is set aside for the requests of clients.
func (n *node) requestHeapBytes() int64 {
	if n.role != store.RoleStore {
		return 0
	}
	return n.memory.Size()
}
