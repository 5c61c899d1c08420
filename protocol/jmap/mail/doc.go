// Package mail has JMAP's methods for Mailbox, Thread, Email and SearchSnippet (RFC 8621).
//
// Data flow: a method reads one moment of an account: a view of the state, and the index of package mailindex that goes with it. States are numbers in
// the account's journal, so they are the same at every node. A change is planned from that moment and proposed as commands, each of which is done
// wholly or not at all, and is durable on a majority before it is answered. The store refuses a plan whose messages have moved meanwhile; it is then made
// anew. Package mailquery searches, and package email reads and writes the messages themselves.
//
// Mailboxes that another account shares (RFC 4314) are a further JMAP account, with the rights and the \Seen that IMAP shows.
// Modules adds what webmail needs there: moving between accounts, who has answered an email, and
// changing an ACL. The answers are stored as "email-answer" records of the mailbox's account.
//
// Goroutines: none.
package mail
