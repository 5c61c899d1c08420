// Package uploaded keeps a TLS certificate that an administrator has uploaded for the whole cluster.
//
// Data flow: an upload is checked, and stored in one record (kind "tls-upload") with its key
// encrypted. Every node reads that record. A [Service] stands in front of the ACME certificate, and
// answers with the uploaded one instead, to the node's listeners and to the front ends.
//
// If the cluster publishes TLSA records, a new key is announced before it is used. Until then, the
// record also keeps the previous upload.
//
// Goroutines: none.
package uploaded
