// Package scope names the accounts that a policy applies to: the site, a domain, a group or one
// account. Signatures, restrictions, retention rules and required two-factor authentication use it.
//
// A Scope is a string that can be stored, or used as a record's key. It names an account by its id,
// so a policy follows a rename, and a new account at the same address inherits nothing. It names
// domains and groups by name, so a table that stores scopes declares them to package record, which
// deletes them before the name is used again.
//
// Goroutines: none.
package scope
