// Package record gives features typed tables of small replicated records: roles, tokens, DNS zones,
// the ACME account, and so on. A record is stored as a memo (storepb.Memo), which the state machine
// treats as opaque bytes, so a new table needs no new command format.
//
//	var roles = record.Declare[Role]("admin-role", record.OfAccount, record.Role)
//	var Tables = record.Tables{roles} // for the list in ops/node/features.go
//
//	row, err := roles.Get(view, account, "")                    // read from a snapshot
//	_, err = record.Commit(ctx, s, roles.Put(account, "", role)) // write, atomically with others
//	row, err = roles.Update(ctx, s, account, "", edit)          // read, modify, write, retry
//
// Every table declares its Owner and its Lifecycle. A record is stored under an account, and Apply
// deletes it with that account, or it is stored under Site. There its key can name a domain, a group
// or an account as its owner, and Tables.Sweep deletes it when that owner is gone.
//
// Data flow: reads come from a state.View, which shows this node's copy and may be stale; Latest
// returns one that is not. A write is one Raft command and is durable on a quorum when Commit
// returns nil. After store.ErrUnknownOutcome it may or may not have been applied. Only
// store.ErrConflict, which means that nothing was written, is retried.
//
// Goroutines: none.
package record
