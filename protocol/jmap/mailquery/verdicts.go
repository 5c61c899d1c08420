package mailquery

import (
	"crypto/sha256"
	"fmt"
	"sync"

	"github.com/quorumail/quorumail/protocol/jmap/mailindex"
	"github.com/quorumail/quorumail/store"
)

// verdicts remembers which emails met conditions on their content, which never changes. Clients repeat a search for each page of it, and after each change
// in the account.
type verdicts struct {
	mu   sync.Mutex
	rows map[verdictKey]verdictRow // guarded by mu
}

// A row is about 64 emails with ids one after the other, a bit each.
type (
	verdictKey struct {
		condition [16]byte
		row       store.EmailID
	}
	verdictRow struct{ known, met uint64 }
)

// maxVerdictRows take about 5 MB. Then all are forgotten.
const maxVerdictRows = 100_000

func (v *verdicts) get(k verdictKey) verdictRow {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.rows[k]
}

// put may undo what another search has just noted, which is then found out again.
func (v *verdicts) put(k verdictKey, row verdictRow) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.rows == nil || len(v.rows) >= maxVerdictRows {
		v.rows = map[verdictKey]verdictRow{}
	}
	v.rows[k] = row
}

// remembered tries each email once for each reader.
func (q *Query) remembered(condition string, t test) test {
	sum := sha256.Sum256(fmt.Appendln(nil, q.account.Reader, condition))
	// The row of the previous email, which is usually that of the next one too.
	k, row := verdictKey{condition: [16]byte(sum[:])}, verdictRow{}
	return func(e mailindex.Email) bool {
		bit := uint64(1) << (e.ID() % 64)
		if k.row != e.ID()/64 || row.known&bit == 0 {
			k.row = e.ID() / 64
			row = q.searcher.verdicts.get(k)
		}
		if row.known&bit == 0 {
			q.provisional = false
			if t(e) {
				row.met |= bit
			} else if q.provisional {
				return false
			}
			row.known |= bit
			if q.err == nil {
				q.searcher.verdicts.put(k, row)
			}
		}
		return row.met&bit != 0
	}
}
