package replica

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/blob"
)

const (
	// methodPull is methodGet with an offset, so that a large body survives broken connections.
	methodPull = "replica/pull"
	// pullWindow is how many bytes are requested at once. It fills 80 Mbit/s at a round trip of 200 ms.
	// A larger window would queue on slow links, in front of the log.
	pullWindow = 2 << 20
	// pullStreams bounds the bodies that are requested at once.
	pullStreams = 32
	// pullPause is how long a body may make no progress. It includes the wait for the bandwidth limit.
	pullPause = 30 * time.Second
)

// wantedBody is a body that an off-site replica has to fetch.
type wantedBody struct {
	email     store.EmailID
	id        store.BodyID
	sizeBytes int64
	damaged   bool // the replica held it before

	stored   bool
	err      error        // of the last attempt
	part     *fetchedBody // what has arrived; nil: nothing
	received int64
}

// Write appends to the part that has arrived.
func (w *wantedBody) Write(p []byte) (int, error) {
	n, err := w.part.Write(p)
	w.received += int64(n)
	return n, err
}

func (w *wantedBody) discard() {
	if w.part != nil {
		_ = w.part.Close() // a temporary file without a name
	}
	w.part, w.received = nil, 0
}

// puller fetches bodies over the link to the main site.
type puller struct {
	r *Replica
	// source supplied the last body and is asked first. A node that is down then costs one timeout, and
	// not one for every few bodies.
	source atomic.Pointer[store.ServerID]
}

// fetchAll stores bodies without syncing them, and notes the outcome in each.
func (p *puller) fetchAll(ctx context.Context, bodies []*wantedBody) {
	ctx, giveUp := context.WithCancelCause(ctx)
	defer giveUp(nil)
	var running sync.WaitGroup
	defer running.Wait()
	window := semaphore.NewWeighted(pullWindow)
	for _, w := range bodies {
		weight := min(max(w.sizeBytes, pullWindow/pullStreams), pullWindow/2)
		if window.Acquire(ctx, weight) != nil {
			w.err = context.Cause(ctx)
			continue
		}
		running.Go(func() {
			defer window.Release(weight)
			w.err = p.fetch(ctx, w)
			switch {
			case w.err == nil:
				w.stored = true
				p.r.cfg.Metrics.Fetched.Inc()
			case ctx.Err() != nil:
				w.err = context.Cause(ctx)
			default:
				p.r.cfg.Metrics.FetchFailures.Inc()
			}
			if errors.Is(w.err, errNobody) || errors.Is(w.err, store.ErrNoSpace) {
				giveUp(w.err) // the others would fail likewise
			}
			if w.stored || w.sizeBytes <= spoolMemoryBytes { // only parts on disk are kept for the next attempt
				w.discard()
			}
		})
	}
}

// fetch asks one node after the other for a body, and stores it.
func (p *puller) fetch(ctx context.Context, w *wantedBody) error {
	r := p.r
	if err := r.roomFor(r.arriving.Load()); err != nil {
		return err
	}
	var failures []error
	reached, nowhere := false, true
	for _, peer := range p.sources() {
		err := p.fetchFrom(ctx, peer, w)
		if err == nil {
			if r.RoleOf(peer) == store.RoleStore {
				p.source.Store(&peer)
			}
			return p.store(ctx, w)
		}
		if errors.Is(err, errNoRoom) {
			return fmt.Errorf("%w: %w", blob.ErrNoSpace, err)
		}
		reached = reached || !errors.Is(err, errNoStream)
		nowhere = nowhere && (errors.Is(err, blob.ErrNotFound) || errors.Is(err, blob.ErrCorrupt))
		failures = append(failures, fmt.Errorf("%s: %w", peer, err))
	}
	cause := store.ErrUnavailable
	if !reached {
		cause = errNobody
	} else if nowhere {
		cause = errNowhere
	}
	return fmt.Errorf("fetch body %v: %w: %v", w.id, cause, errors.Join(failures...))
}

// sources returns the other members, in the order in which they are asked.
func (p *puller) sources() []store.ServerID {
	r := p.r
	peers := r.peersWithRole(store.RoleStore)
	rand.Shuffle(len(peers), func(i, j int) { peers[i], peers[j] = peers[j], peers[i] })
	if last := p.source.Load(); last != nil {
		if i := slices.Index(peers, *last); i > 0 {
			peers[0], peers[i] = peers[i], peers[0]
		}
	}
	peers = slices.Concat(peers, r.peersWithRole(store.RoleWitness), r.peersWithRole(store.RoleReplica))
	peers = slices.DeleteFunc(peers, func(id store.ServerID) bool { return id == r.cfg.Self })
	slices.SortStableFunc(peers, r.pools.compareReach)
	return peers
}

// fetchFrom completes and verifies w.part. It reconnects for as long as that brings more bytes.
func (p *puller) fetchFrom(ctx context.Context, peer store.ServerID, w *wantedBody) error {
	r := p.r
	for {
		s, err := r.pools.get(ctx, peer, methodPull)
		if err != nil {
			return err
		}
		before := w.received
		s.limit = pullPause
		status, err := s.ask(ctx, binary.BigEndian.AppendUint64(w.id[:], uint64(before)), func(rest int64) (io.Writer, error) {
			return w, p.prepare(w, rest)
		})
		s.release(err == nil)
		if err == nil {
			if err = statusError(status); err == nil {
				err = w.part.verify(w.id)
			}
			if err != nil && !errors.Is(err, blob.ErrNotFound) {
				w.discard()
			}
			return err
		}
		var broken net.Error
		if stalled := errors.As(err, &broken) && broken.Timeout(); ctx.Err() != nil || errors.Is(err, errNoRoom) {
			return err
		} else if w.received <= before && (stalled || !s.reused) {
			r.pools.failed(peer)
			return err
		}
	}
}

// prepare makes room for a body, of which rest bytes are about to arrive.
func (p *puller) prepare(w *wantedBody, rest int64) error {
	if w.part == nil {
		w.part = &fetchedBody{}
		err := w.part.create(p.r.cfg.SpoolDir, rest, p.r.spoolRepair)
		if err != nil {
			w.discard()
		}
		return err
	}
	if w.received+rest != w.part.size {
		w.discard()
		return errors.New("the nodes hold the body in different encodings")
	}
	return nil
}

func (p *puller) store(ctx context.Context, w *wantedBody) error {
	epoch, err := p.r.currentEpoch()
	if err != nil {
		return err
	}
	return p.r.cfg.Blobs.Put(ctx, w.id, epoch, w.part.Open(), w.part.size, false)
}

// servePull gives bodies to an off-site replica.
func (r *Replica) servePull(ctx context.Context, from store.ServerID, c net.Conn) error {
	stop := context.AfterFunc(ctx, func() { c.Close() })
	defer stop()
	s := newStream(c, r.cfg.Intervals.Stream)
	for {
		var request [store.BodyIDBytes + 8]byte
		err := r.nextRequest(s, request[:])
		if err == nil {
			err = r.giveBody(store.BodyID(request[:store.BodyIDBytes]), binary.BigEndian.Uint64(request[store.BodyIDBytes:]), s)
		}
		if err == nil {
			err = s.out.Flush()
		}
		if err != nil { // broken connections are normal on this link, and the replica reports what lasts
			r.cfg.Logger.Debug("a transfer of message bodies to a replica ended", "replica", string(from), "err", err)
			return nil
		}
	}
}
