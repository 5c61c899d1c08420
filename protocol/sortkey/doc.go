// Package sortkey orders messages by their header fields, for IMAP SORT and JMAP Email/query.
//
// Data flow: Cache.Keys turns a header field of each email into an integer: a date into its Unix
// time, a text into its rank among the distinct texts. Sort orders messages by such integers in
// linear time, so neither the direction, nor further criteria, nor the position of a page matter.
//
// The cache keeps one column for each field and mailbox (IMAP) or account (JMAP): 16 bytes for each
// email, and each distinct text once. A request reads only the emails that its columns lack, and
// merges them into new columns. Columns are immutable and contain no pointers. Nothing is written.
//
// Nothing has to invalidate a column. The header of an email never changes, and an email id is
// never reused, not after a snapshot is installed either. A restore from a backup needs a restart.
// The caller lists the emails from its own view of the state, so rows of deleted emails are merely
// unused. They are dropped once they outnumber the others.
//
// Limits: the least recently used columns are evicted when the cache is full, or when requests need
// the memory. A column that is larger than the cache serves its request and is not kept.
//
// Goroutines: a request that reads many emails starts helpers and waits for them. All requests
// together have fewer helpers than there are CPUs. A Cache is safe for concurrent use.
package sortkey
