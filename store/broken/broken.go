// Package broken names the safety measures that a deliberately broken build can switch off, so that whoever tests Quorumail from outside can
// show that his tests notice.
//
// Data flow: a build with the tag "broken" reads the environment variable QUORUMAIL_BROKEN, names with commas between; the code that owns a
// measure asks On, and does without. In every other build On is the constant false: the compiler drops the question and what depends on it,
// and no environment can bring it back.
//
// Goroutines: none.
package broken

// Switch is a safety measure that can be switched off.
type Switch string

// The safety measures.
const (
	FsyncLog     Switch = "fsync-log"     // the Raft log, term and vote are acknowledged without an fsync
	FsyncBody    Switch = "fsync-body"    // bodies, also those in commands, are acknowledged without an fsync
	Dedupe       Switch = "dedupe"        // a command that is in the log twice is executed twice
	BarrierNone  Switch = "barrier-none"  // a read barrier returns at once
	BarrierAlone Switch = "barrier-alone" // a leader answers read barriers without asking the voters
	QuorumSet    Switch = "quorum-set"    // a body goes on the accepting node's disk alone, and Apply does not mind
	News         Switch = "news"          // clients that wait are not told that something changed
	WriteRetry   Switch = "write-retry"   // a write that finds the disk full fails, although there is a reserve
	ApplyDiffers Switch = "apply-differs" // each node stores another sender for a message
	LogDropped   Switch = "log-dropped"   // a log that is damaged or does not fit the state is dropped at the start
)

// The fixes of past faults in snapshots and log truncation. Each switch brings its fault back.
const (
	SnapshotOverlap   Switch = "snapshot-overlap"    // entries that follow a snapshot are refused when the leader repeats them
	SnapshotUnneeded  Switch = "snapshot-unneeded"   // a snapshot is refused, not acknowledged, if the node has all its entries
	SnapshotRefill    Switch = "snapshot-refill"     // the log is filled from before the state if two snapshots overlap
	SnapshotRetention Switch = "snapshot-retention"  // the leader truncates the entries that follow a snapshot in transit
	SnapshotOwnWrite  Switch = "snapshot-own-write"  // a former leader installs a snapshot while its last log write is running
	SnapshotBodies    Switch = "snapshot-bodies"     // a snapshot discards the inline bodies that were only in the log
	TruncateFirst     Switch = "truncate-first"      // a log whose only entries are being replaced looks lost after a crash
	TruncatePastState Switch = "truncate-past-state" // the log is truncated beyond the state's position
)

// Guards whose removal a test of their own notices.
const (
	DiskGuard        Switch = "disk-guard"        // commands grow the state although the disk is low
	StartReserve     Switch = "start-reserve"     // the reserve file is not released for a start on a full disk
	OverwriteApplied Switch = "overwrite-applied" // a leader or a snapshot replaces entries that were applied
	RevertedVotes    Switch = "reverted-votes"    // a node votes although it has lost entries that it acknowledged
	ReplicaHash      Switch = "replica-hash"      // a node keeps serving although its state differs from the majority's
	Admission        Switch = "admission"         // bulk commands enter the log at once
	BehindIsLost     Switch = "behind-is-lost"    // a node that is behind in Apply reports a lost quorum
	SlowNodeIgnored  Switch = "slow-node-ignored" // bulk commands are admitted although a serving node falls behind
	UnknownIsNo      Switch = "unknown-is-no"     // IMAP answers NO although the command may have succeeded
	ApplyPanics      Switch = "apply-panics"      // not a guard: the creation of FatalFolder panics in Apply
)

// FatalFolder is the name of the folder that ApplyPanics cannot create.
const FatalFolder = "Fatal to Apply"

// Guards are the names that QUORUMAIL_BROKEN takes besides All.
func Guards() []Switch {
	return []Switch{DiskGuard, StartReserve, OverwriteApplied, RevertedVotes, ReplicaHash, Admission, BehindIsLost, SlowNodeIgnored, UnknownIsNo, ApplyPanics}
}

// All are the safety measures whose removal the simulator must notice.
func All() []Switch {
	return []Switch{FsyncLog, FsyncBody, Dedupe, BarrierNone, BarrierAlone, QuorumSet, News, WriteRetry, ApplyDiffers, LogDropped,
		SnapshotOverlap, SnapshotUnneeded, SnapshotRefill, SnapshotRetention, SnapshotOwnWrite, SnapshotBodies, TruncateFirst, TruncatePastState}
}
