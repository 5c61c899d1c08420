// Package public connects to web servers that strangers name. The node stands inside a network, so only public addresses that are not the site's own are
// dialled, at ports 80 and 443.
//
// Data flow: host ─► its addresses ─► the check of each ─► a connection to one that has passed.
//
// Goroutines: none.
package public
