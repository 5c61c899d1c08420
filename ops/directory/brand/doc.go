// Package brand keeps the name and the logo that the web UI shows for a domain.
//
// Data flow: an administrator's image is decoded, scaled down and encoded again as PNG, so no byte
// of the upload reaches a browser (logo.go). Name and logo are one replicated record per domain,
// durable on a quorum when "domain.brand.set" returns. GET /brand serves the record without a login,
// from this node's copy (serve.go).
//
// Goroutines: none.
package brand
