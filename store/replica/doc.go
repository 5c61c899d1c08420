// Package replica lets this node read and write its copy of the mail: propose, wait, answer, watch. It knows no Raft: Log and Peers are
// what it asks of the cluster.
//
// # Data flow
//
//	Propose   command ─► Log.Propose, the same bytes again while the outcome is unknown ─► committed: durable in the log of a majority
//	          ─► state.Machine applies it on this node ─► the waiter gets the result, so a session sees its own write (B2)
//	Upload    raw bytes ─► blob.Encoder (memory, then an unnamed file: nothing durable)
//	          ─► up to 16 KiB encoded: inline in the command, durable with it
//	          ─► longer: to all store nodes at once, and to a witness if one of them fails or is slow; each copy is durable when it is
//	          acknowledged; Finish returns when a majority of the voters has acknowledged (B1)
//	split     STORE, EXPUNGE, MOVE of many messages ─► several commands of at most PartMessages each, since an applied one holds up all
//	          others; a mailbox or account of very many is emptied so before it is removed
//	admit     a command of a high estimated cost ─► waits for its turn in the leader's fair queue ─► Propose (ADR 0160)
//	yield     background work pauses while this node's clients wait
//	OpenBody  this node's store ─► or else a holder's, checked by digest before a byte is given out (B3, B9)
//	          ─► or, if it is tiered, the object store's, through Config.Tier (T3, T4)
//	free      `add_pack` applied ─► read barrier ─► the state is synced ─► local copies deleted, unless tiering was switched off (T2)
//	repair    missing or lost bodies ─► when the log is applied: fetched from a holder, no faster than its clients bear ─► fsync ─► a `have` command: durable before the cluster counts on it
//	follow    on an off-site replica: bodies pulled in the order of email ids ─► fsync ─► recovery-points.json ─► polled by the other nodes (R1)
//	settle    with a witness: a store node fsyncs its bodies ─► a `report_bodies` command ─► the witness drops its copies (W1)
//	reconcile this node's bodies against the state, side by side: what is absent is declared lost and fetched, what is unknown and old deleted
//	collect   `sweep` applied ─► local copies deleted; uploads that no command ever named are deleted two upload epochs later (B7)
//	reclaim   after a purge, on a low disk, or by FreeSpace: `sweep` with a short grace period ─► local copies deleted ─► compacted at once
//
// A command has an id, (incarnation, sequence), and carries the lowest sequence of its incarnation that is still outstanding. The state
// executes an id once, whatever stands in the log, and none below the lowest. So after an unknown outcome the same bytes are proposed
// again, and never a new command; only a definite rejection lets AddMessage try anew, under new ids of command and body (B6).
//
// # Errors
//
// store.ErrUnavailable and store.ErrNoSpace: nothing happened. store.ErrUnknownOutcome: it may have happened, and may still happen. Everything else is the
// command's answer.
//
// # Goroutines
//
// Run starts and awaits the background loops: readiness and its reports to the leader, registration, repair, the leader's clock, collection, scrub, compaction, reclaim. Propose
// has one goroutine while a command is under way, which ends soon after the call; Finish one for each member, which end at its failure or
// at most Intervals.Abandon after its success. Handlers of streams run in the goroutines of Peers. Close awaits those of Propose and
// Finish. A bulk command has one while it waits for admission, and one that holds its lease.
//
// # Wire
//
// Three kinds of streams between nodes, integers big-endian, many bodies one after the other on each:
//
//	replica/put:  id[40] epoch:64 length:64 container ─► status:8 dataIncarnation[16]
//	replica/get:  id[40] ─► status:8 length:64 container trailer:8 (after a snapshot, requests are pipelined)
//	replica/pull: id[40] offset:64 ─► as replica/get, from the offset on
//
// and the calls replica/admit, replica/renew, replica/release and replica/lagging (incarnation[16] number:64 account:64 cost:64 charge:64 ─► nothing),
// replica/recovery-point (server id ─► JSON), replica/clock (ticks:64 ─► known:8 elapsedMs:64) and replica/missing (─► count:64 id[40]*, the first of so many).
package replica
