// Package sambatest runs Debian's Samba as an Active Directory domain controller for tests.
//
// The domain is provisioned with Samba's defaults in a temporary directory, and its schema gets the
// Exchange attributes that Quorumail reads. Only the LDAP service runs, on one loopback address, with
// the certificate that Samba generates. It needs root, because Samba's ports are fixed.
//
// Goroutines: one waits for the server process, which the test's cleanup kills.
package sambatest
