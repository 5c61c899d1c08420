// Package jobs has a cluster work on its backups, one job at a time, by schedule or when it is asked (ADR 0121).
//
// Data flow: one memo holds the target with its sealed secrets, the job at hand, and what came of the last ones. Every change depends on the memo's
// revision. Any node enters a job; one that sees the target claims it and renews the claim; another takes over when the claim has stood still for
// a minute of its own clock. Every job can be begun again. The outcome and the list of backups go into the memo, so that every node can tell them.
//
// Between jobs, each node lists the target and compares it with the memo. It writes the memo only if there is news. The list of backups, the
// findings, the metrics and the cluster's status all come from that last observation.
//
// While there is a target, each node has its state track changes, back to the newest good backup that the memo names (ADR 0143).
//
// An off-site replica takes no part in this. It keeps a memo of its own in a LocalStore, so that its jobs need no quorum.
//
// Goroutines: Run does the jobs, with one more that renews the claim meanwhile, and one that checks the backups. A check reads in a goroutine
// of its own, which is abandoned if the file system hangs.
package jobs
