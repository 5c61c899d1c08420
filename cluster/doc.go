// Package cluster lets nodes find each other and agree on one order of opaque commands. It knows no mail.
//
// Data flow: Propose hands a command to whoever leads and hands it over again after each change of leader; Raft writes it to the log
// of a majority (durable) and gives it to each node's Machine in the same order. A command may stand in the log more than once: the
// Machine tells repeats apart. The leader answers a proposal with one of three words: committed, certainly not appended, or not known;
// once one attempt ended in the last, so does the proposal, unless a later one succeeds.
//
// ReadBarrier lets a reader wait for everything that was committed before it asked. The leader, which has committed an entry of its own
// in its term, notes its commit index and then asks the voters for their terms; a majority must say the same. Readers of a node share a
// question that has not been asked yet. Raft's own VerifyLeader is not enough: it counts answers that were sent before it was called.
//
// Membership: AddNonvoter, CaughtUp, AddVoter, RemoveServer, Readdress are the steps; who takes them, and when, is ops/membership's to
// say. A node listens to every node that has a certificate of the cluster's CA and was not removed (Config.Refuse), also to one that it
// does not know as a member: it may be the one that is behind.
//
// Who is who: hashicorp/raft does not look who answers at an address, so every message of Raft is bound to the server id that it is for,
// by that node's certificate, and a node refuses what is meant for another one (B5, DESIGN.md).
//
// Where is who: an address is only a way to a server. Each node keeps a book of all that it heard of: what a server says itself, what an
// administrator set, where it answered last. Whoever connects tries them one beside the other. Every two seconds each node meets each other one
// and they tell each other what they know, who leads, and what their clocks say. So a node that moved is found, and finds its leader,
// while Raft's configuration has its old address.
//
// Disks that go back in time: the greetings also say which committed entry each member has held. A node whose log ends before that does not vote
// (reverted.go). A node that finds a committed entry contradicted by the leader ends with ErrDiverged (diverged.go, ADR 0161),
// unless a quorum has not followed that leader (outvoted.go).
//
// Snapshots: a new node, or a member that the log no longer reaches, pulls the state as key ranges from any voter, and continues with any other
// (ranges.go, pull.go, ADR 0144). One goroutine pulls; on the source, one measures the state. With 0.2.0, a snapshot is one stream (fetch.go, snapshot.go).
//
// Off-site members (Config.IsOffsite) are non-voters behind a slow link. Nobody waits for them, and they limit the rate at which they receive
// (offsite.go, ADR 0140). Two goroutines serve them: one reads who they are, and one meets them.
//
// Goroutines: Raft's own, the port's, one that follows leadership, one that meets the others, one that waits for members that are behind, one
// that announces commits, one that prepares heartbeats, one that disconnects removed nodes,
// one that bounds the log and one that reads it over, and for each peer one that connects and one that reads. Open starts them, Close ends them. A
// proposal that Raft holds when it is shut down may leave one behind that waits for Raft's word.
// On the leader, one more writes each batch of entries while the followers write it (leaderwrite.go).
//
// Disk: <data>/addresses.json is the book of addresses and of those entries, which may be lost, as may <data>/committed (commitmark.go).
// <data>/raft holds the log, term and vote (see raftlog), a
// pushed snapshot while it arrives (incoming), the progress of a pulled one (transfer.json), and install.json while either replaces the state.
// The Machine keeps its own state,
// which is Raft's snapshot.
//
// A node that does not run is a StoppedLog and a Machine; BeginLogAt lets its Machine go on in a cluster of its own (ADR 77).
//
// What ends the process, by OnFatal: an error of Apply, a write of the log that fails or hangs, damage, a checkpoint over a log that went
// further (ADR 3). DESIGN.md has the reasons.
package cluster
