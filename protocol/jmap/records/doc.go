// Package records keeps small JMAP records, such as contacts and identities, in an account's memos.
//
// Data flow: a Table reads records from a view of the state. A Tx collects changes, and gives them as changes of memos, which are durable with the
// command that carries them. A Type answers the standard methods from a Table. There are no goroutines.
//
// Format: the memos of a table's kind have these keys. The revision of a memo, which the state gives out, says when it changed last.
//
//	'h'     changes with each Tx: its revision is the table's state
//	'r' id  a record: the revision of its creation (uvarint; 0: the memo's own), then JSON
//	'x' id  a record that was destroyed: the revision of its creation
//	'f'     the revision up to which destroyed records are forgotten
package records
