// Package jmapd serves JMAP (RFC 8620) over HTTP and WebSocket (RFC 8887). It knows no data type: each comes as a Module.
//
// Data flow: protocol/web has found out who asks, and calls Server.Serve. A request first passes the read barrier, so that it sees all that any node has
// acknowledged, and no state that a client brings can be newer than this node's. Then its methods run in order. What a method or an upload answers as
// done is durable on a majority. A node without a majority answers 503, upon which a client asks again, at best another node.
//
// Memory: each request has a lease on the node's budget (package membudget). The server reserves
// memory for the request's text, the decoded arguments and the answers. A method reserves whatever
// else grows with its input or with the account, from Call.Memory.
//
// Goroutines: those of the HTTP server, and one for each WebSocket that wants news. Streams end with their request's context, which the caller
// cancels when the login is revoked or the node stops.
package jmapd
