// Package imageproxy fetches the remote images of mail, so that their hosts learn nothing of the reader's address and browser.
//
// # Data flow
//
// URL ─► the account's share ─► name lookup ─► address check ─► connection to that very address ─► each redirect the same way ─► bytes of bounded size
// ─► their type, as the bytes themselves show it. Nothing is kept.
//
// Strangers write these URLs and the node stands inside a network, so only public addresses that are not the site's own are dialled, at ports 80 and 443.
//
// # Goroutines
//
// Those of net/http for each connection, which ends when it has been idle for a while.
package imageproxy
