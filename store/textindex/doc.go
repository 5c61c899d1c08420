// Package textindex knows which messages of a mailbox have which texts in them, so that a search need not read them all.
//
// # Data flow
//
//	Changed  an account ─► its mailboxes are compared with the index ─► a job for each that is behind (backlog.go)
//	Run   jobs that are due (run.go) ─► up to 256 messages are read and cut into words ─► one block, in one batch
//	      ─► small last blocks of a mailbox are merged into it, without reading their messages again (merge.go)
//	      ─► once a day, and when many are gone: the words of what was expunged are taken out; deleted mailboxes are removed
//	Find  a text ─► each block of the mailbox is asked ─► messages that match, and messages that have to be read
//
// A message whose body is unavailable, as in an outage of the object store, is deferred: searches
// read it, newer mail is indexed as usual, and its block is built again later (deferred.go). After
// such a failure, only local bodies are read for a minute (outage.go).
//
// Nothing here must last: the mail is the truth, each node has an index of its own copy, and one that is missing, damaged, or of another format
// is built anew from it. A batch that a crash takes is built again. UIDs are never used again, also not after a restore, so what is known of one stays right.
//
// # Sharing the work
//
// With Config.Peers, one node indexes an account's new mail, and the others copy its stored blocks
// (peers.go, copy.go). A node takes a block only if its checksums are right, all of its messages
// could be read, and it lists exactly the messages that both nodes have. Otherwise, and if the
// indexer fails or is late, the node reads the messages itself. A rebuild never copies.
//
// The words of recent messages and the texts of recent documents are cached (recent.go).
//
// # What is exact
//
// SEARCH finds a text anywhere, also within words. A text without a separator (a blank, a comma) is in a message exactly when it is in one of
// its words, so looking through the different words of 256 messages answers for all of them: Found.Has. A text of several words is in
// a message only if each of them is: these messages have to be read (Found.May), as have the few that hold more words than are kept. Words
// are kept twice, without accents and, where they have some, with them, as package mime folds them; so is what mime.Pattern looks for. The values of the
// fields in which clients search (indexedFields) are kept as they are.
//
// JMAP searches for the beginnings of words (mime.Anchor), which the same lists of words answer. It
// also searches attached documents. Their text is extracted when a message is indexed, and is kept
// beside its words (attachments.go).
//
// # Bounds
//
// While a block is made, it takes some 10 MiB of memory; a search holds one block at a time. The
// backlog has one small entry for each mailbox that is behind. Of a part that is neither text
// nor a document, only the header and the first bytes are read. Package doctext bounds documents.
// The caches take 12 MiB, and each of three extractions (two of Run, one of a search) holds up to 8 MiB of documents.
//
// # Scheduling
//
// With Config.Notified, Run sleeps until the mail changes. It indexes every message, at full speed
// on an idle node, and yields to a busy one (pace.go). It pauses while the node is not ready.
// New mail comes before imports and rebuilds, and stops yielding when it has waited too long. Slow
// documents are extracted in the background, and hold up only their account (slow.go). While two
// accounts have one each, all mailboxes wait at their next message with a document.
//
// A message is waiting from when it is in a mailbox until a block with its words is committed. The
// metric counts these messages when it is collected, so it is exact whatever Run is doing.
//
// # Disk format
//
// A folder words-N holds a key-value store; the highest N counts, the others were given up. Keys stand in index.go; sections of a block are compressed by zstd
// and described in block.go and collect.go.
//
// # Goroutines
//
// Those of the store, which Close ends, and those of extractions, which Run waits for. The caller starts Run.
package textindex
