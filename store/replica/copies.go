package replica

import (
	"context"
	"fmt"
	"io"
	"slices"
	"sync/atomic"
	"time"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/broken"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// slowCopyBytesPerSecond is the rate that a copy to a store node is expected to reach.
const slowCopyBytesPerSecond = 8 << 20

// copyResult is how one server's copy of a body ended.
type copyResult struct {
	server      store.ServerID
	incarnation [16]byte // of the server's data, if err is nil
	err         error
}

// copyPlan says where a new body goes.
type copyPlan struct {
	// sets are the voters and, during a membership change, the target voters. The body needs a
	// majority of each (B1, B4).
	sets          [][]store.ServerID
	configuration uint64
	// stores get the body at once. One that does not vote counts towards no majority, but its copy
	// spares it a repair: a node that always lacked the latest bodies would never become a voter.
	stores []store.ServerID
	// witnesses get the body only if the store nodes fail or are slow.
	witnesses []store.ServerID
}

func (r *Replica) planCopies() (plan copyPlan, err error) {
	voters, configuration := r.cfg.Peers.Voters()
	if len(voters) == 0 {
		return plan, store.Errorf(store.ErrUnavailable, "no voting nodes are known")
	}
	if broken.On(broken.QuorumSet) {
		self := []store.ServerID{r.cfg.Self}
		return copyPlan{sets: [][]store.ServerID{self}, configuration: configuration, stores: self}, nil
	}
	plan = copyPlan{sets: [][]store.ServerID{voters}, configuration: configuration}
	err = r.withPlacement(func(_ *state.View, p *state.Placement) error {
		if future := p.TargetVoters(); len(future) > 0 {
			plan.sets = append(plan.sets, future)
		}
		voting := slices.Concat(plan.sets...)
		all := slices.Concat(voting, r.cfg.Peers.Servers(), []store.ServerID{r.cfg.Self})
		slices.Sort(all)
		for _, id := range slices.Compact(all) {
			if p.Role(id) == store.RoleStore {
				plan.stores = append(plan.stores, id)
			} else if slices.Contains(voting, id) {
				plan.witnesses = append(plan.witnesses, id)
			}
		}
		return nil
	})
	return plan, err
}

// copying is one body on its way to the members.
type copying struct {
	r       *Replica
	plan    copyPlan
	upload  *Upload
	id      store.BodyID
	epoch   uint64
	results chan copyResult

	began    time.Time
	leeway   time.Duration // see slowAfter
	firstAck atomic.Int64  // nanoseconds after began; 0 until there is one

	// The copies outlive the call that began them: one that is nearly done spares the cluster a repair.
	ctx     context.Context
	cancel  context.CancelFunc
	memory  int64
	running atomic.Int32 // copies, and one for replicate itself
}

// replicate streams a body to the store nodes, and fills in ref's quorum once a majority of the
// voters has acknowledged its fsync (B1). It waits Intervals.Straggler for the others, whose copies
// may go on for Intervals.Abandon.
func (r *Replica) replicate(ctx context.Context, u *Upload, id store.BodyID, ref *storepb.BodyRef) error {
	lost, err := r.quorumLost()
	if err != nil {
		return err
	}
	plan, err := r.planCopies()
	if err != nil {
		return err
	}
	targets := len(plan.stores) + len(plan.witnesses)
	c := &copying{r: r, plan: plan, upload: u, id: id, epoch: ref.Epoch, results: make(chan copyResult, targets), memory: ref.EncodedBytes,
		began: time.Now(), leeway: r.cfg.Intervals.SlowCopy + time.Duration(ref.EncodedBytes)*time.Second/slowCopyBytesPerSecond}
	if u.encoded.Bytes() == nil {
		c.memory = int64(targets) * streamBuffer // the body is in its spool: a few large ones on a slow line must not keep all others out
	}
	if err := r.uploads.reserveBytes(c.memory); err != nil {
		return err
	}
	r.cfg.Metrics.UploadBytes.Add(float64(ref.EncodedBytes))
	c.ctx, c.cancel = context.WithCancel(context.WithoutCancel(ctx))
	c.running.Store(1)
	defer c.done()
	acks, err := c.gather(ctx, lost)
	if err != nil {
		c.cancel()
		return err
	}
	ref.Configuration, ref.Quorum = plan.configuration, acks
	time.AfterFunc(r.cfg.Intervals.Abandon, c.cancel)
	return nil
}

// start begins a copy to each of some servers.
func (c *copying) start(servers []store.ServerID) {
	for _, to := range servers {
		c.upload.retain()
		c.running.Add(1)
		c.r.wg.Go(func() {
			res := copyResult{server: to}
			res.incarnation, res.err = c.r.copyTo(c.ctx, to, c.id, c.epoch, c.upload)
			if res.err == nil {
				c.acknowledged(to)
			}
			c.upload.release()
			c.results <- res
			c.done()
		})
	}
}

func (c *copying) acknowledged(by store.ServerID) {
	took := time.Since(c.began)
	c.firstAck.CompareAndSwap(0, max(int64(took), 1))
	if took < c.slowAfter() {
		c.r.slow.Delete(by)
	}
}

// slowAfter returns how long a store node may take. It is measured against the fastest one: if all
// are equally busy, a witness's copy only adds to the load.
func (c *copying) slowAfter() time.Duration {
	return 2*time.Duration(c.firstAck.Load()) + c.leeway
}

func (c *copying) done() {
	if c.running.Add(-1) == 0 {
		c.r.uploads.releaseBytes(c.memory)
		c.cancel()
	}
}

// copyTo makes one copy durable on one server and returns its data's mark.
func (r *Replica) copyTo(ctx context.Context, to store.ServerID, id store.BodyID, epoch uint64, u *Upload) ([16]byte, error) {
	if to != r.cfg.Self {
		return r.sendBody(ctx, to, id, epoch, u.encoded)
	}
	err := r.cfg.Blobs.Put(ctx, id, epoch, u.encoded.Open(), u.encoded.CompressedBytes, true)
	return r.cfg.DataIncarnation, err
}

// encodedBody is a container that can be read more than once.
type encodedBody interface {
	Open() *io.SectionReader
}

// sendBody streams a body to a peer and waits until it is durable there. A connection that was used before may have died since: then once more
// on a new one, which is harmless because the peer knows the body by its id.
func (r *Replica) sendBody(ctx context.Context, to store.ServerID, id store.BodyID, epoch uint64, body encodedBody) (incarnation [16]byte, err error) {
	for {
		s, err := r.pools.get(ctx, to, methodPut)
		if err != nil {
			return incarnation, err
		}
		incarnation, status, err := s.put(ctx, id, epoch, body.Open())
		s.release(err == nil)
		if err == nil {
			return incarnation, statusError(status)
		}
		if !s.reused || ctx.Err() != nil {
			return incarnation, fmt.Errorf("send body %v: %w", id, err)
		}
	}
}
