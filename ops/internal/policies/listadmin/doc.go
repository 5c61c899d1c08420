// Package listadmin manages mailing lists: the admin API's "mailing-list" methods, and the JMAP type
// MailingList, by which owners manage members and members leave. Package queue/lists runs the lists.
//
// Data flow: a request ─► the caller's rights ─► the audit log ─► the group (package directory), or
// the list's settings and subscriptions (package lists).
//
// Creating a list takes several commands: the group, the settings, the other members, and the
// archive's shared account and folder. If a request is interrupted, repeating it completes the list.
//
// Goroutines: none.
package listadmin
