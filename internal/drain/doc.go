// Package drain decides when a server that is leaving service may close a client's connection.
//
// Data flow: each connection reports its [Activity]: whether an operation is running, and whether
// the server is waiting for the client. After the listener has been closed, [Group.Drain] ends every
// connection that is idle and waits for the others, within [Limits]. [Requests] does the same for
// HTTP, where net/http owns the connections. The server then shuts down as usual.
//
// A pause between two commands does not make a connection idle. The client's next command may
// already be on its way, and closing the connection would fail it.
//
// Goroutines: none.
package drain
