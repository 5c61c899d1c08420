package peercall

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/quorumail/quorumail/cluster"
)

// timeout keeps a node that hangs from delaying an administrator for long.
const timeout = 3 * time.Second

// Nodes are the store nodes, including this one. All fields are required.
type Nodes struct {
	List func() []cluster.Server
	Name func(cluster.ServerID) string
	Call Func
}

// Func is cluster.Node.Call.
type Func = func(ctx context.Context, to cluster.ServerID, method string, req []byte) ([]byte, error)

// Missing names the nodes that gave no answer.
type Missing struct {
	Unreachable []string
	Outdated    []string // their version lacks the method
}

// AskAll returns the answers of the nodes that responded in time.
func AskAll[Res any](ctx context.Context, nodes Nodes, method string, req any) (answers []Res, missing Missing) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var mu sync.Mutex
	var calls sync.WaitGroup
	for _, node := range nodes.List() {
		calls.Go(func() {
			res, err := Ask[Res](ctx, nodes.Call, node.ID, method, req)
			mu.Lock()
			defer mu.Unlock()
			switch {
			case err == nil:
				answers = append(answers, res)
			case cluster.IsUnknownMethod(err):
				missing.Outdated = append(missing.Outdated, nodes.Name(node.ID))
			default:
				missing.Unreachable = append(missing.Unreachable, nodes.Name(node.ID))
			}
		})
	}
	calls.Wait()
	slices.Sort(missing.Unreachable)
	slices.Sort(missing.Outdated)
	return answers, missing
}

// Ask calls one node.
func Ask[Res any](ctx context.Context, call Func, id cluster.ServerID, method string, req any) (res Res, err error) {
	raw, err := json.Marshal(req)
	if err == nil {
		raw, err = call(ctx, id, method, raw)
	}
	if err == nil {
		err = json.Unmarshal(raw, &res)
	}
	return res, err
}

// Handler adapts a function to cluster.Node.Handle.
func Handler[Req, Res any](answer func(Req) Res) func(context.Context, cluster.ServerID, []byte) ([]byte, error) {
	return Serve(func(_ context.Context, req Req) (Res, error) { return answer(req), nil })
}

// Serve is Handler for a function that can fail.
func Serve[Req, Res any](answer func(context.Context, Req) (Res, error)) func(context.Context, cluster.ServerID, []byte) ([]byte, error) {
	return func(ctx context.Context, _ cluster.ServerID, raw []byte) ([]byte, error) {
		var req Req
		if err := json.Unmarshal(raw, &req); err != nil {
			return nil, fmt.Errorf("decode the request: %w", err)
		}
		res, err := answer(ctx, req)
		if err != nil {
			return nil, err
		}
		return json.Marshal(res)
	}
}
