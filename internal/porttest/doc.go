// Package porttest reserves TCP ports for tests.
//
// The kernel may give the port of a closed listener to any other socket. A test needs a reservation
// if it starts a server later, restarts one, or expects a connection to be refused.
//
// Goroutines: none.
package porttest
