// Package mailindex shows an account's mail as JMAP sees it: emails and threads, where the store has mailboxes and their entries.
//
// Data flow: Cache.Open takes a view of the state and returns the Index of just that moment. The first one of an account is read from the entries of
// its mailboxes; each later one is the one before with what the account's journal names since. An Index is never changed, so a long search holds up
// nobody. It takes 64 bytes a message, in arrays without pointers. Nothing is written anywhere. A History says what the same events mean to a client
// that knows an earlier state.
//
// Goroutines: none. Everything but a History may be used by several.
package mailindex
