package listfile

// Limits of a file.
const (
	MaxBytes     = 16 << 20
	MaxLines     = 100_000
	maxLineBytes = 256 << 10
	maxColumns   = 1100 // an alias may have a column for each target
)

// List is what a file holds.
type List[T any] struct {
	Format  string   // "csv", "passwd", "aliases" or "virtual"
	Columns []string // of CSV: those that count, by our names
	Ignored []string // of CSV: the headings of the others
	Entries []T
}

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
