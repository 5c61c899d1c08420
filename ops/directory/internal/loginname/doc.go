// Package loginname maps the login names of LDAP users, such as "an", `OFFICE\an` or a user
// principal name, to their accounts.
//
// # Data flow
//
// Each sync replaces its directory's names, which are replicated records of the site: a few per
// account. A login reads them from the node's own state, so names also work while the directory is
// down. A record names the account by its id and its LDAP entry. It has no effect once the account
// is removed, made local or given to another entry.
//
// Goroutines: none.
package loginname
