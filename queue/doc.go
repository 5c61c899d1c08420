// Package queue works on the messages that wait: it decides who is tried when, who is told, and which node does it.
//
// # Data flow
//
//	accepted with a reason to wait ─► QueueEntry of the accepting node (durable with the message) ─► Manager.Queued ─► active queue
//	due in the store ─► scan ─► active queue: by sender, then by destination, bounded
//	active queue ─► job ─┬ remote: Sender sends all but the end ─► attempt written ─► the end, its answer ─► outcome written: ended, due later, or waiting for a notice
//	                     ├ local:  the recipient's rules, if any; placed as they say and ended in one command
//	                     ├ in:     Judge, a delegate's sent copy, then routed: mailboxes and entries instead of it, in one command
//	                     └ notice: written, addressed and taken as a message that ends the entries which it is about, in one command
//
// Every arrow that changes something is a command, durable on a majority before the next step. An attempt is written right before the end of its
// message goes out, the last word: until then no other system has the message, and from then on only that system knows whether it took it. So after a
// crash it is known which recipients may have been served without a record of it: those are tried once more, and no others. A recipient gets at most
// one more copy for each crash that falls between the last word and the record of its answer, with the same queue id and Message-ID.
//
// # Owners
//
// An entry belongs to one node, at first that which took the message. When a node does not work for some seconds (it is gone or silent, its disk is
// low, it is behind), the leader gives its entries to nodes that work, under a new epoch each; a node that leaves does so itself. What the
// former owner says later is refused by its epoch, but for "delivered", which is true whoever says it. Its next last word is refused, too.
//
// Entries whose last word is out stay with their owner as long as it may hear the answer: others try them when its process is known to be gone, or has
// been silent for Config.Silence. A node that leaves waits for its answers (Leave, then AwaitAnswers).
//
// # Destinations
//
// A destination is what the Sender says that a domain's mail is handed to: a smarthost for all domains that are routed through it, else the domain.
// Back-off, the limit of jobs and transactions go by it. The routes may change at any time; they are asked when an entry comes into the active queue and
// when its turn comes. Which servers that means an attempt finds out; what it meets there is known for all destinations behind them.
//
// # What is pure
//
// Policy (when is the next attempt), decide (what follows from an outcome) and activeQueue (whose turn is it) know no clock, no store and no network.
//
// # Files
//
// manager.go is the loop, look.go reads what is due, active.go, destination.go and hosts.go say whose turn it is, work.go begins and ends jobs. Of the jobs
// deliver.go with attempt.go, place.go with ruled.go, judge.go with rewrite.go, and notify.go with gather.go do one each. decide.go and retry.go are the policy, batch.go writes,
// handover.go moves entries from nodes that do not work to those that do, share.go from one with too much to idle ones, leave.go ends the work of this one, accounts.go hurries what an account's change let go. sender.go, protect.go, tlsrequired.go and notices.go join the packages remote,
// route and dsn to it. DESIGN.md says why.
//
// # Goroutines
//
// Run starts the loop that owns the active queue, a few writers that make one command of many attempts or outcomes, the leader's look at the
// other nodes, this one's look for help, and one for each job, up to Config.Jobs. They end before Run returns: what is under way when its context ends has
// Config.Finish to be written.
package queue
