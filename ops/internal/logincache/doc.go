// Package logincache shares verified passwords between the store nodes, so that the clients of a
// failed node log in elsewhere without a slow hash.
//
// # Data flow
//
// A login stores an HMAC of the password under a random key, one for each account. The entry says
// only that the password matches one revision of a stored credential. The caller still reads the
// account behind a read barrier and decides whether it may log in. A lost or late message can
// therefore cost a hash, but cannot admit anybody.
//
// An entry lives while a node has a lease on it. A login takes a lease, and a node renews the leases
// of the accounts that have a session there. New entries are sent at once, and renewals as a list
// of account IDs. A node that has started, or has missed a message, gets all entries. Nothing is
// written to disk, and nothing is sent while nobody is logged in.
//
// # Goroutines
//
// The node runs Cache.Run, which starts one for each other node in a round and waits for them.
package logincache
