// Package ldapsource takes a site's accounts from LDAP directories.
//
// # Data flow
//
// A directory's settings are a memo of the site, with the service account's password sealed. The leader syncs each directory every half minute, and any
// node does when an administrator asks: it copies the site, then reads the directory (package ldapclient), plans (package reconcile) and proposes
// the steps. Each step is durable by itself, and the next sync finishes one that was broken off. A change of an account names the generation that was
// copied, so a sync with an older reading cannot undo a newer one's. The outcome is a second memo, written only when it changes. Mail is
// delivered by the state alone and never waits for a directory.
//
// After its steps, a sync stores the users' login names (package loginname) and directory fields (package profile).
//
// A login asks the directory from the node that the client is at. A right password is trusted for half a minute in memory, and its Argon2 hash, sealed,
// becomes a memo of the account that expires. That hash decides only while no server gives a verdict. A wrong password is noted in memory and not tried
// again until the user's password changes.
//
// The users of a failed node do not bind. Package logincache verifies their passwords, and one
// reading of the directory shows that these have not changed (failover.go).
//
// Domain controllers accept the previous password for a while after a change. For their accounts, a
// second sealed memo has the hashes of the current and the previous password (history.go). The sync
// or login that notices a change updates that memo before it replaces the placeholder.
//
// # Goroutines
//
// Run starts, for each directory, at most one sync and one probe of failed servers at a time, and waits for them. A sync proposes several steps at once.
package ldapsource
