// Package ldapclient asks the servers of one LDAP directory about people and groups.
//
// # Data flow
//
// Searches run as the service account, on connections that are kept for the next one. A person's password is tried on a connection of its own, which is
// then closed, so no search ever has that person's rights. Servers are tried in their order, those that failed last time after the others.
// A Schema turns entries into people, groups and contacts; exchange.go and windowsdomain.go have what is
// particular to Active Directory. Nothing is durable, and nothing is ever written to the directory.
//
// # Goroutines
//
// The library has two for each connection; they end with it. Close closes the kept connections.
package ldapclient
