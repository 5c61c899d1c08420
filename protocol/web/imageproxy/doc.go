// Package imageproxy fetches the remote images of mail, so that their hosts learn nothing of the reader's address and browser.
//
// # Data flow
//
// URL ─► the account's share ─► a connection by package public, also for each redirect ─► bytes of bounded size ─► their type, as the bytes themselves
// show it. Nothing is kept.
//
// # Goroutines
//
// Those of net/http for each connection, which ends when it has been idle for a while.
package imageproxy
