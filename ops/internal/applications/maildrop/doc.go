// Package maildrop is the spool through which the sendmail command hands mail to the node.
//
// Disk format, below the spool directory:
//
//	maildrop/ID          a message: its Envelope as one line of JSON, then its content
//	maildrop/RANDOM.tmp  a message that is being written; the writer holds a lock on it
//	maildrop/ID.invalid  a file that is not a message, kept for the administrator
//	size-limit           smtp.max_message_bytes, as the node last saw it
//	socket               for callers that cannot write here or cannot use the admin API
//
// In a shared spool, maildrop is world-writable, sticky and setgid, and messages have mode 0640. So
// only its owner and the node can read or delete a message. Any user can create any file there: the
// node trusts nothing about a file but its owner.
//
// Data flow: Add writes a temporary file, syncs it, renames it and syncs the directory. The message
// is durable when Add returns. The node calls List and Open, and Remove once the cluster has it.
//
// Goroutines: Serve starts one per connection and waits for them.
package maildrop
