// Package erasure erases a person's data on request, and reports what it erased, kept and cannot reach.
//
// # Data flow
//
//	an address ─► the person: an account, if any, and addresses (person.go) ─► saved as a record
//	  ─► queue entries from and to the person are deleted, or held if a legal hold keeps them (queue.go)
//	  ─► the account is removed, and its deletions are purged, which ends all its records (account.go)
//	  ─► the queue once more, for mail that arrived meanwhile
//	  ─► unsent webhook events about the person's mail are deleted (webhooks.go)
//	  ─► the account's recalled copies are discarded (recalled.go)
//	  ─► archive entries from and to the person are erased (archive.go)
//	  ─► the account's records under the site are deleted, as their tables declare (account.go)
//	  ─► the report (report.go)
//
// A preview takes the same steps and proposes nothing. Each step is durable and finds its work in the
// state, so an interrupted erasure is completed by running it again. The record makes that possible
// once the account is gone. Apply refuses to purge or erase what is under legal hold, so a hold that
// is placed during an erasure protects what is left.
//
// Each node removes a deleted mailbox from its own search index.
//
// # Goroutines
//
// None.
package erasure
