// Package reconcile decides which commands make a site's accounts, aliases and groups agree with a directory.
//
// # Data flow
//
// In come the site as it was before the directory was read, and the directory's listing; out go steps, in the order in which they can be applied.
// A plan depends on nothing else, so one that was broken off anywhere is finished by the next, and where the two agree it has no steps.
// No plan removes an account. Contacts and users with an external target address become aliases
// (forwards.go), and system mailboxes are left out.
//
// A cautious plan takes nothing away for being absent. It is made when the listing is cut, or would take away suspiciously much.
//
// # Goroutines
//
// None.
package reconcile
