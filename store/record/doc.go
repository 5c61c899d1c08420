// Package record gives features typed tables of small replicated records: roles, tokens, DNS zones,
// the ACME account, and so on. A record is stored as a memo (storepb.Memo), which the state machine
// treats as opaque bytes, so a new table needs no new command format.
//
//	var roles = record.Table[Role]{Kind: "admin-role"}
//
//	row, err := roles.Get(view, account, "")                    // read from a snapshot
//	_, err = record.Commit(ctx, s, roles.Put(account, "", role)) // write, atomically with others
//	row, err = roles.Update(ctx, s, account, "", edit)          // read, modify, write, retry
//
// A record belongs to an account and is deleted with it, or belongs to the Site. Records count
// against no quota: whoever declares a table must bound the number of its records.
//
// Data flow: reads come from a state.View, which shows this node's copy and may be stale; Latest
// returns one that is not. A write is one Raft command and is durable on a quorum when Commit
// returns nil. After store.ErrUnknownOutcome it may or may not have been applied. Only
// store.ErrConflict, which means that nothing was written, is retried.
//
// Goroutines: none.
package record
