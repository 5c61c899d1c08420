package sortkey

import (
	"context"
	"math"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"

	"golang.org/x/sync/semaphore"

	"github.com/quorumail/quorumail/internal/lru"
	"github.com/quorumail/quorumail/protocol/membudget"
	"github.com/quorumail/quorumail/store"
)

// Cache keeps the sort keys that were used last.
type Cache struct {
	maxBytes int64
	helpers  *semaphore.Weighted // goroutines that help requests to read

	mu        sync.Mutex
	columns   *lru.Cache[columnKey, *column] // guarded by mu
	sizeBytes atomic.Int64                   // columns.Size, for reading without mu
}

type columnKey struct {
	scope Scope
	field string
}

// New returns a cache that uses the free memory of a budget, up to half of the budget. Without a
// budget it uses up to 64 MiB.
func New(budget *membudget.Budget) *Cache {
	maxBytes := int64(64 << 20)
	if budget != nil {
		maxBytes = budget.Size() / 2
	}
	c := &Cache{maxBytes: maxBytes, columns: lru.New[columnKey, *column](maxBytes), helpers: semaphore.NewWeighted(int64(runtime.GOMAXPROCS(0) - 1))}
	budget.AddCache(c)
	return c
}

// Scope names a set of emails whose keys are cached together: a mailbox, or what a reader sees of
// an account. It only affects speed, never results.
type Scope struct {
	Owner, Reader store.AccountID
	Mailbox       store.MailboxID
}

// Field says how to derive a sort key from a header field.
type Field struct {
	// Name identifies the keys in the cache. Fields of the same name must give the same keys.
	Name string
	// Header is the name of the header field, in lower case.
	Header string
	// Text returns a text of at most some hundred bytes, which is compared byte by byte. If Text
	// is nil, Number returns the key, or false if the header value has none.
	Text   func(value string) string
	Number func(value string) (int64, bool)
}

// Header returns the unfolded value of a header field of one email, or "" if there is none.
type Header func(name string) (string, error)

// Request asks for the keys of some emails.
type Request struct {
	Scope  Scope
	Total  int             // emails in the scope
	IDs    []store.EmailID // in any order; an id may repeat
	Fields []Field
	// Read calls visit for each email that exists, in the order of ids, and stops at an error.
	// Several goroutines call it at once.
	Read func(ctx context.Context, ids []store.EmailID, visit func(store.EmailID, Header) error) error
	// Progress, if not nil, is called between reads, by the goroutine that called Keys. An error
	// ends the request.
	Progress func(read, total int) error
	// MaxBytes bounds the keys that are read; 0: 1 GiB. Over it: ErrTooLarge.
	MaxBytes int64
}

// ErrTooLarge says that a request exceeds its MaxBytes. It wraps store.ErrTooLarge.
var ErrTooLarge = store.Errorf(store.ErrTooLarge, "too many messages to sort at once")

// Special values in Keys.Values.
const (
	Missing  = math.MinInt64     // Request.Read did not find the email
	NoNumber = math.MinInt64 + 1 // Field.Number returned false
)

// Keys are the keys of a request's emails for one field.
type Keys struct {
	// Values has, for each id, the number or the rank of the text. The caller may change it.
	Values []int64

	column *column
}

// Text returns the text of a rank. It must not be changed.
func (k Keys) Text(rank int64) []byte { return k.column.texts.at(int(rank)) }

// Keys returns the keys for each of the request's fields. It grows memory, which must be empty and
// which the caller releases once it has finished with the keys.
func (c *Cache) Keys(ctx context.Context, memory *membudget.Scratch, r *Request) ([]Keys, error) {
	if len(r.Fields) == 0 {
		return nil, nil
	}
	keys := make([]Keys, len(r.Fields))
	heldBytes := int64(len(r.IDs)) * int64(16+8*len(keys)) // their order, those to read, the values
	for f := range keys {
		keys[f].column = c.get(columnKey{r.Scope, r.Fields[f].Name})
		heldBytes += keys[f].column.sizeBytes() // the cache may evict it while it is in use
	}
	if err := memory.Need(heldBytes); err != nil {
		return nil, err
	}
	ascending := Identity(len(r.IDs))
	if !slices.IsSorted(r.IDs) {
		Sort(ascending, r.IDs, false)
	}
	var incomplete []int // indexes of fields
	for f := range keys {
		keys[f].Values = make([]int64, len(r.IDs))
		if !keys[f].column.lookUp(r.IDs, ascending, keys[f].Values) {
			incomplete = append(incomplete, f)
		}
	}
	if len(incomplete) == 0 {
		return keys, nil
	}

	l := &loader{request: r, fields: incomplete, ids: missingIDs(r.IDs, ascending, keys)}
	defer l.release()
	if err := l.run(ctx, c.helpers); err != nil {
		return nil, err
	}
	for n, f := range incomplete {
		k := &keys[f]
		// Twice the result: the merged column, and the one before it or the tables of ranks.
		size := k.column.sizeBytes() + l.sizeBytes(n)
		if err := memory.Need(heldBytes + 2*size); err != nil {
			return nil, err
		}
		heldBytes += size
		if len(k.column.ids) > 2*r.Total+unusedRows {
			k.column = k.column.only(r.IDs, ascending)
		}
		k.column = merge(k.column, l.column(n))
		k.column.lookUp(r.IDs, ascending, k.Values)
		c.put(columnKey{r.Scope, r.Fields[f].Name}, k.column)
	}
	return keys, nil
}

// unusedRows is how many rows of deleted emails are never worth removing.
const unusedRows = 256

// missingIDs returns the distinct ids that lack any key, ascending.
func missingIDs(ids []store.EmailID, ascending []uint32, keys []Keys) (missing []store.EmailID) {
	for _, i := range ascending {
		for f := range keys {
			if keys[f].Values[i] == Missing {
				missing = append(missing, ids[i])
				break
			}
		}
	}
	return slices.Compact(missing)
}

// get returns an empty column if none is cached.
func (c *Cache) get(key columnKey) *column {
	c.mu.Lock()
	defer c.mu.Unlock()
	if cached, ok := c.columns.Get(key); ok {
		return cached
	}
	return &column{}
}

// put may replace a column that a concurrent request has extended. Those rows are read again.
func (c *Cache) put(key columnKey, col *column) {
	if col.sizeBytes() > c.maxBytes {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.columns.AddSized(key, col, col.sizeBytes())
	c.sizeBytes.Store(c.columns.Size())
}

// Bytes implements membudget.Cache.
func (c *Cache) Bytes() int64 { return c.sizeBytes.Load() }

// Trim implements membudget.Cache.
func (c *Cache) Trim(maxBytes int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.columns.Trim(maxBytes)
	c.sizeBytes.Store(c.columns.Size())
}
