// Package sendmail implements the sendmail, mailq and newaliases commands.
//
// Data flow: the options and standard input become an envelope and a message, which are written to
// the node's spool (ops/internal/applications/maildrop). The command succeeds once the file is durable. It runs
// without privileges, so every check that protects the site is made by the node at pickup.
//
// Goroutines: none.
package sendmail
