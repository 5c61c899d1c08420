// Package pickup moves the mail of local programs from the spool (ops/internal/applications/maildrop) into the
// cluster.
//
// Data flow: on every machine, a Pickup reads each file and passes it to a Receiver, on the same node
// or over a connection to a store node. The Receiver completes the addresses and the header, and
// submits the message through smtpd. Each command that accepts or bounces the message for some
// recipients also writes a progress record, on condition that the record is unchanged. So any store
// node can repeat an attempt without a duplicate. When no recipient is left, the Pickup deletes the
// file, and then lets the record expire.
//
// Goroutines: Pickup.Run starts those of the spool's socket, and Receiver.ServeFrontEnds one per
// connection. Both wait for them.
package pickup
