// Package task runs periodic background work: on every node (Every), or only on the Raft leader
// (OnLeader).
//
// Periodic jobs wake together on a shared tick (Tick, Aligned), which keeps an idle node quiet.
//
// Leadership is polled, so two nodes can both act as leader for a moment. A leader job must
// therefore make its writes conditional (see package store/record).
//
// Goroutines: all functions block in the caller's goroutine. WhileLeader starts one watcher and
// waits for it before it returns.
package task
