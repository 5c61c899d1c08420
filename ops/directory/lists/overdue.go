package lists

import (
	"errors"
	"slices"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/health"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

const (
	// weakLabel marks the quick hash of a password that a person chose, so that every node can tell if the one that knew it has stopped.
	weakLabel = "weak"
	// overdueAfter is time enough for the full hashes of tens of thousands of passwords.
	overdueAfter    = time.Hour
	overdueInterval = 5 * time.Minute
)

// findOverdue notes the accounts that should have their full hash by now.
func (l *Lists) findOverdue(now time.Time) error {
	v := l.cfg.Store.View()
	defer v.Close()
	isOverdue := func(c *storepb.Credential) bool {
		return c.Stamp != "" && c.Label == weakLabel && now.Sub(time.UnixMilli(c.CreatedUnixMs)) > overdueAfter
	}
	var addresses []string
	var unreadable error
	err := v.Accounts(0, func(a *storepb.Account) bool {
		var credentials []*storepb.Credential
		if credentials, unreadable = v.Credentials(store.AccountID(a.Id)); slices.ContainsFunc(credentials, isOverdue) {
			addresses = append(addresses, a.Address)
		}
		return unreadable == nil
	})
	l.overdue.Store(&addresses)
	return errors.Join(err, unreadable)
}

// Findings tells of passwords that an import has left under their quick hash, as Run last saw them.
func (l *Lists) Findings() []health.Finding {
	addresses := l.overdue.Load()
	if addresses == nil || len(*addresses) == 0 {
		return nil
	}
	return []health.Finding{health.NewFinding(health.Warning, "import.hashes", "",
		i18n.New("lists.finding-hashes",
			"an import left passwords with a weaker, temporary hash (accounts: %d, including %s)", len(*addresses), (*addresses)[0]),
		i18n.New("lists.finding-hashes-remedy",
			"ask these users to log in to webmail, or import the same file again: `quorumail account import FILE`"))}
}
