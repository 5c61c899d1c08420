// Package mailquery finds the emails that a JMAP filter describes, in the order that was asked for (RFC 8621 §4.4, §5).
//
// Data flow: a filter and an order are compiled into a Query, for one moment of one account. Each condition is answered by the cheapest source that
// knows: the account's index in memory, what earlier searches found, the index of texts, the message's summary, its body. Nothing is written.
// The keys for sorting by header fields come from package sortkey.
//
// Goroutines: only those of sortkey, while keys are read. A Searcher may be used by several; a Query and a Message belong to one.
package mailquery
