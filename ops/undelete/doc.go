// Package undelete turns an administrator's choice of deleted mail into the commands that bring it back or purge it.
//
// Data flow: a request names an account (account.go). One view of the state, behind a read barrier, gives its deletions and the folders that they belong
// in now (folders.go). The plan takes those that are asked for (plan.go), without what was only moved or replaced (superseded.go). A preview ends there.
// Otherwise the plan is proposed in steps (execute.go): the account, each folder, its messages. Each step is durable by itself and takes what it brings
// back out of what is kept, so the same request goes on after any interruption, at any node.
//
// Deleted events, tasks and contacts are in calstore.Trash. They follow the mail (items.go), and go
// through the services that clients use, so a meeting that is not over is sent again (events.go).
//
// There are no goroutines. A plan has all deletions of its account in memory; a node makes one at a time.
package undelete
