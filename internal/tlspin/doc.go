// Package tlspin decides whether a TLS client trusts a server that an administrator configured.
//
// Samba and Dovecot generate their own certificates, which no public CA has signed and which name
// the host only in the common name. A Trust accepts such a certificate by its SHA-256 fingerprint
// or by the administrator's CA file. When it refuses one, the handshake fails with a
// *RejectedError that holds the certificate, so that the caller can show it and offer to pin it.
// No application data, and so no password, is sent to a server whose certificate was refused.
//
// Samba's serial numbers can be negative. The godebug line in go.mod lets crypto/x509 parse them.
//
// Goroutines: none. Nothing is stored.
package tlspin
