package moving

import (
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/quorumail/quorumail/store"
)

// Source is where mail comes from. Folders is called first; then several folders may be read at the same time.
type Source interface {
	// Folders lists what there is, and what cannot be taken at all.
	Folders(ctx context.Context) ([]Folder, []Problem, error)
	// Items lists the messages of a folder in their order, at most BatchItems at a time. An error of take ends it.
	Items(ctx context.Context, f Folder, take func([]*Item) error) error
	// Contents reads messages of those that Items has just listed, in their order, while its take runs. An error of take ends it.
	Contents(ctx context.Context, f Folder, items []*Item, take func(*Item, io.Reader) error) error
	// Unit is what Folder.Work and Item.Work count.
	Unit() Unit
	Close() error
}

// BatchItems is how many messages are looked up at a time.
const BatchItems = 200

// Unit is how a source measures its size.
type Unit int

// Units.
const (
	Messages Unit = iota
	Bytes
)

// Folder is a folder at the source.
type Folder struct {
	Name       string // in UTF-8; levels are separated by "/"
	Use        string // what it is for: "\Sent" and the like (RFC 6154); "" for others
	Subscribed bool
	Exact      bool  // Name and Use are those that it had here: nothing is to be guessed from the name
	Work       int64 // how much is in it, in the source's Unit
	At         any   // where it is; the source's own

	// SourceName is the source's own spelling of the name, such as "INBOX.Spam", if it differs
	// from Name. Reports show it, and exclusion patterns match it too.
	SourceName string
	// Labelled means that every item names its own folder, so no mailbox is created for Name.
	Labelled bool
}

// Item is a message at the source.
type Item struct {
	Where    string // for people: a file, or a UID
	Key      Key
	Folder   string // into which it belongs, where that is not the one in which it was found
	Use      string // the use of Folder
	Flags    store.Flags
	Keywords []string
	Date     time.Time // when it arrived
	Work     int64     // in the source's Unit
	Problem  string    // why it cannot be taken; "": it can
	At       any       // where it is; the source's own

	// Note means that Problem describes something that is known not to be mail. The item is
	// named in the report, but the import still succeeds.
	Note bool
	// Doubt says why the imported message may be incomplete or wrong. It may be set in Items or
	// in Contents.
	Doubt string
	// Size is the size of the message in bytes, or 0 if unknown. A dry run reports it.
	Size int64
	// FormerKeys are the keys under which earlier versions imported this message. If the cluster
	// knows one of them, the message is not imported again.
	FormerKeys []Key
	// UIDL is the message's POP3 unique-id at the source, or "". It may be set in Contents.
	UIDL string
}

// Key is what the cluster knows a message of another server by. It must be the same each time, and no other message's.
type Key [sha256.Size]byte

// NewKey makes a key of what tells a message from all others of an account.
func NewKey(parts ...any) Key {
	var b strings.Builder
	for _, p := range parts {
		s := fmt.Sprint(p)
		fmt.Fprintf(&b, "%d:%s", len(s), s)
	}
	return sha256.Sum256([]byte(b.String()))
}

// Problem is a message, file or folder that was skipped or is doubtful. Unless it is a Note, it
// makes the import exit with a failure status.
type Problem struct {
	Where    string `json:"where"` // folder, file or message
	Reason   string `json:"reason"`
	Note     bool   `json:"note,omitempty"`     // for information only: no mail is missing
	Doubtful bool   `json:"doubtful,omitempty"` // imported, but possibly incomplete or wrong

	// Folder is the Name of the folder that the problem belongs to, if any. The problems of an
	// excluded folder are not reported.
	Folder string `json:"-"`
}

// FolderError is returned by a Source's Items or Contents when the rest of one folder cannot be
// read. The import reports the folder and continues with the others. Any other error ends it.
type FolderError struct{ Err error }

// Error implements error.
func (e *FolderError) Error() string { return e.Err.Error() }

// Unwrap returns the cause.
func (e *FolderError) Unwrap() error { return e.Err }

// Waiter is a Source that sometimes has to wait, for example while its server throttles it.
type Waiter interface {
	// OnWait is called before Folders. The source calls report with the reason when it starts to
	// wait, and with nil when it continues.
	OnWait(report func(reason error))
}

// Excluder is a Source that can save work by not looking into excluded folders.
type Excluder interface {
	// SetExcluded is called before Folders. A folder for which excluded returns true is named in
	// the report, whether or not Folders returns it.
	SetExcluded(excluded func(Folder) bool)
}

// Reviewer is a Source that has findings about the import as a whole.
type Reviewer interface {
	// Review is called after all folders were read.
	Review() []Problem
}
