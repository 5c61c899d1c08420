// Package web is the HTTPS server of a node: the way in to the mail page and to JMAP.
//
// # Data flow
//
//	connection (counted) ─► TLS, HTTP/2 or 1.1 ─► guard: headers, time, origin ─┬─ /auth/…       ─► package access ─► cookie
//	                                                                            ├─ /jmap/…       ─► cookie, Basic or Bearer ─► Config.JMAP
//	                                                                            ├─ /proxy/image  ─► cookie ─► package imageproxy
//	                                                                            └─ anything else ─► Config.Page
//
// Cross-origin requests are rejected, except for JMAP from Config.AllowedOrigins. Those lose their cookies.
//
// The server keeps nothing, so any node can answer the next request. A 503 closes its connection, which lets the client try another address (ADR 0107).
//
// # Goroutines
//
// Those of net/http, and one for each event stream or WebSocket, which ends it when its login ends or the node cannot serve. Serve waits for them.
package web
