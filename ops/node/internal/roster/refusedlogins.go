package roster

import (
	"context"
	"encoding/json"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
)

const (
	// methodRefused asks a node for the failed logins of an account. Older versions answer that
	// there is no such method.
	methodRefused = "node/refused-logins"
	// refusedTimeout is short, because the account is shown without them if a node is slow.
	refusedTimeout = time.Second
)

// ServeRefusedLogins answers other nodes with the failed logins that local returns.
func (r *Roster) ServeRefusedLogins(local func(store.AccountID) []admin.RefusedLogin) {
	r.cluster.Handle(methodRefused, func(_ context.Context, _ cluster.ServerID, req []byte) ([]byte, error) {
		var account store.AccountID
		if err := json.Unmarshal(req, &account); err != nil {
			return nil, err
		}
		return json.Marshal(local(account))
	})
}

// RefusedLogins returns an account's failed logins on the other members, and the names of the
// members that did not answer.
func (r *Roster) RefusedLogins(ctx context.Context, account store.AccountID) (list []admin.RefusedLogin, silent []string) {
	ctx, cancel := context.WithTimeout(ctx, refusedTimeout)
	defer cancel()
	req := strconv.AppendUint(nil, uint64(account), 10) // a JSON number
	var mu sync.Mutex
	var wg sync.WaitGroup
	for _, id := range r.Others() {
		if r.Role(id) != store.RoleStore { // nobody logs in there
			continue
		}
		wg.Go(func() {
			var theirs []admin.RefusedLogin
			raw, err := r.cluster.Call(ctx, id, methodRefused, req)
			if err == nil {
				err = json.Unmarshal(raw, &theirs)
			}
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				silent = append(silent, r.Name(id))
				return
			}
			list = append(list, theirs...)
		})
	}
	wg.Wait()
	slices.Sort(silent)
	return list, silent
}
