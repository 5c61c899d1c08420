// Package outbound stops accounts that begin to send spam, as stolen ones do.
//
// Data flow: the verdict on a user's message ─► counts of his spam and of his different recipients elsewhere within an hour, which the nodes share
// without the log ─► over a limit: one command writes the stop, a memo, and tells owner and postmaster ─► what waits for other sites is held ─► every node
// that has applied the stop holds the account's mail, until Resume.
//
// The external members whom a user has added to a mailing list are counted when a post is distributed: see LimitMembers.
//
// Counts are not durable, and reach other nodes within a second or so: a few messages may pass beyond a limit. They are named by the memo's revision, so
// a stop and a resumption begin them anew at all nodes. Until the cluster knows memos nobody is stopped.
//
// Goroutines: none. A Limiter may be used by any number of them.
package outbound
