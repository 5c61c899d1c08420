package replica

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// upkeep is what the repair loop remembers about the placement of bodies. Fields that are not atomic
// belong to that loop. Fetching and dropping share the loop, so that a drop never overlaps with the
// fetches that follow a change of role.
type upkeep struct {
	nextReport time.Time
	// rebuilt is the Server.RoleIndex for which a former witness has fetched all bodies.
	rebuilt atomic.Uint64

	// checked is the email id below which a witness has found every body that it must hold.
	checked  atomic.Uint64
	recheck  atomic.Bool // checked must start again from 0
	nextDrop time.Time
}

// needsAll reports whether this store node may lack bodies that are not noted as missing: after a
// snapshot, or after it was a witness.
func (r *Replica) needsAll() bool { return r.needsAllAs(r.self()) }

func (r *Replica) needsAllAs(self *storepb.Server) bool {
	return r.cfg.Machine.NeedsAllBodies() || state.Rebuilding(self) && r.upkeep.rebuilt.Load() != self.RoleIndex
}

// reportSynced tells the cluster up to which email this store node's bodies are durable, so that a
// witness can drop its copies (W1). An applied inline body is not durable yet, hence the Sync.
func (r *Replica) reportSynced(ctx context.Context) error {
	if time.Now().Before(r.upkeep.nextReport) {
		return nil
	}
	r.upkeep.nextReport = time.Now().Add(r.cfg.Intervals.Settle)
	op, err := r.dueReport()
	if err != nil || op == nil {
		return err
	}
	if err := r.cfg.Blobs.Sync(); err != nil {
		return fmt.Errorf("sync bodies: %w", err)
	}
	return r.reportBodies(ctx, op)
}

// dueReport returns nil if no report is needed, or if this node cannot vouch for its bodies.
func (r *Replica) dueReport() (op *storepb.ReportBodies, err error) {
	generation := r.cfg.Machine.Generation()
	err = r.withPlacement(func(_ *state.View, p *state.Placement) error {
		self := p.Server(r.cfg.Self)
		if self == nil || p.Role(r.cfg.Self) != store.RoleStore || r.needsAllAs(self) {
			return nil
		}
		behind := self.SyncedBelow < p.NextEmail() || p.SettledBelow() < p.Settleable()
		if state.Rebuilding(self) || behind && len(p.Witnesses()) > 0 {
			op = &storepb.ReportBodies{Index: p.Index, SyncedBelow: p.NextEmail()}
		}
		return nil
	})
	if r.cfg.Machine.Generation() != generation {
		return nil, err // a snapshot arrived meanwhile
	}
	return op, err
}

func (r *Replica) reportBodies(ctx context.Context, op *storepb.ReportBodies) error {
	err := r.maintain(ctx, func(c *storepb.Command) { c.Op = &storepb.Command_ReportBodies{ReportBodies: op} })
	if err == nil || errors.Is(err, store.ErrConflict) { // the role has changed meanwhile
		return nil
	}
	return fmt.Errorf("report the stored bodies: %w", err)
}

// Redundancy says how many copies of the message bodies exist (W5).
type Redundancy struct {
	// FullCopies are the voting store nodes that hold all mail, whether they are reachable or not. A
	// node that is joining, or that was a witness and is still fetching, is not among them.
	FullCopies []store.ServerID
	// Settled counts the messages that a witness does not hold. With a single full copy, each of them
	// has one copy until a node that is being rebuilt has fetched it.
	Settled int64
	// Unsettled counts the newer messages, which are on a quorum of the voters.
	Unsettled int64
}

// maxCountedEmails bounds the counts of Redundancy.
const maxCountedEmails = 1_000_000

// Redundancy counts up to a million messages of each kind. That reads their keys, so call it only
// when a store node is missing or being rebuilt.
func (r *Replica) Redundancy() (out Redundancy, err error) {
	err = r.withPlacement(func(_ *state.View, p *state.Placement) error {
		out.FullCopies = p.FullCopies()
		out.Settled, out.Unsettled, err = p.CountEmails(maxCountedEmails)
		return err
	})
	return out, err
}
