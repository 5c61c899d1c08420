// Package web is the HTTPS server of a node. It serves the webmail, JMAP, CalDAV and CardDAV.
//
// # Data flow
//
//	connection (counted) ─► TLS, HTTP/2 or 1.1 ─► guard: headers, time, origin ─┬─ /auth/…       ─► package access ─► cookie
//	                                                                            ├─ /jmap/…       ─► cookie, Basic or Bearer ─► Config.JMAP
//	                                                                            ├─ /dav/…        ─► Basic or Bearer ─► Config.DAV
//	                                                                            ├─ /api/v1/send  ─► Basic or Bearer ─► Config.Send
//	                                                                            ├─ /proxy/image  ─► cookie ─► package imageproxy
//	                                                                            └─ anything else ─► Config.Page
//
// Cross-origin requests are rejected, except for JMAP from Config.AllowedOrigins. Those lose their cookies.
// So do all requests for DAV, whose origin is not checked (dav.go).
//
// The server keeps nothing, so any node can answer the next request. A 503 closes its connection, which lets the client try another address (ADR 0107).
//
// # Goroutines
//
// Those of net/http, and one for each event stream or WebSocket, which ends it when its login ends or the node cannot serve. Serve waits for them.
package web
