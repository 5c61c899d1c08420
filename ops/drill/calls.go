package drill

import (
	"context"
	"errors"
	"net/textproto"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/health"
	"github.com/quorumail/quorumail/ops/internal/peercall"
	"github.com/quorumail/quorumail/store"
)

// The calls between nodes. Each takes a request.
const (
	methodRunning = "drill/running"
	methodPrepare = "drill/prepare"
	methodKill    = "drill/kill"
	methodState   = "drill/state"
	methodSend    = "drill/send"
	methodRead    = "drill/read"
	methodSample  = "drill/sample"
)

type request struct {
	Drill      string `json:"drill,omitempty"`
	Probe      probe  `json:"probe,omitempty"`
	FromClient bool   `json:"from_client,omitempty"` // the drill's client is still waiting
}

type empty struct{}

// Handler answers a call from another node.
type Handler = func(ctx context.Context, from cluster.ServerID, req []byte) ([]byte, error)

// Serve registers the calls between nodes with handle.
func (s *Service) Serve(handle func(method string, h Handler)) {
	handle(methodRunning, peercall.Serve(s.running))
	handle(methodPrepare, peercall.Serve(s.prepare))
	handle(methodKill, peercall.Serve(s.kill))
	handle(methodState, peercall.Serve(s.state))
	handle(methodSend, peercall.Serve(s.send))
	handle(methodRead, peercall.Serve(s.read))
	handle(methodSample, peercall.Serve(s.sample))
}

// ask calls a node, which may be this one, and waits askTimeout at most.
func ask[Res any](ctx context.Context, s *Service, to cluster.ServerID, method string, req request) (Res, error) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	return peercall.Ask[Res](ctx, s.cfg.Call, to, method, req)
}

// running confirms that this node is coordinating the drill.
func (s *Service) running(_ context.Context, req request) (empty, error) {
	r := s.current.Load()
	if r == nil || r.id != req.Drill {
		if req.FromClient {
			task.Wake(s.wake) // it may be waiting for this node to begin
		}
		return empty{}, errNotRunning
	}
	if req.FromClient {
		r.clientCalls.Add(1)
	}
	return empty{}, nil
}

func (s *Service) prepare(ctx context.Context, _ request) (string, error) {
	method, _, err := s.cfg.PrepareCrash(ctx)
	return method, err
}

// killed is the answer of a node that is about to end its process.
type killed struct {
	Method string `json:"method"`
	Boot   uint64 `json:"boot"`
}

func (s *Service) kill(ctx context.Context, req request) (killed, error) {
	method, crash, err := s.cfg.PrepareCrash(ctx)
	if err != nil {
		return killed{}, err
	}
	now, err := s.latestOf(ctx, req.Drill)
	if err != nil {
		return killed{}, err
	}
	if now.Job.LeaderID != s.cfg.ID || !s.isLeader() {
		return killed{}, errLeaderChanged
	}
	s.cfg.Logger.Warn("ending this process abruptly for a failover drill", "drill", req.Drill, "method", method)
	select {
	case s.crashes <- crash:
	default:
	}
	return killed{method, s.cfg.Boot}, nil
}

// state returns the number of this node's start, or an error while it does not serve.
func (s *Service) state(context.Context, request) (uint64, error) { return s.cfg.Boot, s.cfg.Ready() }

// send makes one attempt to deliver a probe through this node. It returns the reply of a permanent
// rejection, or an error if the sender should try again.
func (s *Service) send(ctx context.Context, req request) (rejection string, err error) {
	now, err := s.local()
	if err == nil && (!now.runs(req.Drill) || now.account == 0) { // this node may be behind
		now, err = s.latestOf(ctx, req.Drill)
	}
	if err != nil {
		return "", err
	}
	ctx, cancel := context.WithTimeout(ctx, attemptTimeout)
	defer cancel()
	err = s.cfg.Send(ctx, now.Job.address(), req.Probe.message(req.Drill))
	if reply, ok := errors.AsType[*textproto.Error](err); ok && reply.Code >= 500 {
		return reply.Error(), nil
	}
	return "", err
}

const sampleMessages = 100

// sampled is a node's attempt to restore a sample.
type sampled struct {
	Sample   health.DrillSample `json:"sample"`
	Error    *health.Text       `json:"error,omitempty"`
	TryOther bool               `json:"try_other,omitempty"` // another node may reach the backup target
}

func (s *Service) sample(ctx context.Context, _ request) (out sampled, err error) {
	ctx, cancel := task.WithStallTimeout(ctx, sampleTimeout)
	defer cancel()
	// A read from a dead network share cannot be interrupted, so the goroutine may be left behind.
	done := make(chan sampled, 1)
	go func() { done <- sampledOf(s.cfg.Sample(ctx, sampleMessages)) }()
	select {
	case out = <-done:
		return out, nil
	case <-ctx.Done():
		return sampledOf(health.DrillSample{}, ctx.Err()), nil
	}
}

func sampledOf(sample health.DrillSample, err error) (out sampled) {
	if out.Sample = sample; err != nil {
		out.Error, out.TryOther = new(reasonOf(err)), errors.Is(err, store.ErrUnavailable)
	}
	return out
}
