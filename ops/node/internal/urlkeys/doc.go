// Package urlkeys keeps the mailbox access keys of IMAP URLAUTH (RFC 4467).
//
// # Data flow
//
// GENURLAUTH creates a key on first use and commits it, so URLs work on every node and after a
// failover. URLFETCH, CATENATE and BURL read keys from this node's state.
//
// An account's keys are valid while all credentials exist that it had when it last authorized a
// URL. So changing the password or revoking an app password ends its URLs, in the same Raft command.
// Enabling two-factor authentication does, too. Package accesspath deletes the keys on the other
// events that end access.
//
// # Stored data
//
// Each account has at most one record of the kind "urlauth-keys", in JSON. It holds random seeds.
// A key is derived from its seed and the cluster's secrets key, so a backup is not enough to forge
// a URL. Nothing is stored before the cluster has format 9, because older nodes would not delete the
// record when they suspend an account.
//
// Goroutines: none.
package urlkeys
