// Package mailflow connects the queue, filtering and delivery to the site's settings and state.
//
// Data flow: an SMTP session or the incoming queue passes a message to the filter chain. The chain
// runs the policy rules first, then the attachment check, sender authentication, external scanners
// and the spam score in parallel, and last the outbound limits. It returns a verdict. The queue
// delivers accepted mail through the users' Sieve filters, or sends it to remote servers with a
// DKIM signature or an ARC seal and under DANE and MTA-STS. Policy rules, routes and scanners are
// reloaded whenever the replicated state changes. Cached MTA-STS policies are replicated, too.
//
// The package also sends the notifications that the site writes to its own users.
//
// Goroutines: the node runs each Run method of [Flow] until its context ends.
package mailflow
