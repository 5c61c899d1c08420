package tier

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/quorumail/quorumail/ops/internal/peercall"
	"github.com/quorumail/quorumail/store"
)

// Method is the call between nodes that Service.Answer serves.
const Method = "tier"

// What a member is asked to do.
const (
	opReport = "report" // describe its disk and its view of the object store
	opSync   = "sync"   // make its state current and durable
	opRecall = "recall" // store the bodies of a pack
)

const (
	reportTimeout = 3 * time.Second
	syncTimeout   = 10 * time.Second
	recallTimeout = 15 * time.Minute
)

type request struct {
	Op         string `json:"op"`
	Generation uint64 `json:"generation,omitempty"`
	Pack       uint64 `json:"pack,omitempty"`
}

type response struct {
	// For opReport, as in admin.TierNode.
	UsedBytes  int64  `json:"used_bytes,omitempty"`
	TotalBytes int64  `json:"total_bytes,omitempty"`
	Error      string `json:"error,omitempty"`
	Waiting    string `json:"waiting,omitempty"`

	// For opRecall.
	DataIncarnation []byte   `json:"data_incarnation,omitempty"`
	Unreadable      [][]byte `json:"unreadable,omitempty"` // body ids
}

// Answer serves Method.
func (s *Service) Answer(ctx context.Context, raw []byte) ([]byte, error) {
	return peercall.Serve(s.answer)(ctx, "", raw)
}

func (s *Service) answer(ctx context.Context, req request) (res response, err error) {
	switch req.Op {
	case opReport:
		res.Error, res.Waiting = errorText(s.probes.failure(1)), errorText(s.work.failure(1))
		res.UsedBytes, res.TotalBytes, err = s.cfg.Disk()
		return res, err
	case opSync:
		return res, s.cfg.Replica.SyncState(ctx)
	case opRecall:
		ctx, cancel := context.WithTimeout(ctx, recallTimeout)
		defer cancel()
		return s.takeBack(ctx, req)
	}
	return res, fmt.Errorf("this version does not support the request %q; upgrade this node", req.Op)
}

func errorText(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}

// answer is a member's response, or why there is none.
type answer struct {
	response
	id   store.ServerID
	name string
	err  error
}

// askAll calls the members with some roles at once, and returns their answers in the order of names.
func (s *Service) askAll(ctx context.Context, req request, timeout time.Duration, roles ...store.Role) []answer {
	answers, err := s.members(roles)
	raw, marshalErr := json.Marshal(req)
	if err = cmp.Or(err, marshalErr); err != nil {
		return []answer{{id: s.cfg.Self, name: s.cfg.Name, err: err}}
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var calls sync.WaitGroup
	for i := range answers {
		calls.Go(func() {
			a := &answers[i]
			var res []byte
			if res, a.err = s.cfg.Call(ctx, a.id, raw); a.err == nil {
				a.err = json.Unmarshal(res, &a.response)
			}
		})
	}
	calls.Wait()
	return answers
}

func (s *Service) members(roles []store.Role) (members []answer, err error) {
	v := s.cfg.Replica.View()
	defer v.Close()
	position, err := v.Position()
	if err != nil {
		return nil, err
	}
	placement, err := v.Placement()
	if err != nil {
		return nil, err
	}
	for _, m := range position.Servers {
		if id := store.ServerID(m.Id); slices.Contains(roles, placement.Role(id)) {
			members = append(members, answer{id: id, name: cmp.Or(placement.Server(id).GetName(), m.Id)})
		}
	}
	slices.SortFunc(members, func(a, b answer) int { return cmp.Compare(a.name, b.name) })
	return members, nil
}
