// Package profile stores the directory fields of accounts, such as job title and phone number.
//
// Data flow: an LDAP sync or SCIM writes one record of an account, and administrators write another,
// whose fields take precedence. Both are deleted with the account. Company signatures read them.
//
// Goroutines: none.
package profile
