// Package bigstore fills the data directory of a stopped node with millions of realistic messages,
// for benchmarks. It bypasses SMTP and Raft. The node then serves the directory as it is.
//
// # The store
//
// The mail covers the years 2023 to 2025 and depends only on the Options. Accounts differ in size by a factor of
// up to 100, and have seven folders with mail. Two accounts are special: [ProbeAddress] is the same in
// stores of any size, and the INBOX of [LargeAddress] has 5% of all messages.
//
// Every message has its own email record, body id and stored body, and is in the search index. To save
// time, compact messages of more than 32 KiB are copies of about 280 different ones.
//
// The store differs from one that has grown for years in three ways. Except for the probe account,
// a folder receives its mail in runs of 256 messages. Nothing has been deleted. And there are no traces
// or ledger records, which a node keeps for two weeks.
//
// # Data flow
//
//	plan      Options ─► folders ─► runs, in the order of their arrival
//	generate  a run ─► messages (bench.Stored) ─► containers and AddMessage commands
//	apply     containers ─► blob.Disk; commands ─► state.Machine ─► textindex.Index
//	finish    the stores are synced ─► the Raft log is replaced by an empty one at the state's position
//
// Nothing is durable before Load returns. After a failure, delete the data directory.
//
// # Goroutines
//
// One generates each run that is ahead, one applies the runs, and one indexes. All have ended when
// Load returns.
package bigstore
