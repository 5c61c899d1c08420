// Package contacts has the address books of an account. JMAP (RFC 9610) serves them with cards in
// JSContact (RFC 9553), and Books gives the same cards to CardDAV as vCards.
//
// # Data flow
//
//	ContactCard/set ───────────────┐
//	                               ├─► edit ─► records, side memos and trash, in one command
//	Books ─ vCard to JSContact ────┘
//
// Books and cards are two tables of package records. A change is durable when it is answered. A /set,
// an import or the deletion of a book takes several commands if its cards do not fit into one. Every
// account has one book from the start, and shares none. There are no goroutines.
//
// A CardDAV client gets back the bytes that it sent until JMAP changes the card. From then on the
// vCard is generated from the record. An ETag is the revision of the record.
//
// # Format
//
// Side memos exist from store.FormatCalendars on. A card needs none, so older data needs no migration.
// These are of the kind state.VCardMemo, which counts against the quota:
//
//	'e' id             the card's entry: its names, and what its content is
//	'c' id             its content: the client's vCard, or else the JSON of its large properties
//	'n' book '/' name  the id of the card that has a name which a client chose
//
// A photo from a CardDAV client is only in the content, because the table of records is small. These
// are of the kind "jmap-contacts", and are bounded by the number of cards and by keptDeletions:
//
//	'd' book '/' name  a tombstone for sync; its revision says when the name left the book
//	"sync"             how many tombstones there are, and up to which revision they were removed
//	'u' digest         the id of the card that has a UID
//	"indexed"          says that all UIDs are indexed, which the first write by Books does
//	"turn"             changes with every command, which serializes them
//
// Invariants: no two cards have one uid; each card is in at least one book, and all its books exist;
// no two cards have one name in a book; exactly one book is the default.
package contacts
