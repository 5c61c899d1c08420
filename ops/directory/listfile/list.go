package listfile

import "errors"

// Limits of a file.
const (
	MaxBytes     = 16 << 20
	MaxLines     = 100_000
	maxLineBytes = 256 << 10
	maxColumns   = 1100 // an alias may have a column for each target
)

// ErrSkipped is the class of the error of an entry that was understood, but is not a mailbox to
// create, such as a deleted user or a guest.
var ErrSkipped = errors.New("skipped")

// Options says how to read a file. The zero value detects everything.
type Options struct {
	Encoding string // "": it is detected
	Sheet    string // of a workbook; "": the first one that holds a list
	// IsLocal reports whether an address is in one of the site's domains. It tells the column of
	// accounts from a column of personal addresses, and may be nil.
	IsLocal func(address string) bool
}

// List is what a file holds.
type List[T any] struct {
	Format  string   // "csv", "xlsx", "json", "zmprov", "passwd", "aliases" or "virtual"
	Columns []string // of a table: those that count, by our names
	Ignored []string // of a table: the headings of the others
	Sheet   string   // of a workbook: the sheet that was read
	Sheets  []string // of a workbook: all sheets
	Entries []T
	Remarks
}

// Remarks are what the administrator should know about a file or an entry that is imported.
type Remarks struct {
	Notes    []error // how something was understood
	Warnings []error // what was left out or is in doubt
}

func (r *Remarks) note(err error) { r.Notes = append(r.Notes, err) }

func (r *Remarks) warn(err error) { r.Warnings = append(r.Warnings, err) }

// Entry is what accounts and aliases have in common.
type Entry struct {
	Line    int    // from 1
	Address string // it may lack its domain
	Err     error  // why it cannot be taken
}

// fail keeps the first of an entry's errors.
func (e *Entry) fail(err error) {
	if e.Err == nil {
		e.Err = err
	}
}

// ReadMemory estimates the memory for reading a file. The size of a workbook says little, because it is compressed.
func ReadMemory(raw []byte) int64 {
	if isZIP(raw) {
		return maxUnzippedBytes
	}
	return 20 * int64(len(raw))
}
