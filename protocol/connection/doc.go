// Package connection lets the clients of a mail protocol in, bounds what they hold, and ends their sessions; what is said in one is its
// caller's business.
//
// Data flow: Serve accepts connections and counts them, in all and by address; one over a limit hears so and is closed. Each of the others gets a
// goroutine, TLS where the listener began it, and the caller's Session. Reads of the session have the deadline of what is waited for: the next
// command (Await), the rest of one that was begun, and the login.
//
// The end comes in steps. Drain ends the sessions that are idle (MarkIdle) and waits for the others.
// Then the context of Serve ends, and every wait for a new command with it; after Limits.Drain also the waits for the rest of one;
// after that time once more the connections are closed.
//
// Goroutines: one for each connection, started and waited for by Serve.
package connection
