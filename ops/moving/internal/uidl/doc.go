// Package uidl finds the POP3 unique-ids (RFC 1939 §7, UIDL) that messages had on another server.
//
// A POP3 client that leaves mail on the server remembers these ids, and downloads every message
// whose id it does not know. Data flow: ids are read from a Maildir's index files or from a header
// field, and the import stores them with the messages. Nothing is written here.
//
// Goroutines: none.
package uidl
