package cluster

import (
	"context"
	"reflect"

	"github.com/hashicorp/raft"
)

// futureError returns the error of f, or raft.ErrRaftShutdown when the node is closed.
//
// hashicorp/raft never answers the futures that are still in its queues when it shuts down. Their
// Error method also watches a field ShutdownCh, but Raft sets it only for snapshots, and the types
// are not exported.
func (n *Node) futureError(f raft.Future) error {
	if v := reflect.ValueOf(f); v.Kind() == reflect.Pointer {
		if field := v.Elem().FieldByName("ShutdownCh"); field.CanSet() {
			closed := make(chan struct{})
			defer context.AfterFunc(n.ctx, func() { close(closed) })()
			field.Set(reflect.ValueOf(closed))
		}
	}
	return f.Error()
}
