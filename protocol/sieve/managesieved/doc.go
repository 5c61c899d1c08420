// Package managesieved serves ManageSieve sessions (RFC 5804), by which mail programs edit their users' rules.
//
// Data flow: a request is read whole, within limits, before anything is done. After the login each one is a single call of Scripts, which reads behind a
// read barrier and has made a change durable on a majority of the nodes when it returns: only then comes the OK. A session keeps nothing but who has
// logged in, so a client that loses its node goes on at another. An outcome that is not known is NO (TRYLATER).
//
// Goroutines: one for each connection, waited for by Serve.
package managesieved
