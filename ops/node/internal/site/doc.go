// Package site describes how the cluster appears from outside: its host names, their addresses and
// the certificates that cover them.
//
// Data flow: it reads the DNS plan, the members, the front ends and the settings. The name server,
// ACME renewal and client autoconfiguration use the result. It stores nothing.
//
// Goroutines: members are called in parallel and waited for.
package site
