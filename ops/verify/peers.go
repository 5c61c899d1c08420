package verify

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/quorumail/quorumail/ops/internal/peercall"
	"github.com/quorumail/quorumail/ops/verify/internal/receipt"
	"github.com/quorumail/quorumail/store"
)

// Method is the call between nodes that Service.Answer serves.
const Method = "verify"

const (
	// readRate is how many bytes of bodies a node reads per second.
	readRate = 32 << 20
	// minReadBytes is what the smallest body counts as, because each read costs a seek.
	minReadBytes = 8 << 10

	receiptsTimeout = 20 * time.Second
	bodiesTimeout   = 2 * time.Minute
)

// request asks a node for its receipts, or to read bodies.
type request struct {
	Receipts *receipt.Query `json:",omitempty"`
	Bodies   []bodyRef      `json:",omitempty"`
}

type bodyRef struct {
	ID    []byte
	Bytes int64
}

type response struct {
	Page     receipt.Page
	Readable []bool // for each of the bodies
}

// Answer serves Method.
func (s *Service) Answer(ctx context.Context, raw []byte) ([]byte, error) {
	return peercall.Serve(s.answer)(ctx, "", raw)
}

func (s *Service) answer(ctx context.Context, req request) (res response, err error) {
	if req.Receipts != nil {
		// What a run has once compared should not be lost to a power failure.
		s.cfg.Receipts.warn("failed to sync the receipts", s.cfg.Receipts.log.Sync())
		res.Page, err = s.cfg.Receipts.log.Read(*req.Receipts)
		return res, err
	}
	// A small body reaches this disk only when its command is applied.
	v, err := s.latest(ctx)
	if err != nil {
		return res, err
	}
	role, err := v.Role(s.cfg.Self)
	v.Close()
	if err != nil {
		return res, err
	}
	for _, b := range req.Bodies {
		id, err := store.BodyIDFromBytes(b.ID)
		if err != nil {
			return res, err
		}
		if err := s.pace(ctx, b); err != nil {
			return res, err
		}
		readable := s.cfg.ReadBody(ctx, id) == nil
		if res.Readable = append(res.Readable, readable); !readable && role != store.RoleWitness {
			s.cfg.Repair(id)
		}
	}
	return res, nil
}

// pace waits until a body may be read.
func (s *Service) pace(ctx context.Context, b bodyRef) error {
	for left := max(b.Bytes, minReadBytes); left > 0; left -= readRate {
		if err := s.limiter.WaitN(ctx, int(min(left, readRate))); err != nil {
			return err
		}
	}
	return nil
}

// ask sends a request to a node, which may be this one.
func (s *Service) ask(ctx context.Context, node store.ServerID, req request, timeout time.Duration) (res response, err error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	if node == s.cfg.Self {
		return s.answer(ctx, req)
	}
	raw, err := json.Marshal(req)
	if err != nil {
		return res, err
	}
	if raw, err = s.cfg.Call(ctx, node, raw); err != nil {
		return res, err
	}
	if err = json.Unmarshal(raw, &res); err == nil && len(res.Readable) != len(req.Bodies) {
		err = fmt.Errorf("the node answered for %d of %d bodies", len(res.Readable), len(req.Bodies))
	}
	return res, err
}
