// Package mailsearch searches the mail of many accounts for an auditor.
//
// # Data flow
//
//	a filter, a scope, a position ─► the archive, by entry number            ─┐
//	                                 mailboxes, by account, folder and UID    ├─► match ─► Page
//	                                 kept deletions, then recalled copies     ─┘
//
// A position is a message's ref, so a page can be continued at any node. Each page reads one view of
// the state, and ends when it is full or has used its share of work. Fields are matched in the stored
// summary. A text is looked up in store/textindex where that covers the message, which is in
// mailboxes only; otherwise the body is read.
//
// Nothing here is durable, and nothing is audited: the admin server has done that before.
//
// # Goroutines
//
// None.
package mailsearch
