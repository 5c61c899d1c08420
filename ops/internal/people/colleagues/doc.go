// Package colleagues shows webmail users the part of the directory that they may see.
//
// # Data flow
//
//	domains, accounts, groups ─► Book ─ For(user) ─► Organization ─┬─► Colleague/query: suggestions
//	                                                               ├─► Directory: a CardDAV address book
//	                                                               └─► Colleague/check: who imitates whom
//
// The rule is that of the LDAP address book: users see their own domain unless a setting shows them
// all, and nobody sees suspended accounts. Nothing is stored. The Book keeps one copy of the names
// in memory, which it reads again on the first request after a change of the directory.
//
// Goroutines: none.
package colleagues
