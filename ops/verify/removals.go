package verify

import (
	"cmp"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/audit"
	"github.com/quorumail/quorumail/store/state"
)

// nameRemovers names the administrator in the rows of removed accounts. The command that removes an
// account does not say who asked for it; the audit log does.
func (r *run) nameRemovers(v *state.View, rows []*row) error {
	if len(rows) == 0 {
		return nil
	}
	list, err := audit.AccountRemovals(v, r.caller.Scope, r.report.Since)
	if err != nil {
		return err
	}
	byAddress := map[string][]admin.AuditEntry{}
	for _, e := range list {
		address := strings.ToLower(e.Subject)
		byAddress[address] = append(byAddress[address], e)
	}
	for _, x := range rows {
		if entries := byAddress[strings.ToLower(x.Recipient)]; len(entries) > 0 { // an address can be reused
			x.By = slices.MinFunc(entries, func(a, b admin.AuditEntry) int {
				return cmp.Compare(a.Time.Sub(x.At).Abs(), b.Time.Sub(x.At).Abs())
			}).Who
		}
	}
	return nil
}
