// Package contacts is the address book of an account (RFC 9610), with cards in JSContact (RFC 9553).
//
// Data flow: address books and cards are two tables of package records, so a /set is one command and is durable when it is answered. Only emptying a
// book that is to be destroyed takes several, and can be repeated if it is cut short. Every account has one book from the start, and shares none.
// There are no goroutines.
//
// Invariants: no two cards have one uid; each card is in at least one book, and all its books exist; exactly one book is the default.
package contacts
