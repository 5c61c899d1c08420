package status

import (
	"slices"
	"sync"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/health"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
)

// maxMissing bounds the count of the bodies that a node has yet to fetch.
const maxMissing = 10000

// witness describes the disk that takes the bodies if the node is a witness, and otherwise returns nil.
func (r *Reporter) witness(disk health.Disk, bodyDisk *health.Disk) (*health.Witness, error) {
	if r.Replica.Role() != store.RoleWitness {
		return nil, nil
	}
	daily, err := r.mailRate.get(func() (int64, error) {
		v := r.Replica.View()
		defer v.Close()
		return dailyMailBytes(v, r.Roster.Now())
	})
	if err != nil {
		return nil, err
	}
	if bodyDisk != nil && !disk.Full {
		disk = *bodyDisk
	}
	w, held := health.NewWitness(disk, daily), r.Bodies()
	w.HeldBodies, w.HeldBytes = int(held.Bodies), held.LiveBytes
	return w, nil
}

// SingleCopy counts the messages whose body is on only one of the reachable nodes, because the
// witness has dropped it and the other store node is down, lost or being rebuilt (W5).
func (r *Reporter) SingleCopy(nodes []health.Node) (int, error) {
	v := r.Replica.View()
	defer v.Close()
	p, err := v.Placement()
	if err != nil || !oneFullCopy(p, nodes) {
		return 0, err
	}
	settled, err := r.settled.get(func() (int64, error) {
		redundancy, err := r.Replica.Redundancy()
		return redundancy.Settled, err
	})
	count := int(settled)
	for _, n := range nodes {
		// What a new store node has fetched has two copies again. It may not have begun to count.
		if n.Is(store.RoleStore) && n.Vitals != nil && !slices.Contains(p.FullCopies(), store.ServerID(n.ID)) &&
			n.Vitals.MissingBodies > 0 && n.Vitals.MissingBodies != maxMissing {
			count = min(count, n.Vitals.MissingBodies)
		}
	}
	return count, err
}

// oneFullCopy reports whether the cluster relies on a witness, and exactly one of the reachable
// nodes holds all mail.
func oneFullCopy(p *state.Placement, nodes []health.Node) bool {
	witness, copies := false, 0
	for _, n := range nodes {
		id := store.ServerID(n.ID)
		witness = witness || n.Voter && (p.Role(id) == store.RoleWitness || state.Rebuilding(p.Server(id)))
		if n.Reached && slices.Contains(p.FullCopies(), id) {
			copies++
		}
	}
	return witness && copies == 1
}

// addRoles fills in the parts of a status that depend on the roles. It needs out.Members.
func (r *Reporter) addRoles(out *admin.Status) (err error) {
	out.Role = r.Replica.Role().String()
	var nodes []health.Node
	for _, m := range out.Members {
		nodes = append(nodes, health.Node{ID: m.ID, Role: m.Role, Voter: m.Voter, Reached: m.Unreachable == ""})
		if m.ID == out.ID {
			out.RecoveryPointSeconds = m.RecoveryPointSeconds
		}
	}
	if out.SingleCopy, err = r.SingleCopy(nodes); err != nil {
		return err
	}
	if disk, bodyDisk, err := r.Disks(); err == nil { // Examine reports a disk that cannot be measured
		out.Witness, err = r.witness(disk, bodyDisk)
		return err
	}
	return nil
}

// costlyCount caches a figure that takes a scan of the state. It is kept for so long that the scans
// take a hundredth of the time, which keeps it current in a small cluster.
type costlyCount struct {
	mu    sync.Mutex
	value int64     // guarded by mu
	until time.Time // guarded by mu
}

func (c *costlyCount) get(count func() (int64, error)) (int64, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if began := time.Now(); !began.Before(c.until) {
		value, err := count()
		if err != nil {
			return 0, err
		}
		c.value, c.until = value, began.Add(min(100*time.Since(began), time.Minute))
	}
	return c.value, nil
}
