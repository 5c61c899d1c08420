// Package selfservice has the JMAP methods by which people look after their own account: password, app passwords and tokens, second factors, sessions and
// forwarding, and the other ways to its mail, such as shares. docs/logging-in.md lists them.
//
// Data flow: a call ─► is it from a browser's session? ─► for whatever opens a way into the account or its mail: was the password given again lately? ─►
// package access, the directory or package scripts, where it is durable before the answer.
//
// Goroutines: none.
package selfservice
