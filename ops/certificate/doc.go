// Package certificate keeps the certificate that mail clients see: the one in the configuration's files, or else an uploaded one (package uploaded), or else the cluster's by ACME (package renewal), or else
// one that the cluster's own authority signs for this node.
//
// Data flow: [Keeper.Open] reads or makes the certificate, and [Keeper.Get] shows it at each handshake. Files that were changed are read again. A certificate of the
// cluster's authority is made anew in time, and when the names change under which clients reach the nodes; it lies in the data folder (tls.crt, tls.key), with a key that
// stays. What runs out soon is told in the log once a day, and by [Keeper.Warning] and [Keeper.Until].
//
// The certificates between nodes are another matter: package transport.
//
// # Goroutines
//
// None of its own; whoever calls Run waits for it.
package certificate
