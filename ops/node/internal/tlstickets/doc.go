// Package tlstickets makes TLS session tickets valid on all store nodes.
//
// Data flow: each node encrypts tickets with a random key of its own, and replaces that key every
// six hours. After each change it exchanges all keys with the other store nodes. The keys are not
// derived from a stored secret and never written, so a stolen disk decrypts no recorded session.
// When a store node is removed, the others replace all keys.
//
// Goroutines: the node runs Keys.Run.
package tlstickets
