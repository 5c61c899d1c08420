// Package recall removes messages from their recipients: for an administrator from all mailboxes
// and reversibly, and for a sender from the local recipients who have not read the message.
//
// # Data flow
//
//	request ─► match.go: the emails ─► search.go: their copies ─► RecallMessages commands (run.go)
//	"recall.undo" ─► the state's records of those copies ─► EndRecall commands (undo.go)
//	MessageRecall/recall ─► submission.go: the message's traces ─► recipients.go: the accounts
//	                     ─► one command per account (withdrawal.go)
//
// Each command is durable by itself, and the state writes the record of a copy in the step that
// removes it. So an interrupted recall can be undone or repeated, and an undo restores no copy twice.
// A search is repeated until it finds nothing, because users and the queue move copies meanwhile.
//
// The site's table "recall" describes each recall for the list. It is written before the first removal.
//
// Goroutines: none. The leader calls Expire periodically. A node runs one administrator's search at a time.
package recall
