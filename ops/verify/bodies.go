package verify

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// One request has at most batchBodies bodies, and ends with the one that reaches batchBytes.
const (
	batchBodies = 1000
	batchBytes  = 32 << 20
)

type body struct {
	email store.EmailID
	ref   bodyRef
}

func bodyOf(id store.EmailID, e *storepb.Email) body {
	return body{id, bodyRef{e.BodyId, e.EncodedBytes}}
}

// bodyState is what the voters said of a body.
type bodyState struct {
	state string
	bad   []string // the nodes on which it is missing or corrupt
}

func (x *row) setBody(b bodyState) {
	if x.Body = b.state; len(b.bad) > 0 {
		x.Detail = strings.TrimPrefix(x.Detail+"; the body is missing or corrupt on "+strings.Join(b.bad, ", "), "; ")
	}
}

// checkBodies has every voter read the bodies. One that was deleted meanwhile gets no state.
func (r *run) checkBodies(ctx context.Context, list []body) (map[store.EmailID]bodyState, error) {
	states := make(map[store.EmailID]bodyState, len(list))
	for len(list) > 0 {
		n := 0
		for size := int64(0); n < min(len(list), batchBodies) && size < batchBytes; n++ {
			size += list[n].ref.Bytes
		}
		if err := r.checkBatch(ctx, list[:n], states); err != nil {
			return nil, err
		}
		if err := r.progress(); err != nil {
			return nil, err
		}
		list = list[n:]
	}
	return states, nil
}

func (r *run) checkBatch(ctx context.Context, batch []body, states map[store.EmailID]bodyState) error {
	batch, err := r.checkTiered(ctx, batch, states)
	if err != nil || len(batch) == 0 {
		return err
	}
	voters, err := r.voters()
	if err != nil {
		return err
	}
	answers := r.readOn(ctx, voters, batch)
	v, err := r.latest(ctx) // it shows every deletion that a voter has acted on
	if err != nil {
		return err
	}
	defer v.Close()
	partial, needed, err := requiredCopies(v, voters)
	if err != nil {
		return err
	}
	var tiered []body // since the voters were asked
	for i, b := range batch {
		var s bodyState
		good, silent := 0, 0
		for j, readable := range answers {
			switch {
			case readable == nil:
				silent++
			case readable[i]:
				good++
			case !partial[voters[j]]:
				s.bad = append(s.bad, r.name(voters[j]))
			}
		}
		if len(s.bad) > 0 || good < needed {
			if live, err := v.IsLive(b.email); err != nil {
				return err
			} else if !live {
				continue
			}
			if moved, err := v.IsTiered(store.BodyID(b.ref.ID)); err != nil {
				return err
			} else if moved {
				tiered = append(tiered, b)
				continue
			}
		}
		for _, name := range s.bad {
			r.report.BadCopies[name]++
		}
		s.state = judgeBody(good, silent, needed)
		states[b.email] = s
		r.report.Bodies[s.state]++
	}
	return r.readTiered(ctx, tiered, states)
}

// requiredCopies returns the voters that rightly lack most bodies, and how many copies a body needs.
// Those voters are the witnesses, also while they become store nodes. Their copies count, but no
// more copies are needed than the other voters can hold.
func requiredCopies(v *state.View, voters []store.ServerID) (partial map[store.ServerID]bool, needed int, err error) {
	p, err := v.Placement()
	if err != nil {
		return nil, 0, err
	}
	partial = map[store.ServerID]bool{}
	for _, id := range voters {
		if p.Role(id) == store.RoleWitness || state.Rebuilding(p.Server(id)) {
			partial[id] = true
		}
	}
	return partial, max(1, min(len(voters)/2+1, len(voters)-len(partial))), nil
}

// judgeBody returns the state of a body from its good copies and the voters that did not answer.
func judgeBody(good, silent, needed int) string {
	switch {
	case good >= needed:
		return admin.BodyOK
	case good+silent >= needed:
		return admin.BodyUnchecked
	case good+silent == 0:
		return admin.BodyUnreadable
	}
	return admin.BodyBelowQuorum
}

func (r *run) voters() (ids []store.ServerID, err error) {
	v := r.cfg.Store.View()
	defer v.Close()
	pos, err := v.Position()
	for _, s := range pos.GetServers() {
		if s.Voter {
			ids = append(ids, store.ServerID(s.Id))
		}
	}
	slices.SortFunc(ids, func(a, b store.ServerID) int { return strings.Compare(r.name(a), r.name(b)) })
	return ids, err
}

// readOn returns for each node which bodies it can read, or nil if it did not answer. Such a node is
// not asked again, because each timeout would delay the run.
func (r *run) readOn(ctx context.Context, nodes []store.ServerID, batch []body) [][]bool {
	var req request
	for _, b := range batch {
		req.Bodies = append(req.Bodies, b.ref)
	}
	answers, errs := make([][]bool, len(nodes)), make([]error, len(nodes))
	var wg sync.WaitGroup
	for i, node := range nodes {
		if r.silent[node] == nil {
			wg.Go(func() {
				res, err := r.ask(ctx, node, req, bodiesTimeout)
				if errs[i] = err; err == nil {
					answers[i] = res.Readable
				}
			})
		}
	}
	wg.Wait()
	for i, err := range errs {
		if err != nil {
			r.silent[nodes[i]] = err
		}
	}
	return answers
}

// checkOlderBodies checks the bodies of the period that are older than the ledger. Their recipients
// are unknown, so only site administrators get them.
func (r *run) checkOlderBodies(ctx context.Context) error {
	if !r.caller.Site || !r.report.Since.Before(r.ledgerFrom) {
		return nil
	}
	for from := store.EmailID(1); ; {
		bodies, messages, err := r.olderBodies(ctx, from)
		if err != nil || len(bodies) == 0 {
			return err
		}
		states, err := r.checkBodies(ctx, bodies)
		if err != nil {
			return err
		}
		for i, b := range bodies {
			x := &row{VerifiedRecipient: admin.VerifiedRecipient{State: admin.VerifyUnknown}}
			x.setBody(states[b.email])
			if err := r.list(messages[i], []*row{x}); err != nil {
				return err
			}
		}
		from = bodies[len(bodies)-1].email + 1
	}
}

func (r *run) olderBodies(ctx context.Context, from store.EmailID) (bodies []body, messages []*message, err error) {
	v := r.cfg.Store.View()
	defer v.Close()
	err = v.LiveEmails(from, func(id store.EmailID, e *storepb.Email) bool {
		if id >= r.firstEmail {
			return false
		}
		if at := time.UnixMilli(e.ReceivedUnixMs); !at.Before(r.report.Since) && at.Before(r.ledgerFrom) {
			bodies = append(bodies, bodyOf(id, e))
			messages = append(messages, &message{id: state.LedgerID(e.BodyId), unixMs: e.ReceivedUnixMs, queueID: e.QueueId, sender: e.EnvelopeFrom})
		}
		return len(bodies) < r.windowSize && ctx.Err() == nil
	})
	return bodies, messages, err
}
